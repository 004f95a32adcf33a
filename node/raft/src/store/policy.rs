//! When the state of a replica is made durable, and how writers are slowed down when checkpoints fall behind.

use std::time::Duration;

/// Of those that are few, all replicas of a member together may have so many times what one has written at once.
const FEW_OF_A_MEMBER: usize = 8;
const AGES_OF_FEW: u32 = 12;

/// Bytes not yet durable from which large writes are delayed, and the state is the next to be written.
pub const SLOWDOWN_BYTES: usize = 12 << 20;
/// Bytes not yet durable at which no more are applied.
pub(super) const STOP_BYTES: usize = 32 << 20;
/// Well below a transaction's lifetime: a delayed transaction may hold intents in other partitions.
const MAX_WRITE_DELAY: Duration = Duration::from_secs(2);

/// How long a large write waits before it is proposed to a state with so many bytes that are not durable. The delay grows slowly at
/// first, so that writers settle at the rate of the checkpoints and the state never comes to a stop, which every client would feel.
pub(super) fn write_delay(dirty_bytes: usize) -> Duration {
    let filled = dirty_bytes.saturating_sub(SLOWDOWN_BYTES) as f64 / (STOP_BYTES - SLOWDOWN_BYTES) as f64;
    MAX_WRITE_DELAY.mul_f64(filled.min(1.0).powi(3))
}

/// When a state file is made durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CheckpointPolicy {
    /// Bytes that are written at once.
    pub dirty_bytes: usize,
    /// How long fewer may wait.
    pub age: Duration,
    /// Of the member: the more there are, the fewer bytes of each are few.
    pub replicas: usize,
}

impl CheckpointPolicy {
    /// How long so many bytes may wait, upon which nothing has come for as long as `rest`. A few are soon applied again after a kill,
    /// and cost nearly as much to write as together with what comes later: so they wait longer while something comes.
    pub(super) fn patience(&self, dirty_bytes: usize, rest: Duration) -> Duration {
        let few = self.dirty_bytes.saturating_mul(FEW_OF_A_MEMBER) / self.replicas.max(1);
        match dirty_bytes {
            many if many >= self.dirty_bytes => Duration::ZERO,
            bytes if bytes < few && rest < self.age / 2 => self.age * AGES_OF_FEW,
            _ => self.age,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_of_writes_begins_gently_and_has_a_bound() {
        let delays = [0, 12, 14, 22, 32, 500].map(|mib: usize| write_delay(mib << 20).as_millis());
        assert_eq!(delays, [0, 0, 2, 250, 2_000, 2_000]);
    }

    #[test]
    fn many_bytes_are_written_at_once_and_few_wait_longer_than_others() {
        let age = Duration::from_secs(5);
        let patience_at = |rest, bytes, replicas| {
            let policy = CheckpointPolicy {
                dirty_bytes: 800,
                age,
                replicas,
            };
            policy.patience(bytes, rest)
        };
        let patience = |bytes, replicas| patience_at(Duration::ZERO, bytes, replicas);
        let of_16 = [0, 399, 400, 799, 800].map(|bytes| patience(bytes, 16));
        assert_eq!(of_16, [12 * age, 12 * age, age, age, Duration::ZERO]);
        assert_eq!([patience(799, 1), patience(800, 1)], [12 * age, Duration::ZERO]);
        assert_eq!([patience(24, 256), patience(25, 256)], [12 * age, age]);
        assert_eq!(patience_at(age / 2, 0, 16), age, "nothing comes any more");
    }
}
