//! Points in time as people write and read them. They count milliseconds since 1970.

use crate::clock;
use std::time::{Duration, UNIX_EPOCH};

/// Reads a date such as `2027-01-05T18:00` or `2027-01-05 18:00:30+01:00`, or a number of milliseconds. Without a zone a date is in
/// UTC, so that a script means the same on every machine.
pub(crate) fn parse(text: &str) -> Result<i64, String> {
    if let Ok(ms) = text.parse() {
        return Ok(ms);
    }
    date(text).ok_or_else(|| {
        "write a time like 2027-01-05T18:00 (UTC) or 2027-01-05T18:00+01:00, or milliseconds since 1970".to_owned()
    })
}

/// As [`parse`], but no number.
pub(crate) fn date(text: &str) -> Option<i64> {
    let (day, rest) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let (clock, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    let seconds = if clock.len() == "18:00".len() { ":00" } else { "" };
    let time = humantime::parse_rfc3339_weak(&format!("{day}T{clock}{seconds}")).ok()?;
    Some(clock::ms(time) - ahead_ms(zone)?)
}

/// How far a zone such as `+01:00` or `-0330` is ahead of UTC.
fn ahead_ms(zone: &str) -> Option<i64> {
    let (sign, digits) = match zone.as_bytes() {
        [] | [b'Z'] => return Some(0),
        [b'+', digits @ ..] => (1, digits),
        [b'-', digits @ ..] => (-1, digits),
        _ => return None,
    };
    let (&[a, b, b':', c, d] | &[a, b, c, d]) = digits else { return None };
    let number = |tens: u8, ones: u8| Some(char::from(tens).to_digit(10)? * 10 + char::from(ones).to_digit(10)?);
    let (hours, minutes) = (number(a, b)?, number(c, d)?);
    (hours < 24 && minutes < 60).then(|| sign * i64::from(hours * 60 + minutes) * 60_000)
}

/// A date in UTC, to the second. The number itself if it is outside of the years that can be written.
pub(crate) fn show(ms: i64) -> String {
    /// The last millisecond of the year 9999.
    const LAST: u64 = 253_402_300_799_999;
    match u64::try_from(ms) {
        Ok(ms @ ..=LAST) => humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_millis(ms)).to_string(),
        _ => ms.to_string(),
    }
}

/// A length of time, in the unit that says enough: `0.4 s`, `45 s`, `6 min`, `3 h`.
pub(crate) fn span(ms: u64) -> String {
    match ms / 1000 {
        0..10 => format!("{}.{} s", ms / 1000, ms % 1000 / 100),
        seconds @ 10..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds => format!("{} h", seconds / 3600),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_without_a_zone_is_in_utc() {
        for text in [
            "2027-01-05T18:00",
            "2027-01-05 18:00:00",
            "2027-01-05T18:00Z",
            "2027-01-05T18:00:00.000Z",
            "2027-01-05T18:00:00+00:00",
            "2027-01-05T19:00+01:00",
            "2027-01-05T14:30-0330",
            "1799172000000",
        ] {
            assert_eq!(parse(text).map(show).as_deref(), Ok("2027-01-05T18:00:00Z"), "{text}");
        }
        assert_eq!(parse("1970-01-02"), Ok(86_400_000));
    }

    #[test]
    fn what_is_no_time_is_refused() {
        for text in ["", "18:00", "2027-02-30T18:00", "2027-01-05T25:00", "2027-01-05T18:00+1", "2027-01-05T18:00Zé"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
