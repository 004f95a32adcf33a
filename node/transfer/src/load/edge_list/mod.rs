//! Edge lists: text files with one relationship in each line, as SNAP, KONECT and NetworkX write them.
//!
//! `outline` finds the separator of a file, and `lines` converts its lines to CSV. This module names its columns.

pub(super) mod lines;
mod outline;

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use regex::Regex;

use self::lines::{Separation, are_numbers};
use self::outline::{Outline, fields};
use super::dialect::{DELIMITERS, Dialect};
use super::error::{LayoutError, LoadError};
use super::field::{Decimal, is_usual_null};
use super::file_kind::{FileKind, check_later_file, recognise};
use super::guess::ends;
use super::guess::roles::{self, Roles};
use super::input::Input;
use super::pattern;
use super::records::RecordSyntax;
use super::table::{Header, Table, join_options};

pub(super) const WEIGHT: &str = "weight";
pub(super) const ENDS: [&str; 2] = ["source", "target"];
/// The lines of an edge list may have two ends, a weight and a time.
const MAX_WIDTHS: usize = 3;

/// Describes the files of an edge list, which are all written like the first. Adds what a person should know to `notes`.
pub(super) fn tables(
    inputs: Vec<Input>,
    dialect: &Dialect,
    roles: &Roles,
    notes: &mut Vec<String>,
) -> Result<Vec<Table>, LoadError> {
    let Some(input) = inputs.first().cloned() else {
        return Ok(Vec::new());
    };
    if recognise(&input, dialect.encoding)? != FileKind::Csv {
        return Table::of(inputs, None, dialect);
    }
    let misunderstood = |problem| input.misunderstood(problem);
    let mut note = |text: String| notes.push(format!("{}: {text}", input.path.display()));
    let outline = Outline::of(&input, dialect)?;
    let late_comment = outline
        .late_comment
        .map(|number| format!("line {number} is skipped as a comment, like every line that begins with # or %"));
    if outline.has_dictionaries() {
        late_comment.into_iter().for_each(note);
        return Table::of_records(inputs, RecordSyntax::NetworkX, dialect);
    }
    if roles.start_column.is_none() {
        refuse_late_header(&outline).map_err(misunderstood)?;
    }
    let (separation, format) = outline.format(dialect).map_err(misunderstood)?;
    let mut first = Table {
        format,
        skipped_lines: outline.skipped_lines,
        separation: Some(separation),
        end_labels: outline.end_labels,
        ..Table::new(input.clone(), dialect)
    };
    first.edits.fills_rows = true;
    let rows = first.first_rows()?;
    let first_row = rows.first().cloned().unwrap_or_default();
    if roles.start_column.is_none() && is_matrix(&first_row, &rows) {
        return Err(misunderstood(LayoutError::Unsupported(
            "an adjacency matrix",
            "an edge list",
        )));
    }
    let names_columns = |header: &Header| {
        roles
            .edge_column_names()
            .any(|name| roles::position(header, name).is_ok())
    };
    let comment = fitting_comment(&outline, &first_row).filter(|_| !names_columns(&first_row));
    let has_names = roles.edge_column_names().next().is_some();
    first.has_header = is_header(&rows) || has_names && !comment.as_ref().is_some_and(|own| names_columns(&own.names));

    // A table that begins with its header has no comments, so its ids may be hashtags.
    if first.has_header && outline.comment.is_none() && separation != Separation::Blanks {
        let mut tables = Table::of(inputs, None, dialect)?;
        tables.iter_mut().for_each(|table| table.edits.fills_rows = true);
        return Ok(tables);
    }
    late_comment.into_iter().for_each(&mut note);
    first.header = Arc::new(match comment {
        _ if first.has_header => join_options(&first_row),
        Some(Comment { line, names, is_header }) if has_names || is_header => {
            note(format!("the comment in line {line} is read as the header"));
            names
        }
        comment => {
            if roles.start_column.is_none() {
                refuse_other_meanings(&outline, &rows, separation).map_err(misunderstood)?;
            }
            notes_on_first_lines(&outline, &rows, comment, roles)
                .into_iter()
                .for_each(note);
            column_names(&first_row, roles)
        }
    });
    let mut tables = first.for_each_of(inputs);
    for table in &mut tables[1..] {
        check_later_file(&table.input, dialect.encoding)?;
        // Each matrix has its own line of sizes.
        if outline.has_banner {
            table.skipped_lines = Outline::of(&table.input, dialect)?.skipped_lines;
        }
    }
    Ok(tables)
}

