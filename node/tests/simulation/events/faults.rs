//! Faults of processes, links, disks and clocks.

use std::time::Duration;

use kotoba_node::disk_space::Level;
use kotoba_simulator::{elapsed, trace};
use tokio::time::sleep;

use super::{Effect, Events, any, length_of_a_fault, up_to};

/// The power fails within this many operations of the disk. One checkpoint has a few dozen.
const MAX_OPERATIONS_TO_POWER_LOSS: u32 = 100;
const LONGEST_LATENCY: Duration = Duration::from_millis(400);
const LONGEST_PREEMPTION: Duration = Duration::from_millis(200);
const LONGEST_SYNC: Duration = Duration::from_millis(800);
/// No further fault begins for this time after a start from an older disk.
const TIME_TO_NOTICE_OLDER_DISK: Duration = Duration::from_secs(2);

/// The end of a fault of a member.
#[derive(Debug)]
pub enum Repair {
    Pause(u64),
    Processor(u64),
    Links(Vec<(u64, u64)>),
    Disk(u64),
    HangingDisk(u64),
    /// After a failed sync, a member or one of its replicas stops until the next start.
    FailedSync(u64),
    Space(u64),
}

impl Events {
    pub(super) async fn kill(&mut self, member: u64) {
        self.crash(member).await;
        self.count(Effect::Kill);
    }

    pub(super) async fn kill_all(&mut self) {
        if self.is_splitting() {
            self.count(Effect::KillOfAllInSplit);
        }
        for member in self.cluster.started() {
            self.crash(member).await;
        }
        self.count(Effect::KillOfAll);
    }

    pub(super) fn plan_power_loss(&mut self, member: u64, strikes_all: bool) {
        let others = self.others(member).into_iter().filter(|_| strikes_all);
        let others = Vec::from_iter(others.map(|other| self.cluster.machine(other)));
        let operations = rand::random_range(0..MAX_OPERATIONS_TO_POWER_LOSS);
        self.cluster.machine(member).lose_power_after(operations, &others);
        self.repairs.push((Duration::MAX, Repair::Disk(member)));
    }

    pub(super) async fn stop(&mut self, member: u64) {
        self.cluster.machine(member).resume();
        // A stop waits for the disk, and nothing is repaired meanwhile.
        if self.is_pending(|repair| matches!(repair, Repair::HangingDisk(hanging) if *hanging == member)) {
            self.cluster.machine(member).repair_disk();
        }
        self.count_work_of(member);
        self.cluster.stop(member).await;
        self.restarts.insert(member, elapsed() + length_of_a_fault());
        self.count(Effect::Stop);
    }

    pub(super) fn pause(&mut self, member: u64) {
        self.cluster.machine(member).pause();
        self.repair_later(Repair::Pause(member));
        self.count(Effect::Pause);
    }

    pub(super) fn load_processor(&mut self, member: u64) {
        self.cluster
            .machine(member)
            .preempt_for_up_to(Some(up_to(LONGEST_PREEMPTION)));
        self.repair_later(Repair::Processor(member));
    }

    /// Cuts the links in one direction, in the other, or in both.
    pub(super) fn cut_links(&mut self, member: u64, others: &[u64]) {
        let outgoing = others.iter().map(|other| (member, *other));
        let incoming = others.iter().map(|other| (*other, member));
        let links: Vec<_> = match rand::random_range(0..4) {
            0 => outgoing.collect(),
            1 => incoming.collect(),
            _ => outgoing.chain(incoming).collect(),
        };
        let repair = self.cut(links);
        self.repair_later(repair);
    }

    pub(super) fn cut(&self, links: Vec<(u64, u64)>) -> Repair {
        for (from, to) in &links {
            self.cluster.machine(*from).cut_link_to(self.cluster.machine(*to));
        }
        Repair::Links(links)
    }

    pub(super) fn slow_down_links(&mut self, member: u64) {
        let repair = self.delay_links(member, || up_to(LONGEST_LATENCY));
        self.repair_later(repair);
    }

    pub(super) fn delay_links(&mut self, member: u64, latency: impl Fn() -> Duration) -> Repair {
        let others = self.others(member).into_iter();
        let links = Vec::from_iter(others.flat_map(|other| [(member, other), (other, member)]));
        for (from, to) in &links {
            let receiver = self.cluster.machine(*to);
            self.cluster.machine(*from).delay_link_to(receiver, latency());
        }
        Repair::Links(links)
    }

