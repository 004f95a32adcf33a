//! The summaries of scores, similarities, degrees and sizes of communities. Their percentiles are exact.

use crate::fields::Fields;

/// Each percentile has its name, and its rank in thousandths.
const PERCENTILES: [(&str, usize); 10] = [
    ("p1", 10),
    ("p5", 50),
    ("p10", 100),
    ("p25", 250),
    ("p50", 500),
    ("p75", 750),
    ("p90", 900),
    ("p95", 950),
    ("p99", 990),
    ("p999", 999),
];
const MEDIAN: usize = 4;

pub fn of_scores(values: Vec<f64>) -> Fields {
    let mean = mean(&values);
    Fields::from_iter(ranked(values, &PERCENTILES[MEDIAN..])).with("mean", mean)
}

pub fn of_similarities(values: Vec<f64>) -> Fields {
    let mean = mean(&values);
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    let deviation = (squares / values.len().max(1) as f64).sqrt();
    let mut percentiles = PERCENTILES;
    percentiles[PERCENTILES.len() - 1] = ("p100", 1_000);
    Fields::from_iter(ranked(values, &percentiles))
        .with("mean", mean)
        .with("stdDev", deviation)
}

pub fn of_degrees(degrees: Vec<f64>) -> Fields {
    of_counts(degrees, &PERCENTILES[MEDIAN..])
}

pub fn of_sizes(sizes: Vec<f64>) -> Fields {
    of_counts(sizes, &PERCENTILES)
}

fn of_counts(counts: Vec<f64>, percentiles: &[(&'static str, usize)]) -> Fields {
    let mean = mean(&counts);
    let ranked = ranked(counts, percentiles).into_iter();
    Fields::from_iter(ranked.map(|(name, count)| (name, count as i64))).with("mean", mean)
}

pub fn mean(values: &[f64]) -> f64 {
    values.iter().fold(0.0, |sum, value| sum + value) / values.len().max(1) as f64
}

/// Returns the least value, some ascending percentiles and the greatest value. All are 0 if there are no values.
fn ranked(mut values: Vec<f64>, percentiles: &[(&'static str, usize)]) -> Vec<(&'static str, f64)> {
    let count = values.len();
    let mut ranked = Vec::new();
    let mut start = 0;
    for &(name, thousandths) in [("min", 0)].iter().chain(percentiles).chain(&[("max", 1_000)]) {
        let position = (count * thousandths).div_ceil(1_000).saturating_sub(1);
        if position < count {
            values[start..].select_nth_unstable_by(position - start, f64::total_cmp);
        }
        start = position;
        ranked.push((name, values.get(position).copied().unwrap_or_default()));
    }
    ranked
}
