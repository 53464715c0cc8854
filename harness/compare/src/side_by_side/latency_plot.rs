//! Plots the latencies that the clients of each region see.

use maud::{Html, html};

use crate::table::Scorecard;
use crate::table::figures::{Figure, READ_P50, READ_P99, WRITE_P50, WRITE_P99};
use crate::wording::figure_text::format_percentiles;

/// The name, the median and the 99th percentile of each kind of request.
const KINDS: [(&str, Figure, Figure); 2] = [("read", READ_P50, READ_P99), ("write", WRITE_P50, WRITE_P99)];

/// Renders one group of bars for each region, all on one scale.
pub(super) fn render(cards: &[Scorecard]) -> Html {
    let names = cards.first().map_or_default(|card| card.regions.as_slice());
    let mut regions: Vec<Option<usize>> =
        if names.is_empty() { vec![None] } else { (0..names.len()).map(Some).collect() };
    regions.retain(|region| cards.iter().any(|card| !latencies(card, *region).is_empty()));
    let all_latencies = regions.iter().flat_map(|region| cards.iter().flat_map(|card| latencies(card, *region)));
    let max_ms = all_latencies.flat_map(|(_, p50, p99)| [p50, p99]).filter(|ms| ms.is_finite()).fold(1.0, f64::max);
    let width = |ms: f64| format!("width:{:.1}%", 100.0 * (ms / max_ms).min(1.0));
    html! {
        @if !regions.is_empty() {
            p.note { "The median (solid bar) and the 99th percentile (pale bar) without faults, in milliseconds." }
        }
        div.plots.latencies {
            @for region in regions {
                figure {
                    @if let Some(region) = region { figcaption { b { "Clients in " (names[region]) } } }
                    @for card in cards {
                        @let bars = latencies(card, region);
                        @if !bars.is_empty() { div.name { (card.label) } }
                        @for (name, p50, p99) in bars {
                            div.bar {
                                span { (name) }
                                span class={ "track " (name) } {
                                    i style=(width(p99)) {} b style=(width(p50)) {}
                                }
                                span { (format_percentiles(p50, p99)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the name, the median and the 99th percentile of each of the [`KINDS`] that was measured.
fn latencies(card: &Scorecard, region: Option<usize>) -> Vec<(&'static str, f64, f64)> {
    let to_bar = |(name, p50, p99): (_, Figure, Figure)| {
        Some((name, card.estimate(&p50, region)?.value, card.estimate(&p99, region)?.value))
    };
    KINDS.into_iter().filter_map(to_bar).collect()
}
