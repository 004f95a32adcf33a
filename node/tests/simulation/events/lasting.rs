//! One fault of one member that outlasts every timeout. A majority can serve meanwhile, so applications must be served, and the
//! health must tell the truth.

use std::time::Duration;

use kotoba_harness::command::outcome_of;
use kotoba_harness::wait::ensure;
use kotoba_simulator::{elapsed, trace};
use kotoba_state::ids::MemberId;
use tokio::time::sleep;

use super::faults::Repair;
use super::{Events, any, up_to};
use crate::clients::drivers::Drivers;
use crate::clients::session::Session;
use crate::health::{NOTICED_WITHIN, READINESS, becomes_healthy, expect_status, names_member, passes_by};
use crate::model::Step;

const LENGTH: Duration = Duration::from_secs(40);
/// The drivers open their connections in this time. The fault then meets a routing table of any age.
const WARM_UP: std::ops::Range<Duration> = Duration::from_secs(4)..Duration::from_secs(14);
/// Asking earlier would only cost processor time.
const ASK_HEALTH_AFTER: Duration = Duration::from_secs(15);
const LONGEST_LATENCY: Duration = Duration::from_secs(2);
/// With these latencies, most answers still come before any timeout.
const LATENCY_WITHIN_TIMEOUTS: std::ops::Range<Duration> = Duration::from_millis(150)..Duration::from_millis(550);
/// A sync takes between a quarter of the drawn time and all of it.
const LONGEST_SYNC: std::ops::Range<Duration> = Duration::from_secs(4)..Duration::from_secs(8);
const RESTARTS: usize = 3;
/// The other members need this time to notice that a member has started again.
const TIME_TO_NOTICE_START: Duration = Duration::from_secs(3);
/// This is longer than a routing driver may wait.
const SECOND_ABSENCE: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LastingFault {
    /// Clients still reach the member.
    Isolation,
    HangingDisk,
    OlderDisk,
    Restart,
    CutLink,
    SlowDisk,
    SlowLinks,
    /// The links are slow, but not so slow that the member seems silent.
    LateAnswers,
    Pause,
    Kill,
}

impl LastingFault {
    pub const ALL: [LastingFault; 10] = [
        LastingFault::Isolation,
        LastingFault::HangingDisk,
        LastingFault::OlderDisk,
        LastingFault::Restart,
        LastingFault::CutLink,
        LastingFault::SlowDisk,
        LastingFault::SlowLinks,
        LastingFault::LateAnswers,
        LastingFault::Pause,
        LastingFault::Kill,
    ];

    pub(super) fn name_of_count(self) -> String {
        format!("lasting faults of the kind {self:?}")
    }
}

impl Events {
    /// Panics with all promises that were broken.
    pub async fn run_lasting(&mut self, fault: LastingFault) {
        self.kinds.clear();
        becomes_healthy(&self.cluster, "before the fault").await.unwrap();
        let drivers = Drivers::start(&self.cluster, &self.clients);
        sleep(rand::random_range(WARM_UP)).await;
        let member = self.leader_or_any().await;
        let leads = self.cluster.running(member).meta.leadership().leading;
        let subject = format!(
            "{fault:?} at member {member} (meta leader: {leads}) from {:.1?}",
            elapsed()
        );
        trace(&format!("== lasting {subject}"));

        let mut problems = Vec::new();
        problems.extend(self.cause_lasting(fault, member, &drivers).await.err());
        trace("== the fault has ended");
        problems.extend(becomes_healthy(&self.cluster, "after the fault").await.err());
        let report = drivers.stop().await;
        problems.extend(report.long_waits);
        if fault == LastingFault::Restart {
            problems.extend(report.errors);
        }
        assert!(problems.is_empty(), "{subject}:\n- {}", problems.join("\n- "));
        self.counts.add(&fault.name_of_count(), 1);
        self.counts
            .add("transactions repeated by a driver", report.repeated_transactions);
    }

    async fn leader_or_any(&self) -> u64 {
        if rand::random() {
            return self.cluster.meta_leader().await;
        }
        any(&self.cluster.numbers())
    }

