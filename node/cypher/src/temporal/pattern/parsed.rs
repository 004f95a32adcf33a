//! Resolves the fields that the strict reader has found into a date, a time and a zone.
//!
//! Fields that say the same thing must agree.

use std::ops::RangeInclusive;

use kotoba_graph::value::Value;
use kotoba_temporal::calendar::{Civil, YEARS, first_of_month, ordinal_date, week_date, weekday};
use kotoba_temporal::{DAY, SECOND};

use super::calendar::Calendar;
use super::zone::offset_in_simple;
use crate::temporal::{Form, Moment, Zone};

const MAX_OFFSET: i64 = 18 * 3_600;
const PLAIN_FIELDS: [Field; 7] = [
    Field::Year,
    Field::Month,
    Field::Day,
    Field::Weekday,
    Field::Hour,
    Field::Minute,
    Field::Second,
];

#[derive(Clone, Copy)]
pub enum Field {
    /// 0 before the year 1, and 1 from then on.
    Era,
    YearOfEra,
    Year,
    Month,
    Day,
    DayOfYear,
    WeekYear,
    Week,
    /// Monday is 1.
    Weekday,
    /// Sunday is 1.
    LocalWeekday,
    IsoWeekYear,
    IsoWeek,
    /// 0 before noon, and 1 from then on.
    HalfOfDay,
    /// From 0 to 23.
    Hour,
    /// From 1 to 24.
    ClockHour,
    /// From 0 to 11.
    HourOfHalf,
    /// From 1 to 12.
    ClockHourOfHalf,
    Minute,
    Second,
    Nanosecond,
    /// Seconds east of UTC. This is the last field.
    Offset,
}

impl Field {
    /// Returns the field that a letter reads as a number.
    pub fn of(letter: char) -> Option<Self> {
        Some(match letter {
            'y' => Field::YearOfEra,
            'u' => Field::Year,
            'M' | 'L' => Field::Month,
            'd' => Field::Day,
            'D' => Field::DayOfYear,
            'Y' => Field::WeekYear,
            'w' => Field::Week,
            'j' => Field::Weekday,
            'e' | 'c' => Field::LocalWeekday,
            'I' => Field::IsoWeekYear,
            'J' => Field::IsoWeek,
            'H' => Field::Hour,
            'k' => Field::ClockHour,
            'K' => Field::HourOfHalf,
            'h' => Field::ClockHourOfHalf,
            'm' => Field::Minute,
            's' => Field::Second,
            'n' => Field::Nanosecond,
            _ => return None,
        })
    }

    fn range(self) -> RangeInclusive<i64> {
        match self {
            Field::Era | Field::HalfOfDay => 0..=1,
            Field::YearOfEra => 1..=*YEARS.end(),
            Field::Year | Field::WeekYear | Field::IsoWeekYear => YEARS,
            Field::Month => 1..=12,
            Field::Day => 1..=31,
            Field::DayOfYear => 1..=366,
            Field::Week | Field::IsoWeek => 1..=53,
            Field::Weekday | Field::LocalWeekday => 1..=7,
            Field::Hour | Field::ClockHour => 0..=24,
            Field::HourOfHalf => 0..=11,
            Field::ClockHourOfHalf => 0..=12,
            Field::Minute | Field::Second => 0..=59,
            Field::Nanosecond => 0..=SECOND - 1,
            Field::Offset => -MAX_OFFSET..=MAX_OFFSET,
        }
    }
}

/// The values beyond the end of a day, a month or a year that are accepted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Rounding {
    None,
    /// 24:00 is the beginning of the next day, and 31 February is the last day of February.
    Days,
    /// Also, week 53 of a year with 52 weeks is its last week.
    DaysAndWeeks,
}

#[derive(Clone, Default)]
pub struct Fields {
    values: [Option<i64>; Field::Offset as usize + 1],
    has_value_out_of_range: bool,
    pub zone: Option<Zone>,
}

