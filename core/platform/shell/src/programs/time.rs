//! The durations that `sleep` and `timeout` take.

const SECOND_US: f64 = 1e6;

/// Parses a duration such as `0.5` or `2m`, into microseconds. `u64::MAX` is forever.
pub fn duration_us(text: &str) -> Option<u64> {
    let units = [("s", 1.0), ("m", 60.0), ("h", 3600.0), ("d", 86400.0), ("", 1.0)];
    let (number, unit) = units.iter().find_map(|(suffix, unit)| Some((text.strip_suffix(suffix)?, unit)))?;
    let seconds = number.parse::<f64>().ok().filter(|number| *number >= 0.0)? * unit;
    // No simulation lasts 30 years, and a host adds the duration to its clock.
    Some(if seconds > 1e9 { u64::MAX } else { (seconds * SECOND_US).round() as u64 })
}

/// Returns how long `sleep` waits, which is the sum of its arguments. Returns `None` if it would fail.
pub fn sleep_us(args: &[String]) -> Option<u64> {
    let sum = args.iter().try_fold(0u64, |sum, arg| Some(sum.saturating_add(duration_us(arg)?)));
    sum.filter(|_| !args.is_empty())
}
