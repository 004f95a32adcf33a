//! The memory of a member, and how it is divided between caches and all else.

use std::fs;

use super::Impossible;

/// Where no container has a limit.
pub const DEFAULT_BYTES: usize = 2_048 << 20;
/// Only so much of a default state cache reduces the budgets of requests. The rest of it fits into the two fifths of the memory
/// that no budget takes.
pub const COUNTED_DEFAULT_CACHE_BYTES: usize = 512 << 20;
/// Of cgroups of version 2 and 1, as a container sees its own.
const LIMIT_FILES: [&str; 2] = [
    "/sys/fs/cgroup/memory.max",
    "/sys/fs/cgroup/memory/memory.limit_in_bytes",
];
/// Version 1 writes a huge number for no limit.
const NO_LIMIT: u64 = 1 << 60;

/// What a member takes where `memory_mib` is not set.
pub fn of_container() -> usize {
    let limit = LIMIT_FILES.iter().find_map(|path| fs::read_to_string(path).ok());
    of_limit(&limit.unwrap_or_default())
}

fn of_limit(text: &str) -> usize {
    let limit = text.trim().parse::<u64>().ok().filter(|limit| *limit < NO_LIMIT);
    limit
        .and_then(|limit| usize::try_from(limit / 4 * 3).ok())
        .unwrap_or(DEFAULT_BYTES)
}

/// What the caches leave. Larger caches than a default has space for come on top of it.
pub fn beside_caches(memory: usize, is_typed: bool, caches: usize) -> Result<usize, Impossible> {
    let left = memory.saturating_sub(caches);
    match is_typed {
        false => Ok(left.max(memory / 2)),
        true if left >= memory / 4 => Ok(left),
        true => Err(Impossible {
            key: "memory_mib",
            problem: format!(
                "= {} is too little for caches of {} MiB, which may take at most three quarters of it: raise it, \
                 or make the caches smaller",
                memory >> 20,
                caches >> 20
            ),
            related: &["storage.state_cache_mib", "storage.log_cache_mib"],
        }),
    }
}

/// This fits into the two fifths of the memory that the budgets of requests leave.
pub fn default_for_algorithms(memory: usize) -> usize {
    memory / 8
}

/// Subtracts what the graph algorithms may take beyond their default from the memory that the caches have left.
pub fn beside_algorithms(memory: usize, is_typed: bool, left: usize, algorithms: usize) -> Result<usize, Impossible> {
    let rest = left.saturating_sub(algorithms.saturating_sub(default_for_algorithms(memory)));
    if !is_typed {
        return Ok(rest.max(memory / 2));
    }
    if rest >= memory / 4 {
        return Ok(rest);
    }
    Err(Impossible {
        key: "algorithms.memory_mib",
        problem: format!(
            "= {} leaves too little memory for requests: set at most {}, raise memory_mib, or make the caches smaller",
            algorithms >> 20,
            (left - memory / 4 + default_for_algorithms(memory)) >> 20
        ),
        related: &["memory_mib", "storage.state_cache_mib"],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_takes_three_quarters_of_a_limit() {
        assert_eq!(of_limit("1073741824\n"), 768 << 20);
        assert_eq!(["max\n", "9223372036854771712\n", ""].map(of_limit), [DEFAULT_BYTES; 3]);
    }

    #[test]
    fn only_what_the_algorithms_take_beyond_their_default_reduces_the_memory_for_requests() {
        let rests = [100, 250, 1_250, 1_251].map(|algorithms| beside_algorithms(2_000, true, 1_500, algorithms).ok());
        assert_eq!(rests, [Some(1_500), Some(1_500), Some(500), None]);
        assert_eq!(beside_algorithms(2_000, false, 1_500, 8_000), Ok(1_000));
    }

    #[test]
    fn large_caches_are_refused_only_beside_a_typed_limit() {
        assert_eq!(beside_caches(2_000, true, 500), Ok(1_500));
        assert_eq!(beside_caches(2_000, false, 8_000), Ok(1_000));
        assert!(beside_caches(2_000, true, 8_000).is_err());
    }
}