/// What a text says.
pub struct Parsed {
    /// It has a date or a time only if the text determines it. Its zone has the offset that applies to the text.
    moment: Moment,
    /// The first day and the first nanosecond that the text can mean. Missing fields are those of the beginning of 1970, so
    /// 29 February without a year has no first day.
    first_date: Option<i64>,
    first_time: i64,
    /// The text has fields of a time that do not determine one, such as `hh:mm` without `a`.
    has_partial_time: bool,
    fields: Fields,
}

impl Fields {
    /// Returns none if the field already has another value.
    pub fn set(&mut self, field: Field, value: i64) -> Option<()> {
        self.has_value_out_of_range |= !field.range().contains(&value);
        (*self.values[field as usize].get_or_insert(value) == value).then_some(())
    }

    pub(super) fn get(&self, field: Field) -> Option<i64> {
        self.values[field as usize]
    }

    /// Returns none if a field is out of range or contradicts another.
    pub fn resolve(mut self, rounding: Rounding) -> Option<Parsed> {
        let fixed_zone = self.zone.as_ref().filter(|zone| zone.name.is_none());
        if self.has_value_out_of_range || fixed_zone.is_some_and(|zone| i64::from(zone.offset).abs() > MAX_OFFSET) {
            return None;
        }
        self.merge_synonyms()?;
        let first_date = self.first_date(rounding);
        let has_date = self.has_date();
        if has_date && !self.agrees_with(first_date?) {
            return None;
        }
        let clock = [Field::Hour, Field::Minute, Field::Second, Field::Nanosecond].map(|field| self.get(field));
        let has_time = clock[0].is_some() && clock.is_sorted_by_key(Option::is_none);
        let [hour, minute, second, nanosecond] = clock;
        let hour = hour.or(self.get(Field::HourOfHalf)).unwrap_or(0);
        let time = (3_600 * hour + 60 * minute.unwrap_or(0) + second.unwrap_or(0)) * SECOND + nanosecond.unwrap_or(0);
        if time > DAY || (rounding == Rounding::None && time == DAY) {
            return None;
        }
        let halves = [Field::HalfOfDay, Field::HourOfHalf].map(|field| self.get(field));
        let first_date = first_date.map(|date| date + time / DAY);
        let date = first_date.filter(|_| has_date);
        let first_time = time % DAY;
        if has_time && !self.agrees_with_hour(hour % 24) {
            return None;
        }
        let offset = self.get(Field::Offset).map(|offset| offset as i32);
        let local_seconds = date.map(|date| date * (DAY / SECOND) + first_time / SECOND);
        let zone = match self.zone.take() {
            // An offset decides the instant, even if the zone has another one.
            Some(zone) => Some(Zone {
                offset: offset
                    .or_else(|| local_seconds.map(|seconds| zone.offset_of(seconds)))
                    .unwrap_or(zone.offset),
                name: zone.name,
            }),
            None => offset.map(Zone::fixed),
        };
        Some(Parsed {
            moment: Moment {
                date,
                time: has_time.then_some(first_time),
                zone,
            },
            first_date,
            first_time,
            has_partial_time: !has_time && clock.iter().chain(&halves).any(Option::is_some),
            fields: self,
        })
    }

    /// Derives the year, the weekday and the hour from the fields that give them in another way.
    fn merge_synonyms(&mut self) -> Option<()> {
        if let Some(year) = self.get(Field::YearOfEra) {
            let is_bc = match self.get(Field::Era) {
                Some(era) => era == 0,
                None => self.get(Field::Year).is_some_and(|year| year <= 0),
            };
            self.set(Field::Year, if is_bc { 1 - year } else { year })?;
        }
        if let Some(day) = self.get(Field::LocalWeekday) {
            self.set(Field::Weekday, (day + 5) % 7 + 1)?;
        }
        if let Some(hour) = self.get(Field::ClockHour) {
            self.set(Field::Hour, hour % 24)?;
        }
        if let Some(hour) = self.get(Field::ClockHourOfHalf) {
            self.set(Field::HourOfHalf, hour % 12)?;
        }
        if let Some((half, hour)) = self.get(Field::HalfOfDay).zip(self.get(Field::HourOfHalf)) {
            self.set(Field::Hour, 12 * half + hour)?;
        }
        Some(())
    }

