//! Brings Kubernetes up, has the chosen steps run, tears down, and ends with the times, all failures and `N passed, M failed`.

use std::process::ExitCode;

use anyhow::{Context, Result};

use crate::args::RunArgs;
use crate::kubernetes::{client, namespaces, pods};
use crate::platform::{Platform, Start};
use crate::say::{duration_text, elapsed, headline, say};
use crate::schedule::{self, Outcome};
use crate::settings::{Settings, TESTED};
use crate::steps::{self, Step};
use crate::trial::Trial;

/// What callers take for "skipped".
const SKIPPED: u8 = 77;

pub async fn run(settings: Settings, options: RunArgs) -> Result<ExitCode> {
    let chosen = steps::chosen(&options)?;
    clear(&settings)?;
    let platform = match Platform::start(&settings).await {
        Ok(Start::Up(platform)) => platform,
        Ok(Start::Unavailable(reason)) => return Ok(skipped(&reason)),
        Err(error) => {
            headline(format!("FAILED to bring up Kubernetes: {error:#}"));
            println!("0 passed, 1 failed");
            return Ok(ExitCode::FAILURE);
        }
    };
    let kube = client::connect(&platform.kubeconfig).await?;
    let mut trial = Trial::new(settings, TESTED, platform, kube);
    let outcomes = schedule::run(&mut trial, &chosen, options.keep).await?;
    if !options.keep
        && let Err(error) = tear_down(&mut trial).await
    {
        headline(format!("tearing down failed: {error:#}"));
    }
    if options.keep {
        say(format!(
            "kept: export KUBECONFIG={}",
            trial.platform.kubeconfig.display()
        ));
    }
    Ok(summary(&chosen, &outcomes))
}

/// Artifacts of an earlier run would be taken for this one's.
fn clear(settings: &Settings) -> Result<()> {
    let folder = &settings.artifacts;
    if folder.is_dir() {
        std::fs::remove_dir_all(folder).with_context(|| format!("clearing {}", folder.display()))?;
    }
    Ok(())
}

/// In CI, this panics instead, because a run there must include Kubernetes.
fn skipped(reason: &str) -> ExitCode {
    println!();
    kotoba_testing::missing(&format!("the tests on Kubernetes did not run: {reason}"));
    ExitCode::from(SKIPPED)
}

/// Removes the Kubernetes, or from one that was there before only what the run made.
async fn tear_down(trial: &mut Trial) -> Result<()> {
    headline("tearing down");
    trial.close_reach();
    if trial.platform.was_up {
        steps::removal::remove_installation(trial).await?;
        pods::delete_volume_claims(&trial.kube, trial.installation.namespace).await?;
        for namespace in trial.installation.namespaces() {
            namespaces::remove(&trial.kube, namespace).await?;
        }
    }
    trial.platform.stop(&trial.settings).await
}

fn summary(chosen: &[&Step], outcomes: &[Outcome]) -> ExitCode {
    println!();
    for step in chosen {
        let Some(outcome) = outcomes.iter().find(|outcome| outcome.name == step.name) else {
            println!("  not run {}", step.name);
            continue;
        };
        let result = if outcome.failure.is_none() { "ok    " } else { "FAILED" };
        println!("  {result} {:22} {:>9}", step.name, duration_text(outcome.took));
    }
    for Outcome { name, figures, .. } in outcomes {
        figures.iter().for_each(|figure| println!("  {name}: {figure}"));
    }
    println!("  all together {}", duration_text(elapsed()));
    let mut failed = 0;
    for Outcome { name, failure, .. } in outcomes {
        let Some(lines) = failure else { continue };
        failed += 1;
        println!("  FAILED {name}");
        lines.iter().for_each(|line| println!("    {line}"));
    }
    println!("{} passed, {failed} failed", outcomes.len() - failed);
    // An interruption between two steps fails neither of them.
    if failed == 0 && outcomes.len() == chosen.len() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}
