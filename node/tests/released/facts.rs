//! What a program's `--help` and `/metrics` promise to scripts, as facts for the lists.

use std::collections::BTreeSet;
use std::process::Command;

/// The facts of a program and of all its commands.
pub fn of_help(program: impl Fn() -> Command, name: &str) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    let mut left = vec![name.to_owned()];
    while let Some(command) = left.pop() {
        let said = program()
            .args(command.split(' ').skip(1))
            .arg("--help")
            .output()
            .expect("the program runs");
        if !said.status.success() {
            continue;
        }
        let text = String::from_utf8(said.stdout).expect("help is text");
        for fact in facts_of_text(&text) {
            if let Some(inner) = fact.strip_prefix("command ") {
                left.push(format!("{command} {inner}"));
            }
            facts.insert(format!("{command}: {fact}"));
        }
    }
    facts
}

/// As clap prints it: entries are indented by two to six blanks, what is said of them by ten.
fn facts_of_text(text: &str) -> Vec<String> {
    let mut facts = Vec::new();
    let (mut section, mut entry) = ("", String::new());
    for line in text.lines() {
        let words = line.trim_start();
        match line.len() - words.len() {
            0 if words.ends_with(':') => section = words,
            0 => section = if words.is_empty() { section } else { "" },
            2..=6 if section == "Commands:" => {
                let command = words.split(' ').next().unwrap_or_default();
                if command != "help" {
                    facts.push(format!("command {command}"));
                }
            }
            2..=6 if section == "Arguments:" => {
                let count = facts.iter().filter(|fact| fact.ends_with(" is taken")).count();
                entry = format!("argument {}", count + 1);
                facts.push(format!("{entry} is taken"));
                if words.split("  ").next().is_some_and(|name| name.ends_with("...")) {
                    facts.push(format!("{entry} may be many"));
                }
                facts.extend(said_of(words).map(|said| format!("{entry} {said}")));
            }
            2..=6 if words.starts_with('-') => {
                let names = words.split("  ").next().unwrap_or(words);
                let long = names.split([' ', ',']).find(|word| word.starts_with("--"));
                long.unwrap_or(names).clone_into(&mut entry);
                if let Some((short, _)) = names.split_once(", ") {
                    facts.push(format!("{entry} is {short}"));
                }
                let value = if names.contains('<') { "a value" } else { "no value" };
                facts.push(format!("{entry} takes {value}"));
                facts.extend(said_of(words).map(|said| format!("{entry} {said}")));
            }
            10.. => facts.extend(said_of(words).map(|said| format!("{entry} {said}"))),
            _ => {}
        }
    }
    facts
}

/// `[env: NAME=]`, `[default: VALUE]` and possible values, on one line or on one each.
fn said_of(words: &str) -> impl Iterator<Item = String> {
    let tag = |name: &str| {
        let (_, rest) = words.split_once(&format!("[{name}: "))?;
        Some(rest.split_once(']')?.0.to_owned())
    };
    // The help also shows the value that the variable has on this machine, which is no promise.
    let variable = tag("env").map(|variable| format!("is {}", variable.split('=').next().unwrap_or_default()));
    let default = tag("default").map(|value| format!("is {value} by default"));
    let values = tag("possible values").unwrap_or_default();
    let of_its_own = words.strip_prefix("- ").and_then(|line| line.split_once(':'));
    let values: Vec<String> = values
        .split(", ")
        .chain(of_its_own.map(|(value, _)| value))
        .filter(|value| !value.is_empty())
        .map(|value| format!("can be {value}"))
        .collect();
    variable.into_iter().chain(default).chain(values)
}

/// Each metric with its type, and of its samples the names of their labels.
pub fn of_metrics(page: &str) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    for line in page.lines() {
        if let Some(about) = line.strip_prefix("# TYPE ") {
            facts.insert(format!("/metrics: {about}"));
        } else if let Some((name, labels)) = line.split_once('{').filter(|_| line.starts_with("kotoba_")) {
            let parts: Vec<&str> = labels.split("=\"").collect();
            let keys: Vec<&str> = parts[..parts.len() - 1]
                .iter()
                .filter_map(|part| part.rsplit(',').next())
                .collect();
            facts.insert(format!("/metrics: {name} by {}", keys.join(", ")));
        }
    }
    facts
}
