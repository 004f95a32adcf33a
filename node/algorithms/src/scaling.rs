//! Brings the values of a column to a common scale.

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scaler {
    /// The least value becomes 0, and the greatest 1.
    MinMax,
    /// Divides by the greatest magnitude.
    Max,
    /// Subtracts the average, and divides by the range.
    Mean,
    /// Subtracts the average.
    Center,
    /// Subtracts the average, and divides by the standard deviation.
    StandardScore,
    /// Takes the natural logarithm of the value plus an offset.
    Log(f64),
    L1Norm,
    L2Norm,
}

/// A divisor of less than this is taken for zero, and makes all values zero.
const LEAST_DIVISOR: f64 = 1e-15;

impl Scaler {
    /// A value that is NaN counts as missing, and stays NaN.
    pub fn scale(self, column: &mut [f64]) {
        let values = || column.iter().copied().filter(|value| !value.is_nan());
        let count = values().count() as f64;
        let average = values().sum::<f64>() / count;
        let least = values().fold(f64::INFINITY, f64::min);
        let greatest = values().fold(f64::NEG_INFINITY, f64::max);
        let squares_around = |centre: f64| values().map(|value| (value - centre).powi(2)).sum::<f64>();
        let (origin, divisor) = match self {
            Scaler::MinMax => (least, greatest - least),
            Scaler::Max => (0.0, greatest.abs().max(least.abs())),
            Scaler::Mean => (average, greatest - least),
            Scaler::Center => (average, 1.0),
            Scaler::StandardScore => (average, (squares_around(average) / count).sqrt()),
            Scaler::L1Norm => (0.0, values().map(f64::abs).sum()),
            Scaler::L2Norm => (0.0, squares_around(0.0).sqrt()),
            Scaler::Log(offset) => return column.iter_mut().for_each(|value| *value = (*value + offset).ln()),
        };
        for value in column.iter_mut().filter(|value| !value.is_nan()) {
            *value = if divisor < LEAST_DIVISOR {
                0.0
            } else {
                (*value - origin) / divisor
            };
        }
    }
}
