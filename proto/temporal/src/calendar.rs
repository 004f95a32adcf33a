//! The proleptic Gregorian calendar and ISO weeks, over days since 1970-01-01.

use std::ops::RangeInclusive;

pub const YEARS: RangeInclusive<i64> = -999_999_999..=999_999_999;
/// Of the 400 years after which the calendar repeats, weekdays included.
pub const DAYS_PER_CYCLE: i64 = 146_097;
const DAYS_BEFORE_MONTH: [i64; 13] = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365];

/// A field of a date or a time has a value that it cannot have.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{name} is {value}, but must be from {} to {}", .range.start(), .range.end())]
pub struct OutOfRange {
    pub name: &'static str,
    value: i64,
    range: RangeInclusive<i64>,
}

type Result<T> = std::result::Result<T, OutOfRange>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Civil {
    pub year: i64,
    pub month: i64,
    pub day: i64,
}

impl Civil {
    pub fn of(days: i64) -> Self {
        // The calendar repeats, so the search stays in the first cycle, where nothing can overflow.
        let cycles = days.div_euclid(DAYS_PER_CYCLE);
        let days = days.rem_euclid(DAYS_PER_CYCLE);
        let estimate = 1970 + days * 400 / DAYS_PER_CYCLE;
        let year = (estimate - 1..=estimate + 1).rfind(|year| first_of_month(*year, 1) <= days);
        let year = year.unwrap_or(estimate);
        let month = (1..=12)
            .rfind(|month| first_of_month(year, *month) <= days)
            .unwrap_or(1);
        Civil {
            year: year + cycles * 400,
            month,
            day: days - first_of_month(year, month) + 1,
        }
    }

    pub fn quarter(self) -> i64 {
        (self.month + 2) / 3
    }

    /// Since the year 0.
    pub fn months(self) -> i64 {
        self.year * 12 + self.month - 1
    }
}

/// Month 13 is the January of the next year.
pub fn first_of_month(year: i64, month: i64) -> i64 {
    let leap_years_up_to = |year: i64| year.div_euclid(4) - year.div_euclid(100) + year.div_euclid(400);
    let leap_days = leap_years_up_to(year - i64::from(month <= 2)) - leap_years_up_to(1969);
    (year - 1970) * 365 + leap_days + DAYS_BEFORE_MONTH[month as usize - 1]
}

pub fn first_of_quarter(year: i64, quarter: i64) -> i64 {
    first_of_month(year, quarter * 3 - 2)
}

/// Monday is 1.
pub fn weekday(days: i64) -> i64 {
    (days + 3).rem_euclid(7) + 1
}

/// The Monday of the week that holds January 4.
pub fn first_of_week_year(year: i64) -> i64 {
    let fourth = first_of_month(year, 1) + 3;
    fourth - weekday(fourth) + 1
}

/// The year of the week's Thursday, and the week's number in it.
pub fn week_of(days: i64) -> (i64, i64) {
    let year = Civil::of(days - weekday(days) + 4).year;
    (year, (days - first_of_week_year(year)) / 7 + 1)
}

/// The same day of another month, or that month's last.
pub fn add_months(days: i64, months: i64) -> Option<i64> {
    let civil = Civil::of(days);
    let months = civil.months().checked_add(months)?;
    let (year, month) = (months.div_euclid(12), months.rem_euclid(12) + 1);
    let day = || (first_of_month(year, month) + civil.day).min(first_of_month(year, month + 1)) - 1;
    YEARS.contains(&year).then(day)
}

pub fn within(name: &'static str, value: i64, range: RangeInclusive<i64>) -> Result<i64> {
    if range.contains(&value) {
        Ok(value)
    } else {
        Err(OutOfRange { name, value, range })
    }
}

/// The day with this number, from 1, of the days from `first` to before `end`.
fn nth(name: &'static str, number: i64, first: i64, end: i64) -> Result<i64> {
    Ok(first + within(name, number, 1..=end - first)? - 1)
}

pub fn calendar_date(year: i64, month: i64, day: i64) -> Result<i64> {
    let (year, month) = (within("year", year, YEARS)?, within("month", month, 1..=12)?);
    nth("day", day, first_of_month(year, month), first_of_month(year, month + 1))
}

pub fn week_date(year: i64, week: i64, day: i64) -> Result<i64> {
    let first = first_of_week_year(within("year", year, YEARS)?);
    let monday = first + 7 * (within("week", week, 1..=(first_of_week_year(year + 1) - first) / 7)? - 1);
    nth("dayOfWeek", day, monday, monday + 7)
}

pub fn quarter_date(year: i64, quarter: i64, day: i64) -> Result<i64> {
    let (year, quarter) = (within("year", year, YEARS)?, within("quarter", quarter, 1..=4)?);
    nth(
        "dayOfQuarter",
        day,
        first_of_quarter(year, quarter),
        first_of_quarter(year, quarter + 1),
    )
}

pub fn ordinal_date(year: i64, day: i64) -> Result<i64> {
    let year = within("year", year, YEARS)?;
    nth("ordinalDay", day, first_of_month(year, 1), first_of_month(year, 13))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_and_weeks_are_those_of_the_library_wherever_it_reaches() {
        let mut date = jiff::civil::date(-801, 1, 1);
        let mut days = first_of_month(-801, 1);
        while date.year() < 2500 {
            let (year, month, day) = (date.year().into(), date.month().into(), date.day().into());
            assert_eq!(Civil::of(days), Civil { year, month, day });
            let week = date.iso_week_date();
            assert_eq!(week_of(days), (week.year().into(), week.week().into()));
            (date, days) = (date + jiff::Span::new().days(11), days + 11);
        }
        assert_eq!(calendar_date(1970, 1, 1), Ok(0));
    }

    #[test]
    fn the_ends_of_the_calendar_are_reached_and_not_passed() {
        for (year, month, day) in [(*YEARS.start(), 1, 1), (*YEARS.end(), 12, 31)] {
            let days = calendar_date(year, month, day).unwrap();
            assert_eq!(Civil::of(days), Civil { year, month, day });
            assert_eq!(add_months(days, year.signum()), None);
        }
        assert!(calendar_date(2023, 2, 29).is_err() && week_date(2021, 53, 1).is_err());
    }
}
