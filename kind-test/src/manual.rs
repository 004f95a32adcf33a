//! Runs the commands of the manual as they are written, with only the names of the examples replaced.

use std::time::Duration;

use anyhow::{Context, Result};

use crate::process::Program;
use crate::say::say;
use crate::tools;
use crate::trial::Trial;

/// The commands of the code blocks in one section, without its subsections.
pub struct Section {
    blocks: Vec<String>,
}

impl Section {
    pub fn read(trial: &Trial, page: &str, heading: &str) -> Result<Self> {
        let text = std::fs::read_to_string(trial.settings.repository.join("docs").join(page))?;
        let blocks = blocks(&text, heading).with_context(|| format!("{page} has no section {heading:?}"))?;
        let section = Section { blocks }.replace("kotoba-sample", trial.installation.namespace);
        Ok(section.replace("sample", trial.installation.cluster))
    }

    pub fn replace(self, example: &str, actual: &str) -> Self {
        let blocks = self.blocks.iter().map(|block| block.replace(example, actual)).collect();
        Section { blocks }
    }

    /// Runs one block in a shell that stops at the first failure, and returns what it has printed.
    pub async fn run(&self, trial: &Trial, position: usize, limit: Duration) -> Result<String> {
        let script = self
            .blocks
            .get(position)
            .context("the section has too few code blocks")?;
        let kubectl = tools::find(&trial.settings, "kubectl").await?;
        let folder = kubectl.parent().context("kubectl is in no folder")?.display();
        let path = format!(
            "{}:{folder}:{}",
            trial.settings.binaries().display(),
            std::env::var("PATH")?
        );
        let shell = Program::new("bash").args(["-euo", "pipefail", "-c", script]);
        let shell = shell.env("PATH", path).env("KUBECONFIG", &trial.platform.kubeconfig);
        let printed = shell.run(limit).await.with_context(|| format!("running\n{script}"))?;
        say(printed.trim_end());
        Ok(printed)
    }
}

fn blocks(page: &str, heading: &str) -> Option<Vec<String>> {
    let (_, rest) = page.split_once(&format!("# {heading}\n"))?;
    let section = rest.split("\n##").next()?;
    let fenced = section.split("```").skip(1).step_by(2);
    fenced
        .map(|block| match block.split_once('\n')? {
            ("console", transcript) => Some(commands(transcript)),
            (_, script) => Some(script.to_owned()),
        })
        .collect()
}

/// Returns the lines of a transcript that a person types: those after a prompt, their continuations, and here-documents.
fn commands(transcript: &str) -> String {
    let (mut script, mut is_in_document) = (String::new(), false);
    for line in transcript.lines() {
        let continues = is_in_document || script.ends_with("\\\n");
        if let Some(typed) = line.strip_prefix("$ ").or(continues.then_some(line)) {
            script.extend([typed, "\n"]);
            is_in_document = typed.ends_with("<<END") || (is_in_document && typed != "END");
        }
    }
    script
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transcript_gives_what_is_typed_and_not_what_is_printed() {
        let page = "# A\n## B\n```console\n$ a \\\n  b\nprinted\n$ c <<END\nd\nEND\nprinted\n```\n```sh\ne\n```\n## C\n```sh\nf\n```";
        assert_eq!(blocks(page, "B").unwrap(), ["a \\\n  b\nc <<END\nd\nEND\n", "e\n"]);
    }
}
