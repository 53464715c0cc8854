//! Formats the values of figures.

use crate::statistics::{Estimate, to_u64};
use crate::table::figures::{self, Figure, Scope, Unit};

/// Formats a value of `figure` with its unit. Rounding never turns a share into 0% or 100%.
pub(crate) fn format_value(figure: &Figure, value: f64) -> String {
    match figure.unit {
        _ if value.is_infinite() && *figure == figures::RPO => "unreadable".to_owned(),
        _ if value.is_infinite() && figure.scope == Scope::Clients => "requests failed".to_owned(),
        _ if value.is_infinite() => "never".to_owned(),
        Unit::Time if value >= 10_000.0 => format!("{:.1} s", value / 1000.0),
        Unit::Time if value >= 1000.0 => format!("{:.2} s", value / 1000.0),
        Unit::Time => format!("{value:.0} ms"),
        Unit::PerRequest if value >= 100.0 => format_thousands(to_u64(value)),
        Unit::PerRequest => format!("{value:.1}"),
        _ if value <= 0.0 || value >= 1.0 => format!("{:.0}%", 100.0 * value),
        _ if value < 0.01 => format!("{:.2}%", (100.0 * value).max(0.01)),
        _ if (0.1..0.895).contains(&value) => format!("{:.0}%", 100.0 * value),
        _ => format!("{:.1}%", (100.0 * value).min(99.9)),
    }
}

/// Formats an estimate's value, or its lower limit if the measurement ended too early.
pub(crate) fn format_estimate(figure: &Figure, Estimate { value, at_least, .. }: Estimate) -> String {
    if value.is_infinite() && at_least.is_finite() && figure.scope != Scope::Clients {
        format!("more than {}", format_value(figure, at_least))
    } else {
        format_value(figure, value)
    }
}

pub(crate) fn format_interval(figure: &Figure, Estimate { low, high, .. }: Estimate) -> String {
    let low = format_value(figure, low);
    if high.is_finite() { format!("{low} to {}", format_value(figure, high)) } else { format!("{low} or more") }
}

/// Formats a median and a 99th percentile in milliseconds, as in `20 / 45`.
pub(crate) fn format_percentiles(p50: f64, p99: f64) -> String {
    [p50, p99].map(|ms| if ms.is_finite() { format!("{ms:.0}") } else { "failed".to_owned() }).join(" / ")
}

/// Formats a number with commas between thousands.
pub fn format_thousands(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.char_indices() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}
