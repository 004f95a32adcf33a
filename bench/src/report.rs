//! What a part of the measurement has to say: tables, what of them has a goal, and what of them is drawn.

use serde::{Deserialize, Serialize};

use crate::goals::{Bound, Goal};
use crate::machine::Conditions;
use crate::plot::Plot;
use crate::table::Table;

#[derive(Serialize, Deserialize)]
pub struct Report {
    /// Of its section.
    pub title: String,
    /// A report that an older generator left in `target/` lacks this field, and must not stop a new run.
    #[serde(default)]
    pub conditions: Conditions,
    /// In Markdown.
    pub text: String,
    pub goals: Vec<Goal>,
    /// The run fails for these, once its figures are written.
    #[serde(skip)]
    pub missed_requirements: Vec<String>,
    /// Drawn once.
    #[serde(skip)]
    pub plots: Vec<Plot>,
    /// All samples.
    pub samples: Vec<serde_json::Value>,
}

impl Report {
    /// Begins a section with what has to be known of all its figures.
    pub fn new(title: &str, about: &str) -> Self {
        Report {
            title: title.to_owned(),
            conditions: Conditions::default(),
            text: format!("{about}\n"),
            goals: Vec::new(),
            missed_requirements: Vec::new(),
            plots: Vec::new(),
            samples: Vec::new(),
        }
    }

    pub fn table(mut self, table: &Table) -> Self {
        self.text.push('\n');
        self.text.push_str(&table.text());
        self.samples_of(table)
    }

    /// Stores the samples of a table without showing it on the page.
    pub fn samples_of(mut self, table: &Table) -> Self {
        self.samples.extend(table.json());
        self
    }

    /// Begins a subsection.
    pub fn heading(mut self, heading: &str, about: &str) -> Self {
        self.text.push_str(&format!("\n### {heading}\n\n{about}\n"));
        self
    }

    pub fn goal(mut self, what: &str, bound: Bound, measured: Option<f64>) -> Self {
        self.goals.push(Goal {
            what: what.to_owned(),
            bound,
            measured,
            rounds: Vec::new(),
        });
        self
    }

    /// A goal that holds on a machine of any speed.
    pub fn require(mut self, what: &str, bound: Bound, measured: Option<f64>) -> Self {
        if !measured.is_some_and(|value| bound.holds(value)) {
            self.missed_requirements.push(what.to_owned());
        }
        self.goal(what, bound, measured)
    }

    /// Adds a plot, and shows it at the current end of the text.
    pub fn plot(mut self, plot: Plot) -> Self {
        if plot.has_points() {
            self.text.push_str(&format!("\n{}\n", plot.image()));
        }
        self.plots.push(plot);
        self
    }
}