    pub(super) fn slow_down_disk(&mut self, member: u64) {
        self.cluster.machine(member).slow_down_disk(up_to(LONGEST_SYNC));
        self.repair_later(Repair::Disk(member));
    }

    pub(super) fn hang_disk(&mut self, member: u64) {
        self.cluster.machine(member).hang_disk();
        self.repair_later(Repair::HangingDisk(member));
    }

    pub(super) fn fail_sync(&mut self, member: u64) {
        self.cluster.machine(member).fail_next_sync();
        self.repair_later(Repair::FailedSync(member));
    }

    pub(super) fn fill_disk(&mut self, member: u64) {
        self.cluster.volume(member).fill();
        self.repair_later(Repair::Space(member));
    }

    /// Three copies survive the loss of one, so a run loses at most one disk.
    pub(super) async fn lose_disk(&mut self, member: u64) {
        if std::mem::replace(&mut self.has_lost_disk, true) {
            return trace("== nothing happens, because a disk was lost before");
        }
        self.crash(member).await;
        self.cluster.lose_disk(member);
        self.name_peers(member);
        self.count(Effect::LostDisk);
    }

    pub(super) fn copy_disk(&mut self, member: u64) {
        let serves = self.cluster.host(member).process.ready().is_ok();
        if self.has_lost_disk || self.copied_disk.is_some() || !self.are_all_reachable() || !serves {
            return trace("== nothing happens, because of other faults");
        }
        self.cluster.copy_disk(member);
        self.copied_disk = Some((member, elapsed() + length_of_a_fault()));
    }

    /// An older disk counts as the one lost disk of a run. Only the other members can tell that it is older, so they must answer.
    pub(super) async fn start_from_copy_if_due(&mut self) {
        let Some((member, due)) = self.copied_disk else {
            return;
        };
        if elapsed() < due || self.has_lost_disk || !self.are_all_reachable() {
            return;
        }
        self.has_lost_disk = true;
        for other in self.cluster.numbers() {
            self.cluster.machine(other).repair_disk();
        }
        self.start_from_copy(member).await;
        sleep(TIME_TO_NOTICE_OLDER_DISK).await;
    }

    pub(super) async fn start_from_copy(&mut self, member: u64) {
        trace(&format!("== member {member} gets its older disk"));
        self.crash(member).await;
        self.restarts.remove(&member);
        self.cluster.restore_disk(member);
        self.start(member).await;
        self.count(Effect::OlderDisk);
    }

    fn are_all_reachable(&self) -> bool {
        let hides_member =
            |repair: &Repair| matches!(repair, Repair::Pause(_) | Repair::Links(_) | Repair::FailedSync(_));
        self.cluster.started() == self.cluster.numbers() && !self.is_pending(hides_member)
    }

    fn is_pending(&self, is_wanted: impl Fn(&Repair) -> bool) -> bool {
        self.repairs.iter().any(|(_, repair)| is_wanted(repair))
    }

    pub(super) fn shift_clock(&mut self, member: u64) {
        const HOUR_MS: i64 = 3_600_000;
        let largest_ms = any(&[1_000, 60_000, HOUR_MS, 12 * HOUR_MS]);
        let ahead_ms = rand::random_range(-largest_ms..largest_ms);
        trace(&format!("== its clock is {ahead_ms} ms ahead"));
        self.cluster.clock(member).set_ahead_ms(ahead_ms);
        self.count(Effect::ClockJump);
    }

    fn repair_later(&mut self, repair: Repair) {
        let due = elapsed() + length_of_a_fault();
        trace(&format!("== {repair:?} will be repaired at {due:.2?}"));
        self.repairs.push((due, repair));
    }

    pub(super) async fn repair(&mut self, repair: Repair) {
        let started = self.cluster.started();
        match repair {
            Repair::Pause(member) => self.cluster.machine(member).resume(),
            Repair::Processor(member) => self.cluster.machine(member).preempt_for_up_to(None),
            Repair::Links(links) => {
                for (from, to) in links {
                    self.cluster.machine(from).repair_link_to(self.cluster.machine(to));
                }
            }
            Repair::Disk(member) | Repair::HangingDisk(member) => self.cluster.machine(member).repair_disk(),
            Repair::FailedSync(member) => {
                if started.contains(&member) {
                    self.crash(member).await;
                }
            }
            Repair::Space(member) => {
                let level = || self.cluster.host(member).process.space.reading().level;
                if started.contains(&member) && level() != Level::Enough {
                    self.count(Effect::LowSpace);
                }
                self.cluster.volume(member).empty();
            }
        }
    }
}
