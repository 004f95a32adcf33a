//! Keeps the texts of a result from running as formulas when a spreadsheet opens it.

use clap::Args;
use kotoba_proto::v1::{Cell, cell, value};

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct Formulas {
    /// In CSV and tab-separated output, put ' before a text that begins with =, +, - or @, so that a spreadsheet does not
    /// run it as a formula
    #[arg(long = "escape-formulas")]
    pub are_escaped: bool,
}

impl Formulas {
    /// Returns the name of a column, or any other text, as it is to be written.
    pub fn text(self, text: String) -> String {
        // A spreadsheet removes the quotes at the beginning of a tab-separated field.
        let content = text.trim_start_matches(|c: char| c.is_whitespace() || c == '"');
        if self.are_escaped && content.starts_with(['=', '+', '-', '@']) {
            return format!("'{text}");
        }
        text
    }

    /// Only strings are escaped, so that a negative number stays a number.
    pub fn field(self, cell: &Cell, written: String) -> String {
        match &cell.kind {
            Some(cell::Kind::Value(value)) if matches!(value.kind, Some(value::Kind::String(_))) => self.text(written),
            _ => written,
        }
    }
}
