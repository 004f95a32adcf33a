//! Progress on stdout: one line per event, with the seconds since the program began.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

static BEGAN: OnceLock<Instant> = OnceLock::new();

tokio::task_local! {
    static STEP: &'static str;
}

/// Starts the clock of the lines; later calls change nothing.
pub fn begin() {
    BEGAN.get_or_init(Instant::now);
}

/// Since the program began.
pub fn elapsed() -> Duration {
    BEGAN.get_or_init(Instant::now).elapsed()
}

/// Makes the lines that this work prints name the step.
pub async fn in_step<T>(step: &'static str, work: impl Future<Output = T>) -> T {
    STEP.scope(step, work).await
}

/// Prints progress. Within a step, every line begins with the name of the step.
pub fn say(text: impl AsRef<str>) {
    print("  ", text.as_ref());
}

/// Prints the beginning or the end of a step.
pub fn headline(text: impl AsRef<str>) {
    print("", text.as_ref());
}

fn print(indentation: &str, text: &str) {
    let seconds = elapsed().as_secs_f64();
    let step = STEP.try_with(|step| format!("{step:22} | ")).unwrap_or_default();
    let lines = text
        .lines()
        .map(|line| format!("[{seconds:7.1}s] {step}{indentation}{line}\n"));
    // A single call keeps the lines of other steps out of this text.
    print!("{}", String::from_iter(lines));
}

/// `83.4 s`, `12 ms`.
pub fn duration_text(duration: Duration) -> String {
    if duration < Duration::from_secs(1) {
        format!("{} ms", duration.as_millis())
    } else {
        format!("{:.1} s", duration.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_in_the_unit_that_fits() {
        assert_eq!(duration_text(Duration::from_millis(12)), "12 ms");
        assert_eq!(duration_text(Duration::from_millis(83_400)), "83.4 s");
    }
}
