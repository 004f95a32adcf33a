//! Describes the machine and the programs of a measurement, and reads the counters of its processors and its disk.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::settings::Settings;

/// What `stat` counts in.
const BLOCK_BYTES: u64 = 512;

/// Records where and how a part was measured.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Conditions {
    pub machine: String,
    /// This is the first line of `kotoba --version`, followed by the commit if that is known.
    pub kotoba: String,
    /// This is the Cargo profile of that binary, if it is known.
    pub profile: Option<String>,
    /// This is the version of Neo4j, if the part was compared with Neo4j.
    pub neo4j: Option<String>,
    /// Each other database that was installed has the first line of its `--version` here.
    pub peers: Vec<String>,
    pub rounds: u32,
    /// Each sample of a rate or a latency lasted this long.
    pub seconds: u64,
    /// This delay was added to each round trip.
    pub delay_ms: u64,
    /// See [`Processors::stolen_percent_since`].
    pub stolen_percent: u64,
}

/// Returns the conditions that all parts of a run share. The caller fills in the profile, and what differs by part.
pub fn describe(settings: &Settings) -> Result<Conditions> {
    let programs = &settings.programs;
    let etcd = programs
        .etcd
        .as_ref()
        .map(|etcd| version(etcd, "--version"))
        .transpose()?;
    Ok(Conditions {
        machine: machine()?,
        kotoba: version(&programs.kotoba, "--version")?,
        profile: None,
        neo4j: None,
        peers: etcd.into_iter().collect(),
        rounds: settings.rounds,
        seconds: settings.duration.as_secs(),
        delay_ms: settings.delay.as_millis() as u64,
        stolen_percent: 0,
    })
}

/// What a file, or a folder and all in it, takes on the disk.
pub fn disk_bytes(path: &Path) -> Result<u64> {
    let about = std::fs::metadata(path).with_context(|| format!("looking at {}", path.display()))?;
    if !about.is_dir() {
        return Ok(about.blocks() * BLOCK_BYTES);
    }
    let entries = std::fs::read_dir(path).with_context(|| format!("reading {}", path.display()))?;
    // What is gone meanwhile takes nothing.
    entries.map(|entry| Ok(disk_bytes(&entry?.path()).unwrap_or(0))).sum()
}

fn machine() -> Result<String> {
    let cores = std::thread::available_parallelism().context("counting cores")?;
    let memory = std::fs::read_to_string("/proc/meminfo").context("reading /proc/meminfo")?;
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease").context("asking for the kernel")?;
    let kib = memory
        .split_whitespace()
        .nth(1)
        .and_then(|text| text.parse::<u64>().ok());
    let gib = kib.context("/proc/meminfo has another form")? / (1 << 20);
    let processors = std::fs::read_to_string("/proc/cpuinfo").context("reading /proc/cpuinfo")?;
    let model = processors
        .lines()
        .find_map(|line| line.strip_prefix("model name")?.split_once(": "));
    let model = model.map_or(std::env::consts::ARCH, |(_, name)| name);
    Ok(format!("{cores} cores ({model}), {gib} GiB, Linux {}", kernel.trim()))
}

fn version(program: &Path, flag: &str) -> Result<String> {
    let output = Command::new(program).arg(flag).output();
    let output = output.with_context(|| format!("{} cannot be started", program.display()))?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    Ok(text.lines().next().unwrap_or_default().to_owned())
}

/// Flushes that the disk of a folder has done since it was started; none where it is not counted.
pub fn flushes(folder: &Path) -> Result<Option<u64>> {
    let device = std::fs::metadata(folder).context("looking at the data folder")?.dev();
    let text = std::fs::read_to_string("/proc/diskstats").context("reading /proc/diskstats")?;
    Ok(flushes_of(&text, rustix::fs::major(device), rustix::fs::minor(device)))
}

/// Field 16 behind the device's name: flush requests completed.
fn flushes_of(diskstats: &str, major: u32, minor: u32) -> Option<u64> {
    diskstats.lines().find_map(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let is_it = fields.first()?.parse() == Ok(major) && fields.get(1)?.parse() == Ok(minor);
        is_it.then(|| fields.get(18)?.parse().ok()).flatten()
    })
}

/// What the processors have done since the machine was started, in ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Processors {
    busy: u64,
    /// Where they were wanted and the host gave them to other machines.
    stolen: u64,
}

impl Processors {
    pub fn now() -> Result<Self> {
        let text = std::fs::read_to_string("/proc/stat").context("reading /proc/stat")?;
        Processors::of(&text).context("/proc/stat has another form")
    }

    /// The first line: user, nice, system, idle, iowait, irq, softirq, steal.
    fn of(stat: &str) -> Option<Self> {
        let fields = stat.lines().next()?.strip_prefix("cpu ")?.split_whitespace();
        let ticks: Vec<u64> = fields.map(str::parse).collect::<Result<_, _>>().ok()?;
        let [user, nice, system, _idle, _iowait, irq, softirq, stolen, ..] = ticks[..] else {
            return None;
        };
        Some(Processors {
            busy: user + nice + system + irq + softirq,
            stolen,
        })
    }

    /// Returns the share of the wanted processor time that the host gave to other machines since an earlier reading.
    pub fn stolen_percent_since(self, earlier: Self) -> u64 {
        let stolen = self.stolen.saturating_sub(earlier.stolen);
        let wanted = stolen + self.busy.saturating_sub(earlier.busy);
        (100 * stolen).div_ceil(wanted.max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_folder_takes_is_what_its_files_take_on_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("inner")).unwrap();
        assert_eq!(disk_bytes(folder.path()).unwrap(), 0);
        let file = std::fs::File::create(folder.path().join("inner/sparse")).unwrap();
        file.set_len(1 << 30).unwrap();
        assert!(disk_bytes(folder.path()).unwrap() < 1 << 20);
    }

    #[test]
    fn what_others_had_is_a_share_of_what_was_wanted() {
        let before = Processors::of("cpu  10 0 10 500 5 0 0 4 7 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n").unwrap();
        let after = Processors::of("cpu  30 5 20 900 9 2 3 14 9 0\n").unwrap();
        assert_eq!(after.stolen_percent_since(before), 20);
        assert_eq!(after.stolen_percent_since(after), 0);
        assert_eq!(Processors::of("cpu  10 0 10"), None);
        Processors::now().unwrap();
    }

    #[test]
    fn flushes_are_those_of_the_device() {
        let text = "254 0 vda 1 0 8 2 3 4 5 6 0 7 8 0 0 0 0 99 12\n254 1 vdb 1 0 8 2 3 4 5 6 0 7 8 0 0 0 0 7 12\n";
        assert_eq!(flushes_of(text, 254, 1), Some(7));
        assert_eq!(flushes_of(text, 8, 0), None);
    }
}
