//! Stores the results and writes RESULTS.md from them. Each part has its own file in `results/`, next to the page, so
//! that one part can be measured again while the others keep their figures.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use crate::part::Part;
use crate::report::Report;
use crate::{page, workload};

const PAGE: &str = "RESULTS.md";
const STORED: &str = "results";

/// Stores the report of a part and draws its plots, and then writes the page again.
pub fn write(folder: &Path, plots: &Path, part: Part, report: &Report) -> Result<()> {
    std::fs::create_dir_all(folder.join(STORED)).context("making the folder of the results")?;
    let text = serde_json::to_string_pretty(report).context("writing a report as JSON")?;
    std::fs::write(file(folder, part), text + "\n").context("storing a report")?;
    report.plots.iter().try_for_each(|plot| plot.write(plots))?;
    write_page(folder, plots)
}

/// Writes the page, and the plot that only its headlines show, from the stored reports.
pub fn write_page(folder: &Path, plots: &Path) -> Result<()> {
    let reports = Reports::read(folder)?;
    ensure!(
        !reports.0.is_empty(),
        "no results are stored in {}",
        folder.join(STORED).display()
    );
    std::fs::create_dir_all(plots).context("making the folder of the plots")?;
    if let Some(report) = reports.get(Part::Workload) {
        workload::stored::bars(report).write(plots)?;
    }
    let text = page::text(&reports, &relative_path(folder, plots)?);
    std::fs::write(folder.join(PAGE), text).context("writing RESULTS.md")
}

/// Holds the reports of the parts that have been measured, in the order of the page.
pub struct Reports(pub Vec<(Part, Report)>);

impl Reports {
    /// Reads the reports that are stored for the page in `folder`.
    pub fn read(folder: &Path) -> Result<Self> {
        let mut reports = Vec::new();
        for part in Part::DEFAULT.into_iter().chain(Part::CHECKS) {
            let path = file(folder, part);
            match std::fs::read(&path) {
                Ok(text) => {
                    let report = serde_json::from_slice::<Report>(&text);
                    let report = report.with_context(|| format!("{} is not a report", path.display()))?;
                    reports.push((part, report));
                }
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                Err(error) => return Err(error).with_context(|| format!("reading {}", path.display())),
            }
        }
        Ok(Reports(reports))
    }

    pub fn get(&self, part: Part) -> Option<&Report> {
        self.0
            .iter()
            .find(|(stored, _)| *stored == part)
            .map(|(_, report)| report)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Report> {
        self.0.iter().map(|(_, report)| report)
    }
}

fn file(folder: &Path, part: Part) -> PathBuf {
    folder.join(STORED).join(format!("{part}.json"))
}

/// Returns the path that leads from one existing folder to another, for use in a link.
fn relative_path(from: &Path, to: &Path) -> Result<String> {
    let from = from
        .canonicalize()
        .with_context(|| format!("resolving {}", from.display()))?;
    let to = to
        .canonicalize()
        .with_context(|| format!("resolving {}", to.display()))?;
    if from == to {
        return Ok(".".to_owned());
    }
    let shared = from.iter().zip(to.iter()).take_while(|(a, b)| a == b).count();
    let mut path: PathBuf = from.iter().skip(shared).map(|_| "..").collect();
    path.extend(to.iter().skip(shared));
    Ok(path.display().to_string())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::goals::Bound;

    const REGENERATE: &str = "run `scripts/bench.sh --page-only`";

    fn bench() -> &'static Path {
        Path::new(env!("CARGO_MANIFEST_DIR"))
    }

    fn report(title: &str, measured: Option<f64>) -> Report {
        Report::new(title, "Members are killed.").goal("gap", Bound::AtMost(1.5), measured)
    }

    #[test]
    fn the_committed_page_is_generated_from_the_committed_results() {
        let committed = std::fs::read_to_string(bench().join(PAGE)).unwrap();
        let plots = relative_path(bench(), &bench().join("../docs/figures")).unwrap();
        assert_eq!(plots, "../docs/figures");
        let generated = page::text(&Reports::read(bench()).unwrap(), &plots);
        assert!(committed == generated, "bench/RESULTS.md is out of date: {REGENERATE}");
    }

    #[test]
    fn the_committed_results_are_those_of_the_default_parts() {
        let stored = std::fs::read_dir(bench().join(STORED)).unwrap();
        let stored = BTreeSet::from_iter(stored.map(|entry| entry.unwrap().path()));
        assert_eq!(stored, Part::DEFAULT.map(|part| file(bench(), part)).into());
    }

    #[test]
    fn the_checks_of_the_soak_get_a_page_in_their_own_folder() {
        let folder = tempfile::tempdir().unwrap();
        write(
            folder.path(),
            folder.path(),
            Part::Bulk,
            &report("A large graph", Some(1.0)),
        )
        .unwrap();
        let written = std::fs::read_to_string(folder.path().join(PAGE)).unwrap();
        assert!(written.contains("\n## A large graph\n"));
    }

    #[test]
    fn every_plot_on_the_committed_page_exists() {
        let committed = std::fs::read_to_string(bench().join(PAGE)).unwrap();
        for image in committed.lines().filter(|line| line.starts_with("![")) {
            let (_, path) = image.trim_end_matches(')').split_once("](").unwrap();
            assert!(bench().join(path).is_file(), "{path} is missing: {REGENERATE}");
        }
    }

    #[test]
    fn measuring_a_part_again_keeps_the_other_parts() {
        let folder = tempfile::tempdir().unwrap();
        let write = |part, report: Report| write(folder.path(), folder.path(), part, &report).unwrap();
        write(Part::Failover, report("Failover", Some(1.0)));
        write(Part::Creates, report("Operations", Some(2.0)));
        write(Part::Failover, report("Failover", Some(f64::NAN)));
        let written = std::fs::read_to_string(folder.path().join(PAGE)).unwrap();
        let expected = Reports(vec![
            (Part::Creates, report("Operations", Some(2.0))),
            (Part::Failover, report("Failover", None)),
        ]);
        assert_eq!(written, page::text(&expected, "."));
    }

    #[test]
    fn no_page_is_written_without_stored_results() {
        let folder = tempfile::tempdir().unwrap();
        assert!(write_page(folder.path(), folder.path()).is_err());
        assert!(!folder.path().join(PAGE).exists());
    }
}
