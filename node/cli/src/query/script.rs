//! Cuts a script into its statements, at each `;` that is in no string, no name and no comment.

/// Each with the line where it begins, and without the comments before it.
pub fn statements(script: &str) -> Vec<(usize, &str)> {
    let (mut statements, mut start, mut at, mut line) = (Vec::new(), None, 0, 1);
    while let Some(first) = script[at..].chars().next() {
        let rest = &script[at..];
        let through = |end: &str, from: usize| {
            rest[from..]
                .find(end)
                .map_or(rest.len(), |found| from + found + end.len())
        };
        let (length, is_code) = match first {
            '/' if rest.starts_with("//") => (through("\n", 2), false),
            '/' if rest.starts_with("/*") => (through("*/", 2), !rest[2..].contains("*/")),
            '`' => (through("`", 1), true),
            '\'' | '"' => (string_length(rest), true),
            _ => (first.len_utf8(), first != ';' && !first.is_whitespace()),
        };
        if is_code {
            start.get_or_insert((line, at));
        }
        if first == ';' {
            statements.extend(start.take().map(|(line, start)| (line, &script[start..at])));
        }
        (at, line) = (at + length, line + rest[..length].matches('\n').count());
    }
    statements.extend(start.map(|(line, start)| (line, &script[start..])));
    statements
}

fn string_length(rest: &str) -> usize {
    let (bytes, mut at) = (rest.as_bytes(), 1);
    while at < bytes.len() && bytes[at] != bytes[0] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    bytes.len().min(at + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bare_semicolon_divides() {
        let script = "// it's; a comment\r\nRETURN ';\\';' AS `;` /* ; */;;\nRETURN \"ü;\"; /* end */\n";
        assert_eq!(
            statements(script),
            [(2, "RETURN ';\\';' AS `;` /* ; */"), (3, "RETURN \"ü;\"")]
        );
        assert_eq!(statements("RETURN 'open; \\"), [(1, "RETURN 'open; \\")]);
        assert_eq!(statements(" ; // nothing"), []);
    }
}