/// Fails if a line with the usual names of ends follows other lines, as a header follows a title.
fn refuse_late_header(outline: &Outline) -> Result<(), LayoutError> {
    let is_header =
        |line: &str| !ends::named_pairs(&fields(line).collect()).is_empty() && !fields(line).any(are_numbers);
    let mut lines = outline.first_lines.iter().filter(|(_, line)| !line.starts_with("sep="));
    if lines.next().is_some_and(|(_, first)| is_header(first)) {
        return Ok(());
    }
    lines.find(|(_, line)| is_header(line)).map_or(Ok(()), |(number, _)| {
        Err(LayoutError::ambiguous(
            format!("line {number} has the usual names of ends"),
            &format!("it is the header, add --skip-lines {}", number - 1),
            "it is a relationship, add --start-column 1 --end-column 2",
        ))
    })
}

/// Returns whether the first row, after an empty corner, repeats the first column.
fn is_matrix(first: &Header, rows: &[Header]) -> bool {
    let is_mirrored = first.iter().zip(rows).all(|(name, row)| row.get(0) == Some(name));
    first.get(0) == Some("") && (3..=first.len()).contains(&rows.len()) && is_mirrored
}

/// Fails if the first two columns of a file that seems to have no header may be something other than ends.
fn refuse_other_meanings(outline: &Outline, rows: &[Header], separation: Separation) -> Result<(), LayoutError> {
    static PREAMBLE: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"^(p (edge|col|sp|max|min) +\d+ +\d+ *$|[,;\t]0[,;\t]1\b)"));
    let widths = BTreeSet::from_iter(
        rows.iter()
            .map(|row| row.iter().filter(|text| !text.is_empty()).count()),
    );
    // The comments of DIMACS begin with `c`.
    let first = outline.first_lines.iter().find(|(_, line)| !line.starts_with('c'));
    let (observation, meaning) = if let Some((number, _)) = first.filter(|(_, line)| PREAMBLE.is_match(line)) {
        (
            format!("line {number} looks like a header of DIMACS or pandas"),
            format!("the ends follow the first column, add --skip-lines {number} --start-column 2 --end-column 3"),
        )
    } else if let [header, second, ..] = rows
        && let ["", start, end, ..] = Vec::from_iter(header)[..]
        && second.get(0) == Some("0")
        && [start, end].iter().all(|name| !name.is_empty() && !are_numbers(name))
    {
        (
            "the first row looks like a header of pandas, whose unnamed first column numbers the rows".to_owned(),
            format!("it is one, add --start-column '{start}' --end-column '{end}'"),
        )
    } else if is_array(outline, rows) {
        (
            "the file has at least as many columns of numbers as lines".to_owned(),
            "it is a matrix, or has a relationship in each column, convert it to an edge list".to_owned(),
        )
    } else if separation == Separation::Blanks && widths.len() > MAX_WIDTHS {
        (
            "the lines have many different lengths".to_owned(),
            "each lists the neighbours of a node, convert the file to an edge list".to_owned(),
        )
    } else if ends::are_triples(rows) {
        (
            "the second column has a few words that the first and the third lack".to_owned(),
            "they are the types of triples, add --start-column 1 --type-column 2 --end-column 3".to_owned(),
        )
    } else if let Some(stem) = ends::numbered_name(rows) {
        (
            format!("only the first row has ids such as {stem}1"),
            format!("it is the header, add --start-column '{stem}1' --end-column '{stem}2'"),
        )
    } else {
        return Ok(());
    };
    let otherwise = "each row begins with two nodes, add --start-column 1 --end-column 2";
    Err(LayoutError::ambiguous(observation, &meaning, otherwise))
}

/// Returns whether the rows are all numbers, and form a square or two long lines.
fn is_array(outline: &Outline, rows: &[Header]) -> bool {
    let shape = (outline.line_count as usize, rows.first().map_or(0, Header::len));
    let has_shape = matches!(shape, (2, 9..)) || shape.0 == shape.1 && shape.0 > 3;
    has_shape && !outline.has_banner && rows.iter().flatten().all(are_numbers)
}

/// Returns whether the first row names the columns. The second row shows what values look like.
fn is_header(rows: &[Header]) -> bool {
    let Some(first) = rows.first() else {
        return false;
    };
    let is_name = |text: &str| !text.is_empty() && !are_numbers(text) && !is_usual_null(text);
    let second = rows.get(1).into_iter().flatten();
    let above_number = Vec::from_iter(
        first
            .iter()
            .zip(second)
            .map(|(name, value)| is_name(name) && Decimal::is_number(value)),
    );
    let has_no_number = !first.iter().any(Decimal::is_number);
    roles::has_ends(first)
        || ends::route(first).is_some()
        || above_number.starts_with(&[true, true])
        || has_no_number && above_number.iter().skip(2).any(|is_above| *is_above)
}

/// A comment that has a word for each column.
struct Comment {
    line: u64,
    names: Header,
    /// False if the comment adds nothing, or may as well be a sentence such as `# Who knows whom`.
    is_header: bool,
}