    fn has(&self, fields: &[Field]) -> bool {
        fields.iter().all(|field| self.get(*field).is_some())
    }

    fn has_day_of_month(&self) -> bool {
        self.has(&[Field::Year, Field::Month, Field::Day])
    }

    fn has_week_date(&self) -> bool {
        self.has(&[Field::WeekYear, Field::Week, Field::Weekday])
    }

    fn has_date(&self) -> bool {
        self.has_day_of_month()
            || self.has_week_date()
            || self.has(&[Field::Year, Field::DayOfYear])
            || self.has(&[Field::IsoWeekYear, Field::IsoWeek, Field::Weekday])
    }

    /// Returns whether the fields name a year, or a month or a week of a year, and nothing smaller.
    fn is_period_of_days(&self) -> bool {
        const PERIODS: [&[Field]; 6] = [
            &[Field::Year],
            &[Field::Year, Field::Month],
            &[Field::WeekYear],
            &[Field::WeekYear, Field::Week],
            &[Field::IsoWeekYear],
            &[Field::IsoWeekYear, Field::IsoWeek],
        ];
        let from_year_to_time = &self.values[Field::Year as usize..Field::Offset as usize];
        let count = from_year_to_time.iter().flatten().count();
        PERIODS.iter().any(|period| period.len() == count && self.has(period))
    }

    /// Returns the first day that the fields can mean. A day or a week that does not exist becomes the last one that does.
    fn first_date(&mut self, rounding: Rounding) -> Option<i64> {
        let year = self.get(Field::Year).or(self.get(Field::WeekYear)).unwrap_or(1970);
        let mut date_of_week = None;
        if let Some(week) = self.get(Field::Week) {
            let year = self.get(Field::WeekYear).unwrap_or(year);
            let sunday_of = |year, week| Calendar::Gregorian.sunday_of(year, week);
            let sunday = sunday_of(year, week).min(sunday_of(year + 1, 0));
            date_of_week = Some(sunday + self.get(Field::Weekday).unwrap_or(0) % 7);
            if self.has_week_date() && rounding == Rounding::DaysAndWeeks {
                self.values[Field::Week as usize] = Some(Calendar::Gregorian.week_of(sunday).1);
            }
        }
        if !self.has_day_of_month() {
            if let Some(day) = self
                .get(Field::DayOfYear)
                .filter(|_| self.has(&[Field::Year]) || !self.has_week_date())
            {
                return ordinal_date(year, day).ok();
            }
            if let Some(year) = self.get(Field::IsoWeekYear) {
                let week = self.get(Field::IsoWeek).unwrap_or(1);
                return week_date(year, week, self.get(Field::Weekday).unwrap_or(1)).ok();
            }
            if date_of_week.is_some() {
                return date_of_week;
            }
        }
        let month = self.get(Field::Month).unwrap_or(1);
        let day = self.get(Field::Day).unwrap_or(1);
        let length = first_of_month(year, month + 1) - first_of_month(year, month);
        if day > length {
            (rounding != Rounding::None && self.has_day_of_month()).then_some(())?;
            self.values[Field::Day as usize] = Some(length);
        }
        Some(first_of_month(year, month) + day.min(length) - 1)
    }

    fn agrees_with(&self, date: i64) -> bool {
        let civil = Civil::of(date);
        let (week_year, week) = Calendar::Gregorian.week_of(date);
        self.has_only(&[
            (Field::Era, (civil.year > 0).into()),
            (Field::Year, civil.year),
            (Field::Month, civil.month),
            (Field::Day, civil.day),
            (Field::DayOfYear, date - first_of_month(civil.year, 1) + 1),
            (Field::WeekYear, week_year),
            (Field::Week, week),
            (Field::Weekday, weekday(date)),
        ])
    }

