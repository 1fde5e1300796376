//! Values as people write them: `64KiB`, `30s`, `on`. An error is half a sentence that says what the value must be.

use plimsoll_core::settings::Unit;
use std::ops::RangeInclusive;
use std::time::Duration;

/// Bytes: `4096`, `64KiB`, `1 MB`. One without a unit counts bytes; `K`, `KB` are 1000, `KiB` is 1024.
pub(crate) fn bytes(text: &str) -> Result<u64, String> {
    parse_size::parse_size(text).map_err(|_| "must be a size like 4096, 64KiB or 1MiB".to_owned())
}

/// As [`bytes`], for settings that must fit 32 bits.
pub(crate) fn bytes_u32(text: &str) -> Result<u32, String> {
    u32::try_from(bytes(text)?).map_err(|_| "must be less than 4GiB".to_owned())
}

/// A time span: `500ms`, `30s`, `5m`.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(text).map_err(|_| "must be a time like 500ms, 30s or 5m".to_owned())
}

/// How often something is repeated: a time span, or a number of seconds. At least 100 ms, so that a broker is not loaded by questions.
pub(crate) fn interval(text: &str) -> Result<Duration, String> {
    let time = seconds(text)?;
    if time < Duration::from_millis(100) { Err("must be at least 100ms".to_owned()) } else { Ok(time) }
}

/// A time span, or a number of seconds, like `2` or `0.5`.
pub(crate) fn seconds(text: &str) -> Result<Duration, String> {
    match text.parse().map(Duration::try_from_secs_f64) {
        Ok(Ok(time)) => Ok(time),
        _ => duration(text),
    }
}

/// A header of a message: `name=value`.
pub(crate) fn header(text: &str) -> Result<(Vec<u8>, Vec<u8>), String> {
    let (name, value) = text.split_once('=').ok_or("a header is written name=value")?;
    Ok((name.as_bytes().to_vec(), value.as_bytes().to_vec()))
}

/// The number of a setting. [`Unit::show`] writes it.
pub(crate) fn number(unit: Unit, range: &RangeInclusive<u64>, text: &str) -> Result<u64, String> {
    let value = match unit {
        Unit::Count => text.parse().map_err(|_| "must be a whole number".to_owned())?,
        Unit::Bytes => bytes(text)?,
        Unit::Milliseconds => in_units_of(1_000_000, text)?,
        Unit::Nanoseconds => in_units_of(1, text)?,
        Unit::Words(words) => {
            let at = words.iter().position(|word| *word == text || mean_the_same(word, text));
            at.ok_or_else(|| format!("must be {}", words.join(" or ")))? as u64
        }
        Unit::Or(word, _) if text == word => 0,
        Unit::Or(_, unit) | Unit::Optional(_, unit) => return number(*unit, range, text),
    };
    unit.check(range, value).map(|()| value)
}

fn in_units_of(nanoseconds: u128, text: &str) -> Result<u64, String> {
    let time = duration(text)?.as_nanos();
    if !time.is_multiple_of(nanoseconds) {
        return Err("must be a whole number of milliseconds".to_owned());
    }
    Ok(u64::try_from(time / nanoseconds).unwrap_or(u64::MAX))
}

/// A file of settings has `true` and `false` for all of these.
fn mean_the_same(word: &str, other: &str) -> bool {
    [["off", "no", "false"], ["on", "yes", "true"]].iter().any(|words| words.contains(&word) && words.contains(&other))
}

/// What stands for a value in `--help`: `BYTES|off`.
pub(crate) fn placeholder(unit: Unit) -> String {
    match unit {
        Unit::Count => "N".into(),
        Unit::Bytes => "BYTES".into(),
        Unit::Milliseconds | Unit::Nanoseconds => "TIME".into(),
        Unit::Words(words) => words.join("|"),
        Unit::Or(word, unit) | Unit::Optional(word, unit) => format!("{}|{word}", placeholder(*unit)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_times_are_exact() {
        for (text, value) in [("0", 0), ("4096", 4096), ("64KiB", 65_536), ("64 MiB", 67_108_864), ("1k", 1000)] {
            assert_eq!(bytes(text), Ok(value), "{text}");
        }
        assert!(bytes("many").unwrap_err().contains("64KiB"));
        assert!(bytes_u32("4GiB").is_err());
        assert_eq!(duration("500ms"), Ok(Duration::from_millis(500)));
        assert!(duration("5").unwrap_err().contains("30s"));
        assert_eq!((seconds("0.5"), seconds("2m")), (Ok(Duration::from_millis(500)), Ok(Duration::from_secs(120))));
        assert!(seconds("-1").is_err() && interval("50ms").unwrap_err().contains("100ms"));
    }
}
