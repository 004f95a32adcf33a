//! Reads the Gherkin of the TCK: backgrounds, scenarios, outlines with examples, blocks of text, and tables.

/// A scenario, or one row of an outline's examples.
pub struct Case {
    pub name: String,
    pub steps: Vec<Step>,
}

#[derive(Clone, Default)]
pub struct Step {
    /// Without its keyword.
    pub text: String,
    pub block: String,
    pub table: Vec<Vec<String>>,
}

/// Without those that are tagged `@ignore`.
pub fn cases(file: &str, text: &str) -> Vec<Case> {
    // The first is the background.
    let mut scenarios: Vec<(Option<&str>, Vec<Step>)> = vec![(None, Vec::new())];
    let (mut lines, mut is_ignored) = (text.lines(), false);
    while let Some(line) = lines.next() {
        let (indent, line) = (line.len() - line.trim_start().len(), line.trim());
        let steps = &mut scenarios.last_mut().unwrap().1;
        let (first, rest) = line.split_once(' ').unwrap_or((line, line));
        match first {
            "Scenario" | "Scenario:" => {
                let title = line.split_once(": ").unwrap().1;
                scenarios.push((
                    title.split(' ').next().filter(|_| !std::mem::take(&mut is_ignored)),
                    Vec::new(),
                ));
            }
            "Given" | "When" | "Then" | "And" | "Examples:" => steps.push(Step {
                text: rest.to_owned(),
                ..Step::default()
            }),
            "\"\"\"" => {
                let block = lines.by_ref().take_while(|line| line.trim() != "\"\"\"");
                steps.last_mut().unwrap().block =
                    Vec::from_iter(block.map(|line| line.get(indent..).unwrap_or(line))).join("\n");
            }
            _ if line.starts_with('|') => steps.last_mut().unwrap().table.push(cells(line)),
            _ => is_ignored |= line.starts_with('@') && line.contains("@ignore"),
        }
    }
    let background = scenarios[0].1.clone();
    let named = scenarios
        .into_iter()
        .filter_map(|(number, steps)| Some((format!("{file} {}", number?), steps)));
    named
        .flat_map(|(name, steps)| expanded(&name, [background.clone(), steps].concat()))
        .collect()
}

fn expanded(name: &str, steps: Vec<Step>) -> Vec<Case> {
    let (examples, steps): (Vec<Step>, Vec<Step>) = steps.into_iter().partition(|step| step.text == "Examples:");
    if examples.is_empty() {
        let name = name.to_owned();
        return vec![Case { name, steps }];
    }
    let rows = examples
        .iter()
        .flat_map(|Step { table, .. }| table[1..].iter().map(|row| (&table[0], row)));
    let case = |(number, (header, row)): (usize, (&Vec<String>, &Vec<String>))| {
        let fill = |text: &String| {
            header.iter().zip(row).fold(text.clone(), |text, (name, value)| {
                text.replace(&format!("<{name}>"), value)
            })
        };
        let step = |step: &Step| Step {
            text: fill(&step.text),
            block: fill(&step.block),
            table: step.table.iter().map(|row| row.iter().map(fill).collect()).collect(),
        };
        Case {
            name: format!("{name} {}", number + 1),
            steps: steps.iter().map(step).collect(),
        }
    };
    rows.enumerate().map(case).collect()
}

fn cells(line: &str) -> Vec<String> {
    let (mut cells, mut cell, mut characters) = (Vec::new(), String::new(), line[1..].chars());
    while let Some(character) = characters.next() {
        match character {
            '|' => cells.push(std::mem::take(&mut cell).trim_matches(' ').to_owned()),
            '\\' => match characters.next().unwrap() {
                'n' => cell.push('\n'),
                same @ ('|' | '\\') => cell.push(same),
                other => cell.extend(['\\', other]),
            },
            other => cell.push(other),
        }
    }
    cells
}
