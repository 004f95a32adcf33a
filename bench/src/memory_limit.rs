//! A control group that limits the memory of some programs, including the files that the kernel caches for them.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

pub struct MemoryLimit(PathBuf);

impl MemoryLimit {
    /// This needs the right to create control groups.
    pub fn new(name: &str, mib: u64) -> Result<Self> {
        let groups = fs::read_to_string("/proc/self/cgroup")?;
        let name = format!("kotoba-bench-{}-{name}", std::process::id());
        let (folder, file) = match groups.lines().find_map(|line| line.split_once(":memory:")) {
            Some((_, own)) => (format!("/sys/fs/cgroup/memory{own}/{name}"), "memory.limit_in_bytes"),
            None => (format!("/sys/fs/cgroup/{name}"), "memory.max"),
        };
        fs::create_dir(&folder).with_context(|| format!("creating {folder}"))?;
        let limit = MemoryLimit(folder.into());
        fs::write(limit.0.join(file), (mib << 20).to_string()).with_context(|| format!("writing {file}"))?;
        Ok(limit)
    }

    /// Writes a script that runs a program within the limit. Each variable has the form `NAME=VALUE`.
    pub fn wrap(&self, program: &Path, variables: &[&str], script: PathBuf) -> Result<PathBuf> {
        let quoted = |path: &Path| format!("'{}'", path.display().to_string().replace('\'', r"'\''"));
        let (members, program) = (quoted(&self.0.join("cgroup.procs")), quoted(&program.canonicalize()?));
        let variables = variables.join(" ");
        let text = format!("#!/bin/sh\necho $$ > {members} && exec env {variables} {program} \"$@\"\n");
        fs::write(&script, text)?;
        fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
        Ok(script.canonicalize()?)
    }
}

impl Drop for MemoryLimit {
    fn drop(&mut self) {
        // This fails if a program still runs in the group.
        let _ = fs::remove_dir(&self.0);
    }
}
