//! Formats measurements as the cells of a table.

use super::figure_text::{format_percentiles, format_thousands};
use crate::report::format_count;
use crate::statistics::{Estimate, Ratio, Share};
use crate::table::figures::AVAILABLE_PERCENT;

/// One cell of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableCell {
    /// The value, formatted for a reader.
    pub text: String,
    /// The sample size and the interval, which only the HTML page shows.
    pub(crate) evidence: Vec<String>,
    pub(crate) tone: Tone,
    /// The URL of an example, relative to the page.
    pub(crate) link: Option<String>,
}

/// How the HTML page highlights a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    Plain,
    /// The design gives something up.
    Weakness,
    /// The design lost data, or returned wrong data.
    Anomaly,
}

impl TableCell {
    /// The text of a cell whose metric does not apply to the system.
    pub const NOT_MEASURED: &str = "–";

    /// Creates a cell without evidence.
    pub fn new(text: impl Into<String>, is_weakness: bool) -> TableCell {
        let tone = if is_weakness { Tone::Weakness } else { Tone::Plain };
        TableCell { text: text.into(), evidence: Vec::new(), tone, link: None }
    }

    /// Like [`TableCell::new`], if a weakness is lost or wrong data.
    pub fn about_data(text: impl Into<String>, is_anomaly: bool) -> TableCell {
        TableCell { tone: if is_anomaly { Tone::Anomaly } else { Tone::Plain }, ..TableCell::plain(text) }
    }

    /// Creates a cell that is not a weakness.
    pub fn plain(text: impl Into<String>) -> TableCell {
        TableCell::new(text, false)
    }

    /// Returns the cell of a metric that does not apply to the system.
    pub fn not_measured() -> TableCell {
        TableCell::plain(TableCell::NOT_MEASURED)
    }

    /// Formats a count of anomalies exactly, as in `2 of 7,295`, so that rounding never hides one.
    pub fn anomalies(Ratio { hits, all }: Ratio) -> TableCell {
        if all == 0 {
            TableCell::not_measured()
        } else {
            TableCell::about_data(format!("{} of {}", format_thousands(hits), format_thousands(all)), hits > 0)
        }
    }

    /// Formats a count of anomalies with its number of runs.
    pub fn anomaly_share(share: Share) -> TableCell {
        let evidence = (share.runs > 0).then(|| format!("in {}", format_count(share.runs, "run")));
        TableCell { evidence: evidence.into_iter().collect(), ..TableCell::anomalies(share.total) }
    }

    /// Formats a success rate from the worst to the best placement, as in `0–100%`.
    pub(crate) fn availability([worst, best]: [Share; 2]) -> TableCell {
        let Some((low, high)) = percent(worst.total).zip(percent(best.total)) else { return TableCell::not_measured() };
        let text = if low == high { format!("{low}%") } else { format!("{low}–{high}%") };
        let evidence = vec![format!("{} at worst", TableCell::anomalies(worst.total).text)];
        TableCell { evidence, ..TableCell::new(text, low < u64::from(AVAILABLE_PERCENT)) }
    }

    /// Formats the median and the 99th percentile.
    pub(crate) fn latency(percentiles: [Option<Estimate>; 2]) -> TableCell {
        let [Some(p50), Some(p99)] = percentiles else { return TableCell::not_measured() };
        let intervals =
            [("p50", p50), ("p99", p99)].into_iter().filter(|(_, ms)| ms.low < ms.high && ms.high.is_finite());
        let evidence = intervals.map(|(name, ms)| format!("{name} CI {:.0}–{:.0}", ms.low, ms.high)).collect();

        let unit = if p99.value.is_finite() { " ms" } else { "" };
        let text = format_percentiles(p50.value, p99.value) + unit;
        TableCell { evidence, ..TableCell::new(text, p99.value.is_infinite()) }
    }
}

/// Returns a whole percentage, rounded down. It is 0 only if nothing matched, and 100 only if everything did.
fn percent(Ratio { hits, all }: Ratio) -> Option<u64> {
    Some((100 * hits).checked_div(all)?.max(u64::from(hits > 0)))
}

/// Formats a CSV cell, which is empty if the value is not known.
pub fn format_number(value: Option<f64>) -> String {
    value.map_or_default(|value| format!("{value:.4}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated_by_commas() {
        assert_eq!([0, 999, 1000, 1_234_567].map(format_thousands), ["0", "999", "1,000", "1,234,567"]);
    }

    #[test]
    fn rounding_hides_neither_a_success_nor_a_failure() {
        let share = |hits| Share { total: Ratio { hits, all: 1000 }, runs: 1 };
        let cell = |worst, best| TableCell::availability([share(worst), share(best)]);
        assert_eq!([0, 1, 999, 1000].map(|hits| cell(hits, hits).text), ["0%", "1%", "99%", "100%"]);
        assert_eq!(cell(0, 1000).text, "0–100%");
        assert_eq!([cell(0, 1000).tone, cell(1000, 1000).tone], [Tone::Weakness, Tone::Plain]);
        assert_eq!(TableCell::availability([Share::default(); 2]), TableCell::not_measured());
        assert_eq!(TableCell::anomalies(Ratio { hits: 2, all: 7295 }), TableCell::about_data("2 of 7,295", true));
    }
}
