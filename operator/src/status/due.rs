//! When the next run of a schedule is overdue.

use croner::Cron;
use croner::errors::CronError;
use croner::parser::CronParser;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

/// A run may take this long.
const RUN_TIME: SignedDuration = SignedDuration::from_hours(2);
/// Nothing is overdue sooner, because a frequent schedule skips its times while a long run is under way.
pub const DAILY: SignedDuration = SignedDuration::from_hours(24 + 2);

/// Returns when the run that follows `last` is overdue. A schedule that names no further time counts as a daily one.
pub fn after(last: Timestamp, schedule: &str, time_zone: Option<&str>) -> Option<Timestamp> {
    let by_schedule = next_run(last, schedule, time_zone).and_then(|next| next.checked_add(RUN_TIME).ok());
    by_schedule.max(last.checked_add(DAILY).ok())
}

/// Returns whether a schedule is well-formed but names no date that exists, such as 30 February. Kubernetes accepts it.
pub fn never_runs(schedule: &str) -> bool {
    let start = Timestamp::UNIX_EPOCH.to_zoned(TimeZone::UTC);
    parse(schedule).is_some_and(|times| {
        matches!(
            times.find_next_occurrence(&start, true),
            Err(CronError::TimeSearchLimitExceeded)
        )
    })
}

pub fn next_run(last: Timestamp, schedule: &str, time_zone: Option<&str>) -> Option<Timestamp> {
    if let Some(interval) = schedule.strip_prefix("@every ") {
        return last.checked_add(interval.parse::<SignedDuration>().ok()?).ok();
    }
    let times = parse(schedule)?;
    let last = last.in_tz(time_zone.unwrap_or("UTC")).ok()?;
    Some(times.find_next_occurrence(&last, false).ok()?.timestamp())
}

fn parse(schedule: &str) -> Option<Cron> {
    // Kubernetes accepts a step after a single number, as in 1/3.
    CronParser::builder().sloppy_ranges(true).build().parse(schedule).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_overdue_two_hours_after_the_next_time_of_its_schedule() {
        let last = "2027-01-01T03:00:05Z".parse().unwrap();
        for (schedule, time_zone, due) in [
            ("0 3 */2 * *", None, "2027-01-03T05:00:00Z"),
            ("0 3 1 */3 *", None, "2027-04-01T05:00:00Z"),
            ("0 3 1 1/3 ?", Some("Europe/Berlin"), "2027-04-01T03:00:00Z"),
            ("0 3 * * MON-FRI", None, "2027-01-04T05:00:00Z"),
            ("0 3 15 * 0", None, "2027-01-03T05:00:00Z"),
            ("@yearly", None, "2028-01-01T02:00:00Z"),
            ("@every 72h", None, "2027-01-04T05:00:05Z"),
            ("@hourly", None, "2027-01-02T05:00:05Z"),
            ("0 3 30 2 *", None, "2027-01-02T05:00:05Z"),
        ] {
            assert_eq!(after(last, schedule, time_zone).unwrap().to_string(), due, "{schedule}");
        }
    }
}
