//! The calendars of Java's patterns. A week begins on Sunday, and the first week of a year is that of 1 January.

use kotoba_temporal::calendar::{Civil, first_of_month, weekday};

/// The Gregorian calendar began on this day, 15 October 1582.
const REFORM: i64 = -141_427;
const YEAR_OF_REFORM: i64 = 1582;
/// This day is 1 March of the year 0 in the Julian calendar.
const JULIAN_ORIGIN: i64 = -719_470;
const DAYS_OF_FOUR_YEARS: i64 = 1_461;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Calendar {
    /// The Gregorian calendar for all years, as in ISO 8601.
    Gregorian,
    /// The Julian calendar before the reform of 1582, as in `SimpleDateFormat`.
    Historical,
}

impl Calendar {
    pub fn civil(self, date: i64) -> Civil {
        if self == Calendar::Gregorian || date >= REFORM {
            return Civil::of(date);
        }
        // Years are counted from March here, so that a leap day is the last day of its year.
        let days = date - JULIAN_ORIGIN;
        let year = (4 * days + 3).div_euclid(DAYS_OF_FOUR_YEARS);
        let day_of_year = days - (DAYS_OF_FOUR_YEARS * year).div_euclid(4);
        let month = (5 * day_of_year + 2) / 153;
        Civil {
            year: year + i64::from(month >= 10),
            month: (month + 2) % 12 + 1,
            day: day_of_year - days_from_march(month) + 1,
        }
    }

    /// Returns the days since the epoch. A month or a day beyond its range carries over.
    pub fn date(self, year: i64, month: i64, day: i64) -> i64 {
        let months = 12 * year + month - 1;
        let gregorian = first_of_month(months.div_euclid(12), months.rem_euclid(12) + 1) + day - 1;
        if self == Calendar::Gregorian || (year >= YEAR_OF_REFORM && gregorian >= REFORM) {
            return gregorian;
        }
        let march = JULIAN_ORIGIN + (DAYS_OF_FOUR_YEARS * (months - 2).div_euclid(12)).div_euclid(4);
        march + days_from_march((months - 2).rem_euclid(12)) + day - 1
    }

    /// Returns the year and the number of a day's week.
    pub fn week_of(self, date: i64) -> (i64, i64) {
        let year = self.civil(first_of_week(date) + 6).year;
        (year, (first_of_week(date) - self.sunday_of(year, 1)) / 7 + 1)
    }

    /// Returns the first day of a week of a year.
    pub fn sunday_of(self, year: i64, week: i64) -> i64 {
        first_of_week(self.date(year, 1, 1)) + 7 * (week - 1)
    }
}

/// Returns the Sunday with which the week of a day begins.
pub fn first_of_week(date: i64) -> i64 {
    date - weekday(date) % 7
}

/// Returns the days of so many months after 1 March.
fn days_from_march(months: i64) -> i64 {
    (153 * months + 2) / 5
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_day_before_the_reform_is_4_october() {
        assert_eq!(Calendar::Historical.date(1582, 10, 15), REFORM);
        assert_eq!(Calendar::Historical.date(1582, 10, 4), REFORM - 1);
    }

    #[test]
    fn a_historical_date_returns_from_its_fields() {
        for date in (-723_000..-716_000).chain(REFORM - 2_000..REFORM + 2_000) {
            let Civil { year, month, day } = Calendar::Historical.civil(date);
            assert_eq!(Calendar::Historical.date(year, month, day), date);
        }
    }
}