/// Returns the comment before the first row, if it may name the columns.
fn fitting_comment(outline: &Outline, first_row: &Header) -> Option<Comment> {
    let (line, text) = outline.comment.as_ref().filter(|_| !outline.has_banner)?;
    let text = text.trim_start().trim_start_matches(['#', '%']).trim();
    let names: Header = fields(text).collect();
    let is_delimited = text.contains('\t') || !text.contains(' ');
    let pairs = ends::named_pairs(&names);
    let is_header = match Vec::from_iter(&names)[..] {
        [] | [_] => false,
        // Words between blanks may be a sentence such as `# edges from to`, which must not move the ends.
        _ if !text.contains(DELIMITERS) => names.len() > ENDS.len() && pairs == [[0, 1]],
        // Later rows may have a weight that two names lack, so these count only if they change the meaning of the ends.
        [start, end] => pairs == [[1, 0]] || is_delimited && ends::may_be_two_kinds([start, end]),
        _ => is_delimited || !pairs.is_empty(),
    };
    let is_surplus_empty = first_row.iter().skip(names.len()).all(str::is_empty);
    let fits = names.len() <= first_row.len() && is_surplus_empty && !names.iter().any(are_numbers);
    fits.then_some(Comment {
        line: *line,
        names,
        is_header,
    })
}

/// Returns the notes about first lines that are loaded in one of two possible ways.
fn notes_on_first_lines(outline: &Outline, rows: &[Header], comment: Option<Comment>, roles: &Roles) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(Comment { line, names, .. }) = comment {
        let [start, end] = ends::named_pairs(&names).first().copied().unwrap_or([0, 1]);
        if names.len() > ENDS.len() || start > end {
            notes.push(format!(
                "line {line} is skipped as a comment; if it is the header and the ends are columns {} and {}, add \
                 --start-column '{}' --end-column '{}'",
                start + 1,
                end + 1,
                &names[start],
                &names[end]
            ));
        }
    }
    let Some(((line, text), first)) = outline.first_lines.first().zip(rows.first()) else {
        return notes;
    };
    if first.iter().filter(|field| !field.is_empty()).count() < ENDS.len() {
        notes.push(format!(
            "line {line} has only one field; if it is a title, add --skip-lines {line}"
        ));
    } else if !first.iter().any(are_numbers) {
        notes.push(
            "the first row is loaded as a relationship; if it is a header, name its columns with --start-column and \
             --end-column"
                .to_owned(),
        );
    }
    if outline.has_banner {
        return notes;
    }
    let doubts = [
        (may_give_sizes(outline, rows), "gives the numbers of nodes and edges"),
        (["0,1", "0,1,2"].contains(&text.as_str()), "is a header of pandas"),
    ];
    for (_, meaning) in doubts.iter().filter(|(applies, _)| *applies) {
        notes.push(format!(
            "line {line} is loaded as a relationship; if it {meaning}, add --skip-lines {line}"
        ));
    }
    let is_numbered = |(number, row): (usize, &Header)| row.len() > ENDS.len() && row[0].parse() == Ok(number);
    if roles.start_column.is_none() && rows.len() > 2 && rows.iter().enumerate().all(is_numbered) {
        notes.push("if the first column only numbers the rows, add --start-column 2 --end-column 3".to_owned());
    }
    notes
}

/// Returns whether the first line has only the numbers of nodes and edges, as far as the other lines show.
fn may_give_sizes(outline: &Outline, rows: &[Header]) -> bool {
    let sizes = outline.first_integers().unwrap_or_default();
    let ([nodes, edges] | [nodes, _, edges], [_, others @ ..]) = (sizes.as_slice(), rows) else {
        return false;
    };
    let mut ids = others.iter().flat_map(|row| row.iter().take(ENDS.len()));
    let counts_lines = *edges == outline.line_count - 1 && ids.all(|id| id.parse().is_ok_and(|id: u64| id <= *nodes));
    !others.is_empty() && (counts_lines || others.iter().all(|row| row.len() > sizes.len()))
}

/// Returns the names of the columns of a file without a header. A column of numbers after the ends is the weight.
fn column_names(first_row: &Header, roles: &Roles) -> Header {
    let number = |column: &Option<String>, default| column.as_ref().map_or(Some(default), |text| text.parse().ok());
    let (start, end) = (number(&roles.start_column, 1), number(&roles.end_column, 2));
    let is_weight = |text: &str| text.is_empty() || Decimal::is_number(text);
    let name = |number: usize| match Some(number) {
        own if own == start => ENDS[0].to_owned(),
        own if own == end => ENDS[1].to_owned(),
        Some(3) if start.max(end) == Some(2) && first_row.get(2).is_none_or(is_weight) => WEIGHT.to_owned(),
        _ => format!("column_{number}"),
    };
    (1..=first_row.len().max(3)).map(name).collect()
}
