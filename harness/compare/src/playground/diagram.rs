//! Lays out the hosts of a run, in two columns so that they fit a phone. `stage.js` fills them in.

use maud::{Markup, html};

use super::timeline::ActiveFault;
use crate::lessons::playback::display_name;
use crate::measure::statistics::to_f64;
use crate::plan::CLIENTS;

/// The height of the clients' row, of a row of empty hosts, and of a value that takes two lines, in `rem`.
const CLIENTS_HEIGHT: f64 = 4.0;
const ROW_HEIGHT: f64 = 7.0;
const VALUE_HEIGHT: f64 = 2.4;

/// Returns the SVG path of a link. A link that skips a row bends into the gap between the columns, so that it does not seem
/// to end at a host of that row.
fn link_path((x1, y1): (f64, f64), (x2, y2): (f64, f64), skips_row: bool) -> String {
    if !skips_row {
        return format!("M{x1} {y1:.2}L{x2} {y2:.2}");
    }
    let bend = 50.0 + 0.3 * (50.0 - x1.midpoint(x2));
    format!("M{x1} {y1:.2}C{bend:.2} {y1:.2} {bend:.2} {y2:.2} {x2} {y2:.2}")
}

/// Renders the diagram. Each pair of hosts has a line, and a second, dashed line for each fault that separates them.
pub(super) fn render(hosts: &[String], faults: &[ActiveFault<'_>], value_count: usize) -> Markup {
    let row_height = ROW_HEIGHT + VALUE_HEIGHT * to_f64(value_count.max(1) as u64);
    let host_count = u32::try_from(hosts.len()).expect("there are few hosts");
    let height = CLIENTS_HEIGHT + row_height * f64::from(host_count.div_ceil(2));
    let position = |index: u32| {
        let is_alone = index + 1 == host_count && index.is_multiple_of(2);
        let x = if is_alone { 50.0 } else { 23.0 + 54.0 * f64::from(index % 2) };
        (x, 100.0 * (CLIENTS_HEIGHT + row_height * (f64::from(index / 2) + 0.5)) / height)
    };
    let placed: Vec<(&String, (f64, f64))> = hosts.iter().zip((0..).map(position)).collect();
    html! {
        div.stage style=(format!("height:{height}rem")) {
            svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" {
                @for (first, (a, start)) in placed.iter().enumerate() {
                    @for (second, (b, end)) in placed.iter().enumerate().skip(first + 1) {
                        @let path = link_path(*start, *end, second / 2 > first / 2 + 1);
                        path.link data-ends=(format!("{} {}", display_name(a), display_name(b))) d=(path) {}
                        @for fault in faults.iter().filter(|fault| fault.separates(a, b)) {
                            path.wall data-from=(fault.period_ms.start) data-to=(fault.period_ms.end) d=(path) {}
                        }
                    }
                }
            }
            div.host.client data-host=(CLIENTS) style=(format!("left:50%;top:{}%", 120.0 / height)) { b { "Users" } }
            @for (host, (x, y)) in &placed {
                div.host.node data-host=(display_name(host)) style=(format!("left:{x}%;top:{y}%")) {
                    b { (display_name(host)) } " " span.role {} span.holds {}
                }
            }
        }
    }
}
