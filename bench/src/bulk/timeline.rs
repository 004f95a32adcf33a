//! How far something was at which time.

use std::time::Duration;

#[derive(Debug, Default)]
pub struct Timeline {
    /// Seconds since the beginning, and a measure of what was done by then, each time that it had grown.
    points: Vec<(f64, u64)>,
    ended: Duration,
}

impl Timeline {
    pub fn note(&mut self, at: Duration, done: u64) {
        if self.points.last().is_none_or(|(_, before)| done > *before) {
            self.points.push((at.as_secs_f64(), done));
        }
    }

    pub fn end(&mut self, at: Duration) {
        self.ended = at;
    }

    /// From the beginning to the end.
    pub fn seconds(&self) -> f64 {
        self.ended.as_secs_f64()
    }

    /// When so much was done, evenly between two points.
    pub fn reached(&self, done: f64) -> Option<f64> {
        let index = self.points.iter().position(|(_, there)| *there as f64 >= done)?;
        let (at, there) = self.points[index];
        let (before, less) = index.checked_sub(1).map_or((0.0, 0), |index| self.points[index]);
        Some(before + (at - before) * (done - less as f64) / (there - less) as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_between_two_points_is_interpolated() {
        let mut timeline = Timeline::default();
        // The second half is twice as slow.
        for second in 1..=10 {
            timeline.note(Duration::from_secs(second), second * 100);
        }
        for second in 11..=30 {
            timeline.note(Duration::from_secs(second), 1_000 + (second - 10) * 50);
        }
        timeline.end(Duration::from_secs(31));
        assert_eq!(timeline.reached(250.0), Some(2.5));
        assert_eq!(timeline.reached(1_025.0), Some(10.5));
        assert_eq!(timeline.reached(2_001.0), None);
        assert_eq!(timeline.seconds(), 31.0);
    }

    #[test]
    fn a_count_that_has_not_grown_adds_no_point() {
        let mut timeline = Timeline::default();
        for second in 0..100 {
            timeline.note(Duration::from_secs(second), second / 10);
        }
        assert_eq!(timeline.points.len(), 10);
    }
}