    async fn cause_lasting(&mut self, fault: LastingFault, member: u64, drivers: &Drivers) -> Result<(), String> {
        let machine = self.cluster.machine(member);
        let both_ways =
            |others: &[u64]| Vec::from_iter(others.iter().flat_map(|&other| [(member, other), (other, member)]));
        // A member without partitions may have nothing to sync.
        let has_partitions = self
            .cluster
            .running(member)
            .catalogue
            .get()
            .replicas_on(MemberId(member))
            > 0;
        let began = elapsed();
        let (repair, must_be_named) = match fault {
            LastingFault::OlderDisk => return self.return_to_older_disk(member).await,
            LastingFault::Restart => return self.restart_in_order(member, drivers).await,
            LastingFault::Isolation => (Some(self.cut(both_ways(&self.others(member)))), true),
            LastingFault::CutLink => (Some(self.cut(both_ways(&[any(&self.others(member))]))), false),
            LastingFault::SlowLinks => (Some(self.delay_links(member, || up_to(LONGEST_LATENCY))), false),
            LastingFault::LateAnswers => {
                let latency = rand::random_range(LATENCY_WITHIN_TIMEOUTS);
                trace(&format!("== the latency is {latency:.2?}"));
                (Some(self.delay_links(member, || latency)), false)
            }
            LastingFault::HangingDisk => {
                machine.hang_disk();
                (Some(Repair::HangingDisk(member)), has_partitions)
            }
            LastingFault::SlowDisk => {
                machine.slow_down_disk(rand::random_range(LONGEST_SYNC));
                (Some(Repair::Disk(member)), false)
            }
            LastingFault::Pause => {
                machine.pause();
                (Some(Repair::Pause(member)), true)
            }
            LastingFault::Kill => {
                self.crash(member).await;
                (None, true)
            }
        };
        let is_slow = matches!(fault, LastingFault::SlowLinks | LastingFault::LateAnswers);
        *self.clients.slow_member.lock().unwrap() = is_slow.then(|| self.cluster.bolt(member));
        let mut verdict = Ok(());
        if must_be_named {
            sleep(ASK_HEALTH_AFTER).await;
            verdict = self.check_health_during(fault, member, began + NOTICED_WITHIN).await;
        }
        sleep((began + LENGTH).saturating_sub(elapsed())).await;
        match repair {
            Some(repair) => self.repair(repair).await,
            None => self.start_now(member).await,
        }
        *self.clients.slow_member.lock().unwrap() = None;
        verdict
    }

    async fn check_health_during(&self, fault: LastingFault, member: u64, deadline: Duration) -> Result<(), String> {
        let cluster = &self.cluster;
        let probes = passes_by(deadline, async || {
            if matches!(fault, LastingFault::Isolation | LastingFault::HangingDisk) {
                expect_status(cluster, member, READINESS, 503).await?;
                expect_status(cluster, member, "/livez", 200).await?;
            }
            for other in self.others(member) {
                expect_status(cluster, other, READINESS, 200).await?;
            }
            Ok(())
        });
        match tokio::join!(names_member(cluster, member, deadline), probes) {
            (Err(health), Err(probes)) => Err(format!("{health}\n- {probes}")),
            (health, probes) => health.and(probes),
        }
    }

    async fn restart_in_order(&mut self, mut member: u64, drivers: &Drivers) -> Result<(), String> {
        for _ in 0..RESTARTS {
            // The applications end their pauses in the first second.
            drivers.keep_busy(Duration::from_millis(1_500));
            sleep(Duration::from_secs(1)).await;
            trace(&format!("== member {member} stops"));
            self.stop(member).await;
            sleep(up_to(Duration::from_secs(5))).await;
            self.start_now(member).await;
            becomes_healthy(&self.cluster, "after a restart").await?;
            sleep(up_to(Duration::from_secs(10))).await;
            member = self.leader_or_any().await;
        }
        Ok(())
    }

    async fn return_to_older_disk(&mut self, member: u64) -> Result<(), String> {
        self.cluster.copy_disk(member);
        let age = Duration::from_secs(1) + up_to(Duration::from_secs(any(&[4, 39])));
        sleep(age).await;
        self.start_from_copy(member).await;
        let deadline = elapsed() + NOTICED_WITHIN;
        sleep(TIME_TO_NOTICE_START).await;
        let serves = passes_by(deadline, async || {
            let health = outcome_of(&self.cluster, "health").await;
            let serves = self.check_service(member).await;
            if let (Ok(printed), Err(problem)) = (health, &serves) {
                panic!("with a disk that is {age:.1?} old, {problem}\nBut `kotoba health` says: {printed}");
            }
            serves
        });
        serves
            .await
            .map_err(|problem| format!("with a disk that is {age:.1?} old, {problem}"))?;
        let id = self.cluster.running(member).me;
        ensure(id == MemberId(member), || format!("the member has the new id {id}"))?;
        becomes_healthy(&self.cluster, "after the start from an older disk").await?;

        // Writes now need the vote of the repaired member.
        let other = any(&self.others(member));
        trace(&format!("== member {other} is killed"));
        self.crash(other).await;
        sleep(SECOND_ABSENCE).await;
        self.start_now(other).await;
        Ok(())
    }

    async fn check_service(&self, member: u64) -> Result<(), String> {
        expect_status(&self.cluster, member, "/readyz", 200).await?;
        let mut session = Session::at(&self.clients, self.cluster.bolt(member));
        let written = session.write_in_statement(vec![Step::Append { list: 0 }]);
        written
            .map(drop)
            .map_err(|failure| format!("member {member} answers {failure:?}"))
    }

    async fn start_now(&mut self, member: u64) {
        self.restarts.remove(&member);
        self.start(member).await;
    }
}
