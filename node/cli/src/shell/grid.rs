//! A table that fits the window. Long cells are wrapped; where the columns would be too narrow, each row is a block of lines.

use kotoba_proto::terminal::printable;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

const DIVIDER: &str = " │ ";
/// A column is not wrapped narrower than this.
const LEAST_WIDTH: usize = 12;

pub struct Grid {
    names: Vec<String>,
    window: usize,
    rows: Vec<Vec<String>>,
    /// Chosen by the first rows.
    layout: Option<Layout>,
}

enum Layout {
    Columns(Vec<usize>),
    Blocks,
}

impl Grid {
    pub fn new(names: &[String], window: usize) -> Self {
        let names = names.iter().map(|name| printable(name)).collect();
        Grid {
            names,
            window,
            rows: Vec::new(),
            layout: None,
        }
    }

    pub fn push(&mut self, row: impl Iterator<Item = String>) {
        self.rows.push(row.map(|cell| printable(&cell)).collect());
    }

    /// The rows that were pushed since the last time, the first time under the names.
    pub fn render(&mut self) -> String {
        let (is_first, mut text) = (self.layout.is_none(), String::new());
        let layout = self.layout.take().unwrap_or_else(|| self.choose());
        if let (Layout::Columns(widths), true) = (&layout, is_first) {
            text += &lines(&self.names, widths);
            text += &(Vec::from_iter(widths.iter().map(|width| "─".repeat(*width))).join("─┼─") + "\n");
        }
        for row in std::mem::take(&mut self.rows) {
            text += &match &layout {
                Layout::Columns(widths) => lines(&row, widths),
                Layout::Blocks => self.block(row),
            };
        }
        self.layout = Some(layout);
        text
    }

    /// The widest columns give way first.
    fn choose(&self) -> Layout {
        let all = || std::iter::once(&self.names).chain(&self.rows);
        let widest = |column: usize| all().filter_map(|row| row.get(column)).map(|cell| cell.width()).max();
        let wanted = Vec::from_iter((0..self.names.len()).map(|column| widest(column).unwrap_or(0).max(1)));
        let room = self
            .window
            .saturating_sub(DIVIDER.width() * wanted.len().saturating_sub(1));
        // Rows that are yet to come may be a little wider.
        let slack = if self.rows.len() >= kotoba_terminal::output::ROWS_PER_TABLE {
            4
        } else {
            0
        };
        let capped = |cap: usize| Vec::from_iter(wanted.iter().map(|width| cap.min(width + slack)));
        let mut candidates = (LEAST_WIDTH..=room.max(LEAST_WIDTH)).rev().map(capped);
        candidates
            .find(|widths| widths.iter().sum::<usize>() <= room)
            .map_or(Layout::Blocks, Layout::Columns)
    }

    fn block(&self, row: Vec<String>) -> String {
        let names = self
            .names
            .iter()
            .map(|name| name.width())
            .max()
            .unwrap_or(0)
            .min(self.window / 3);
        let widths = [names, self.window.saturating_sub(names + DIVIDER.width())];
        let fields = self
            .names
            .iter()
            .zip(row)
            .map(|(name, cell)| lines(&[name.clone(), cell], &widths));
        "─".repeat(self.window) + "\n" + &fields.collect::<String>()
    }
}

fn lines(cells: &[String], widths: &[usize]) -> String {
    let wrapped = Vec::from_iter(
        cells
            .iter()
            .zip(widths)
            .map(|(cell, width)| (wrap(cell, *width), *width)),
    );
    let line = |number: usize| {
        let parts = wrapped.iter().map(|(parts, width)| {
            let part = parts.get(number).copied().unwrap_or_default();
            part.to_owned() + &" ".repeat(width.saturating_sub(part.width()))
        });
        Vec::from_iter(parts).join(DIVIDER).trim_end().to_owned() + "\n"
    };
    (0..wrapped.iter().map(|(parts, _)| parts.len()).max().unwrap_or(0))
        .map(line)
        .collect()
}

/// Behind a blank, where there is one.
fn wrap(mut text: &str, width: usize) -> Vec<&str> {
    let mut parts = Vec::new();
    loop {
        let mut used = 0;
        let beyond = text.char_indices().find(|(at, character)| {
            used += character.width().unwrap_or(0);
            used > width && *at > 0
        });
        let Some((end, _)) = beyond else {
            parts.push(text);
            return parts;
        };
        let (part, rest) = text.split_at(text[..end].rfind(' ').map_or(end, |blank| blank + 1));
        parts.push(part);
        text = rest;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn rendered(names: &[&str], row: &[&str], window: usize) -> String {
        let mut grid = Grid::new(&Vec::from_iter(names.iter().map(|name| (*name).to_owned())), window);
        grid.push(row.iter().map(|cell| (*cell).to_owned()));
        grid.render()
    }

    #[test]
    fn a_long_cell_is_wrapped_and_many_columns_become_a_block() {
        assert_eq!(
            rendered(&["n", "text"], &["1", "analytical engine 言葉"], 20),
            "n │ text\n──┼─────────────────\n1 │ analytical\n  │ engine 言葉\n"
        );
        assert_eq!(
            rendered(&["a", "b"], &["first of the two", "second of them"], 20),
            "────────────────────\na │ first of the two\nb │ second of them\n"
        );
    }

    proptest! {
        #[test]
        fn no_line_is_wider_than_the_window_and_nothing_is_lost(row in prop::collection::vec("[x言 \u{1b}]{0,60}", 1..8), window in 20..120_usize) {
            let row = Vec::from_iter(row.iter().map(String::as_str));
            let text = rendered(&vec!["name"; row.len()], &row, window);
            prop_assert!(text.lines().all(|line| line.width() <= window && !line.contains('\u{1b}')), "{}", text);
            prop_assert_eq!(text.matches(['x', '言']).count(), row.concat().matches(['x', '言']).count());
        }
    }
}
