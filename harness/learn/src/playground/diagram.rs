//! Lays out the hosts of a run on a ring. Each host and each network link is a button that opens its menu.
//!
//! The state of each host is on a card above or below the ring, so that no text can cover a link. `diagram.js` fills in
//! the cards.

use std::f64::consts::TAU;

use maud::{Html, html};

use super::faults::ActiveFault;
use super::{icons, menus};
use crate::lessons::playback::display_name;
use netsplit_compare::statistics::to_f64;

/// With more hosts, the ring needs more room, and not every card is next to its host.
const MAX_SMALL_RING: usize = 4;

/// A position, in percent of the ring's width and height.
#[derive(Clone, Copy)]
struct Point {
    x: f64,
    y: f64,
}

impl Point {
    fn toward(self, other: Point, share: f64) -> Point {
        Point { x: self.x + (other.x - self.x) * share, y: self.y + (other.y - self.y) * share }
    }

    fn distance(self, other: Point) -> f64 {
        (self.x - other.x).hypot(self.y - other.y)
    }

    fn style(self) -> String {
        format!("left:{:.1}%;top:{:.1}%", self.x, self.y)
    }
}

/// Places the hosts clockwise, with the first half of them at the top.
fn place_hosts(count: usize) -> Vec<Point> {
    let top_center = to_f64(count.div_ceil(2) as u64 - 1) / 2.0;
    let to_angle = |index| (to_f64(index as u64) - top_center) * TAU / to_f64(count as u64);
    let angles: Vec<f64> = (0..count).map(to_angle).collect();

    let top = angles.iter().map(|angle| angle.cos()).fold(-1.0, f64::max);
    let bottom = angles.iter().map(|angle| angle.cos()).fold(0.0, f64::min);
    let radius = if count == 3 { 27.0 } else { 33.0 };
    let to_point =
        |angle: f64| Point { x: 50.0 + radius * angle.sin(), y: 100.0 * (top - angle.cos()) / (top - bottom) };
    angles.into_iter().map(to_point).collect()
}

/// Returns the position of a link's button. Links through the center of the ring share their midpoint, so their buttons
/// move aside.
fn place_handle(start: Point, end: Point, host_count: usize) -> Point {
    let midpoint = start.toward(end, 0.5);
    let is_shared = host_count > 2 && midpoint.distance(Point { x: 50.0, y: 50.0 }) < 1.0;
    if is_shared { start.toward(end, if host_count > 6 { 0.4 } else { 0.34 }) } else { midpoint }
}

/// Renders the diagram of the design at position `pane`.
pub(super) fn render(pane: usize, hosts: &[String], faults: &[ActiveFault<'_>]) -> Html {
    let points = place_hosts(hosts.len());
    let top_count = hosts.len().div_ceil(2);
    let card = |index: usize| {
        let name = display_name(&hosts[index]);
        html! {
            div.card data-host=(name) data-opens=(format!("host-{pane}-{}", hosts[index])) {
                div.heading { b { (name) } " " span.role {} " " span.term {} }
                div.holds {}
                div.log {}
            }
        }
    };

    html! {
        div.stage.large[hosts.len() > MAX_SMALL_RING] {
            div.cards.above { @for index in 0..top_count { (card(index)) } }
            div.ring {
                @for (index, host) in hosts.iter().enumerate() {
                    button.node id=(format!("host-{pane}-{host}")) data-host=(display_name(host))
                        popovertarget=(menus::host_menu_id(host)) aria-haspopup="dialog" style=(points[index].style()) {
                        (icons::CROWN) (display_name(host))
                    }
                }
                @for a in 0..hosts.len() {
                    @for b in a + 1..hosts.len() {
                        @let handle = place_handle(points[a], points[b], hosts.len());
                        (render_link(pane, [&hosts[a], &hosts[b]], [points[a], handle, points[b]], faults))
                    }
                }
                div.tether hidden {}
                div.user hidden { (icons::USER) span {} }
            }
            div.cards.below { @for index in top_count..hosts.len() { (card(index)) } }
        }
    }
}

/// Renders a network link, with the periods in which it is cut or slow.
fn render_link(
    pane: usize,
    [a, b]: [&String; 2],
    [start, handle, end]: [Point; 3],
    faults: &[ActiveFault<'_>],
) -> Html {
    let periods = |applies: &dyn Fn(&&ActiveFault<'_>) -> bool| {
        let periods: Vec<_> = faults.iter().filter(applies).map(|fault| &fault.period_ms).collect();
        serde_json::to_string(&periods).expect("numbers serialize")
    };
    let cut_periods = periods(&|fault| fault.separates(a, b));
    let slow_periods = periods(&|fault| fault.slows(a) || fault.slows(b));
    let id = format!("wire-{pane}-{a}-{b}");
    let path = format!("M{:.1} {:.1}L{:.1} {:.1}", start.x, start.y, end.x, end.y);

    html! {
        div.wire data-cut=(cut_periods) data-slow=(slow_periods) {
            svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" {
                path.link d=(path) {}
                path.reach data-opens=(id) d=(path) {}
            }
            button.handle id=(id) popovertarget=(menus::link_menu_id(a, b)) aria-haspopup="dialog"
                aria-label=(menus::link_title(a, b)) style=(handle.style()) { (icons::CUT) }
        }
    }
}
