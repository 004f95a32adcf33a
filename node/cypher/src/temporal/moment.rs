//! One form for all five kinds of dates and times, in which they are calculated with.

use kotoba_graph::value::{Date, DateTime, LocalDateTime, LocalTime, Time, Value};

use super::calendar::{YEARS, first_of_month};
use super::zone::Zone;
use super::{DAY, Form, SECOND, SECONDS_PER_DAY, out_of_range, unsupported};
use crate::error::Result;

/// As a wall clock shows it.
#[derive(Clone, Debug, Default)]
pub struct Moment {
    /// Days since the epoch.
    pub date: Option<i64>,
    /// Nanoseconds since midnight.
    pub time: Option<i64>,
    pub zone: Option<Zone>,
}

impl Moment {
    /// None of a value that is no date and no time.
    pub fn of(value: &Value) -> Option<(Form, Moment)> {
        let moment = |date, time, zone| Moment { date, time, zone };
        let local = |seconds: i64, nanoseconds: u32, zone| {
            let time = seconds.rem_euclid(SECONDS_PER_DAY) * SECOND + i64::from(nanoseconds);
            moment(Some(seconds.div_euclid(SECONDS_PER_DAY)), Some(time), zone)
        };
        Some(match value {
            Value::Date(date) => (Form::Date, moment(Some(date.days), None, None)),
            Value::LocalTime(time) => (Form::LocalTime, moment(None, Some(time.nanoseconds as i64), None)),
            Value::Time(time) => {
                let zone = Zone::fixed(time.offset_seconds);
                (Form::Time, moment(None, Some(time.nanoseconds as i64), Some(zone)))
            }
            Value::LocalDateTime(time) => (Form::LocalDateTime, local(time.seconds, time.nanoseconds, None)),
            Value::DateTime(time) => {
                let (offset, name) = (time.offset_seconds, time.zone.clone());
                let seconds = time.seconds + i64::from(offset);
                (
                    Form::DateTime,
                    local(seconds, time.nanoseconds, Some(Zone { offset, name })),
                )
            }
            _ => return None,
        })
    }

    /// An instant, in nanoseconds since the epoch, as the clocks of a zone show it.
    pub fn at(instant: i128, zone: Option<&Zone>) -> Result<Self> {
        let seconds = i64::try_from(instant.div_euclid(SECOND.into())).map_err(|_| out_of_range())?;
        let zone = zone.map(|zone| zone.at_instant(seconds));
        let local = instant + zone.as_ref().map_or(0, |zone| i128::from(zone.offset)) * i128::from(SECOND);
        Ok(Moment {
            date: Some(local.div_euclid(DAY.into()) as i64),
            time: Some(local.rem_euclid(DAY.into()) as i64),
            zone,
        })
    }

    /// Nanoseconds since the epoch on the wall clock; what is missing counts as zero.
    pub fn local(&self) -> i128 {
        i128::from(self.date.unwrap_or(0)) * i128::from(DAY) + i128::from(self.time.unwrap_or(0))
    }

    /// Nanoseconds since the epoch; without a zone as if it were UTC.
    pub fn instant(&self) -> i128 {
        let seconds = self.local().div_euclid(SECOND.into()) as i64;
        let offset = self.zone.as_ref().map_or(0, |zone| zone.offset_of(seconds));
        self.local() - i128::from(offset) * i128::from(SECOND)
    }

    /// Leaves out what the form lacks. A missing time is midnight where there is a date, and a missing zone is UTC.
    pub fn into_value(self, form: Form) -> Result<Value> {
        let date = || {
            let days = self
                .date
                .ok_or_else(|| unsupported("a date is needed, and the value has none"))?;
            let all = first_of_month(*YEARS.start(), 1)..first_of_month(*YEARS.end(), 13);
            all.contains(&days).then_some(days).ok_or_else(out_of_range)
        };
        let time = || {
            self.time
                .map(i64::cast_unsigned)
                .ok_or_else(|| unsupported("a time is needed, and the value has none"))
        };
        let split = |nanoseconds: i128| {
            let second = i128::from(SECOND);
            (
                nanoseconds.div_euclid(second) as i64,
                nanoseconds.rem_euclid(second) as u32,
            )
        };
        let zone = self.zone.clone().unwrap_or(Zone::UTC);
        Ok(match form {
            Form::Date => Value::Date(Date { days: date()? }),
            Form::LocalTime => Value::LocalTime(LocalTime { nanoseconds: time()? }),
            Form::Time => Value::Time(Time {
                nanoseconds: time()?,
                offset_seconds: zone.offset,
            }),
            Form::LocalDateTime => {
                let (seconds, nanoseconds) = date().map(|_| split(self.local()))?;
                Value::LocalDateTime(LocalDateTime { seconds, nanoseconds })
            }
            Form::DateTime => {
                let (seconds, nanoseconds) = date().map(|_| split(self.instant()))?;
                let Zone { offset, name } = zone.at_instant(seconds);
                Value::DateTime(DateTime {
                    seconds,
                    nanoseconds,
                    offset_seconds: offset,
                    zone: name,
                })
            }
        })
    }
}
