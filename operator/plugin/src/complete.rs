//! `kubectl kotoba <TAB>`: kubectl calls a program `kubectl_complete-kotoba` with the words so far, and shows the lines that it prints.

use clap::CommandFactory;

use crate::args::Args;

/// The name under which this program completes.
pub const PROGRAM: &str = "kubectl_complete-kotoba";
/// The last line, by which a shell is told not to offer files.
const NO_FILES: &str = ":4";

/// The commands and flags that begin as the last word does, a line each.
pub fn lines(words: &[String]) -> Vec<String> {
    let (begun, before) = words
        .split_last()
        .map_or(("", words), |(last, before)| (last.as_str(), before));
    let mut plugin = Args::command();
    plugin.build();
    let command = before.iter().find_map(|word| plugin.find_subcommand(word));
    let mut offered: Vec<String> = match (begun.starts_with('-'), command) {
        (true, command) => {
            let flags = command.unwrap_or(&plugin).get_arguments();
            flags
                .filter_map(|flag| Some(format!("--{}", flag.get_long()?)))
                .collect()
        }
        (false, None) => plugin.get_subcommands().map(|one| one.get_name().to_owned()).collect(),
        (false, Some(_)) => Vec::new(),
    };
    offered.retain(|word| word.starts_with(begun));
    offered.push(NO_FILES.to_owned());
    offered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_come_first_and_then_their_flags() {
        let offered = |typed: &str| lines(&typed.split(' ').map(str::to_owned).collect::<Vec<_>>()).join(" ");
        assert_eq!(offered("-n graphs co"), "console completion :4");
        assert_eq!(offered("console g --n"), "--no-browser --namespace :4");
        assert_eq!(offered("status "), ":4");
        assert!(lines(&[]).contains(&"explain".to_owned()));
    }
}