    fn agrees_with_hour(&self, hour: i64) -> bool {
        self.has_only(&[(Field::HalfOfDay, hour / 12), (Field::HourOfHalf, hour % 12)])
    }

    /// Returns true if each of these fields is missing or has the given value.
    fn has_only(&self, values: &[(Field, i64)]) -> bool {
        values
            .iter()
            .all(|(field, value)| self.get(*field).is_none_or(|own| own == *value))
    }
}

impl Parsed {
    pub(super) fn of_moment(moment: Moment) -> Self {
        Parsed {
            first_date: Some(moment.date.unwrap_or(0)),
            first_time: moment.time.unwrap_or(0),
            has_partial_time: false,
            fields: Fields::default(),
            moment,
        }
    }

    /// Returns the parts that the text determines. The zone has no offset if that depends on a missing date.
    pub fn moment(&self) -> &Moment {
        &self.moment
    }

    /// Returns the fields as they were read, with those that their synonyms give.
    pub(super) fn fields(&self) -> &Fields {
        &self.fields
    }

    /// Returns the year, month, day, weekday, hour, minute and second, as far as the text determines them.
    pub fn known_fields(&self) -> [Option<i64>; PLAIN_FIELDS.len()] {
        let mut fields = PLAIN_FIELDS.map(|field| self.fields.get(field));
        if let Some(date) = self.moment.date {
            let Civil { year, month, day } = Civil::of(date);
            fields[..4].copy_from_slice(&[year, month, day, weekday(date)].map(Some));
        }
        if let Some(seconds) = self.moment.time.map(|time| time / SECOND) {
            fields[4..].copy_from_slice(&[seconds / 3_600, seconds / 60 % 60, seconds % 60].map(Some));
        }
        fields
    }

    /// Returns the moment that the text names, or the beginning of the year, month, week or day that it names.
    pub(super) fn beginning(&self) -> Option<Moment> {
        let has_whole_date = self.moment.date.is_some() && !self.has_partial_time;
        self.first_moment()
            .filter(|_| has_whole_date || self.fields.is_period_of_days())
    }

    fn first_moment(&self) -> Option<Moment> {
        let local_seconds = self.first_date? * (DAY / SECOND) + self.first_time / SECOND;
        let mut zone = self.moment.zone.clone();
        if let Some(zone) = zone.as_mut().filter(|zone| !zone.has_offset()) {
            zone.offset = zone.offset_of(local_seconds);
        }
        Some(Moment {
            date: self.first_date,
            time: Some(self.first_time),
            zone,
        })
    }

    /// Returns the first instant that the text can mean, in nanoseconds since the epoch. `zone` applies if it names none.
    pub fn first_instant(&self, zone: &Zone) -> Option<i128> {
        let moment = self.first_moment()?;
        let local_seconds = moment.local().div_euclid(SECOND.into()) as i64;
        let offset = moment
            .zone
            .as_ref()
            .map_or_else(|| offset_in_simple(zone, local_seconds), |own| own.offset);
        Some(moment.local() - i128::from(offset) * i128::from(SECOND))
    }

    /// Returns none if the text does not determine a value of this form. A date without a time has the time 00:00.
    pub fn into_value(self, form: Form) -> Option<Value> {
        if self.has_partial_time && form != Form::Date {
            return None;
        }
        let moment = self.moment;
        match (form, &moment.zone) {
            (Form::Time, Some(zone)) if !zone.has_offset() => None,
            (Form::DateTime, Some(zone)) if moment.date.is_some() => {
                let instant = moment.local() - i128::from(zone.offset) * i128::from(SECOND);
                Moment::at(instant, Some(zone)).ok()?.into_value(form).ok()
            }
            _ => moment.into_value(form).ok(),
        }
    }
}
