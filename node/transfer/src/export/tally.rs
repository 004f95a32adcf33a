//! Counts the values about which an export has to warn.

/// The number of some values, and where the first of them is.
#[derive(Default)]
pub(super) struct Tally(Option<(u64, String)>);

impl Tally {
    pub(super) fn add(&mut self, place: impl Fn() -> String) {
        self.0.get_or_insert_with(|| (0, place())).0 += 1;
    }

    pub(super) fn remark(&self, what: &str) -> Option<String> {
        let (count, first) = self.0.as_ref()?;
        Some(format!("{what}: {count}, such as {first}"))
    }
}
