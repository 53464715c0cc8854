//! Draws an account as a space-time diagram, with one lane for each replica (Kleppmann, "Designing Data-Intensive
//! Applications", chapter 5).

mod lanes;
mod scale;

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use maud::{Markup, html};

use super::axis::LabelLayout;
use crate::facts::account::{Account, FactKind};
use crate::facts::context::ReportContext;
use crate::facts::message_trace::{self, TracedMessage, host_name};
use crate::plan::CLIENTS;
use crate::sentences::formatting::{format_timestamp, truncate};
use lanes::{Bar, BarKind, Lane};
use scale::{LEFT, Scale};

const ROW_HEIGHT: u64 = 21;
const BAR_HEIGHT: u64 = 19;
const LANE_GAP: u64 = 22;
const MAX_MESSAGES: usize = 40;

/// The figure's only caption.
pub(crate) const CAPTION: &str = "What each replica held. Time runs to the right, not to scale.";

/// Returns a slight overestimate of the width of a label with its padding.
fn label_width(label: &str) -> u64 {
    label.chars().count() as u64 * 13 / 2 + 12
}

struct Figure<'a, 'r> {
    context: &'a ReportContext<'r>,
    account: &'a Account<'a>,
    window: Range<Duration>,
    /// Each lane with its range of y coordinates.
    lanes: Vec<(Lane, Range<u64>)>,
    scale: Scale,
    bottom: u64,
}

impl Account<'_> {
    /// Renders the account as an SVG element. It needs the style sheet of a report.
    pub fn figure(&self, context: &ReportContext<'_>) -> Markup {
        Figure::new(context, self).render()
    }
}

impl<'a, 'r> Figure<'a, 'r> {
    fn new(context: &'a ReportContext<'r>, account: &'a Account<'a>) -> Figure<'a, 'r> {
        let operations = account.operations.iter().filter_map(|index| context.operation(*index));
        let periods = operations.map(|operation| lanes::operation_period(context, operation));
        let mut times: BTreeSet<Duration> = periods.flat_map(|period| [period.start, period.end]).collect();
        times.extend(account.facts.iter().flat_map(|fact| [fact.at, fact.until]));
        times.extend(account.messages.iter().take(MAX_MESSAGES).map(|message| message.sent_at));

        let margin = Duration::from_micros(1);
        let start = times.first().copied().unwrap_or_default().saturating_sub(margin);
        let window = start..times.last().copied().unwrap_or_default() + margin;
        times.extend(
            account.messages.iter().take(MAX_MESSAGES).map(|message| end_time(context, message).min(window.end)),
        );

        times.extend([window.start, window.end]);

        let mut bottom = 4;
        let mut labels = Vec::new();
        let mut placed_lanes = Vec::new();
        for lane in lanes::build(context, account, &window) {
            for bar in lane.rows.iter().flatten() {
                labels.push((bar.period.clone(), label_width(&bar.label)));
                times.extend(bar.volatile_until.filter(|time| bar.period.contains(time)));
            }
            let height = ROW_HEIGHT * (lane.rows.len() as u64).max(1) + BAR_HEIGHT - ROW_HEIGHT;
            placed_lanes.push((lane, bottom..bottom + height));
            bottom += height + LANE_GAP;
        }
        let scale = Scale::new(times, &labels);
        Figure { context, account, window, lanes: placed_lanes, scale, bottom: bottom.saturating_sub(LANE_GAP) + 6 }
    }

    fn bars(&self) -> impl Iterator<Item = &Bar> {
        self.lanes.iter().flat_map(|(lane, _)| &lane.rows).flatten()
    }

    fn lane_of(&self, host: &str) -> Option<&Range<u64>> {
        self.lanes.iter().find(|(lane, _)| lane.name == host).map(|(_, span)| span)
    }

    fn render(&self) -> Markup {
        let placed_bars = || {
            let rows = self
                .lanes
                .iter()
                .flat_map(|(lane, span)| (0..).map(|row| span.start + row * ROW_HEIGHT).zip(&lane.rows));
            rows.flat_map(|(y, row)| row.iter().map(move |bar| (bar, y)))
        };
        html! {
            svg.account viewBox=(format!("0 0 {} {}", self.scale.width, self.bottom + 42)) role="img" aria-label=(CAPTION) {
                @for bar in self.bars().filter(|bar| bar.kind == BarKind::Fault) {
                    (self.render_rect("band", &bar.period, 0, self.bottom))
                }
                (self.render_times())
                @for (lane, span) in &self.lanes {
                    text.name x=(LEFT - 8) y=(span.start.midpoint(span.end) + 4) text-anchor="end" { (lane.name) }
                    (self.render_rect("strip", &self.window, span.start, span.end - span.start))
                }
                @for (bar, y) in placed_bars() { (self.render_bar(bar, y)) }
                @for message in self.account.messages.iter().take(MAX_MESSAGES) { (self.render_message(message).unwrap_or_default()) }
                @for (bar, y) in placed_bars() { text.label x=(self.scale.x(bar.period.start) + 6) y=(y + 14) { (bar.label) } }
                @for (x, y) in self.consultations() { circle.consulted cx=(x) cy=(y) r="4.5" {} }
                (self.render_legend())
            }
        }
    }

    fn render_rect(&self, class: &str, period: &Range<Duration>, y: u64, height: u64) -> Markup {
        let x = self.scale.x(period.start);
        html! { rect class=(class) x=(x) y=(y) width=(self.scale.x(period.end) - x) height=(height) rx="4" {} }
    }

    fn render_bar(&self, bar: &Bar, y: u64) -> Markup {
        let class = match bar.kind {
            BarKind::Fault | BarKind::Outage => "fault",
            BarKind::Role => "term",
            BarKind::Operation { is_anomalous: true } => "request anomalous",
            BarKind::Operation { is_anomalous: false } => "request",
            BarKind::Value { is_missed: true } => "copy wanted",
            BarKind::Value { is_missed: false } => "copy",
        };
        html! {
            (self.render_rect(class, &bar.period, y, BAR_HEIGHT))
            @if let Some(period) = volatile_period(bar) { (self.render_rect("volatile", &period, y, BAR_HEIGHT)) }
        }
    }

    /// Draws an arrow between two lanes. A message that never arrived ends in a cross.
    fn render_message(&self, message: &TracedMessage<'_>) -> Option<Markup> {
        let from = self.lane_of(host_name(self.context, message.from))?;
        let to = self.lane_of(host_name(self.context, message.to))?;
        let end = end_time(self.context, message);
        let has_arrived = message.arrival_time().is_some();
        let shortfall = if has_arrived && end < self.window.end { 0 } else { LANE_GAP / 2 };
        let [y1, y2] =
            if from.start < to.start { [from.end, to.start - shortfall] } else { [from.start, to.end + shortfall] };
        let x1 = self.scale.x(message.sent_at);
        let x2 = self.scale.x(end);
        Some(html! {
            g.message.lost[!has_arrived] {
                title { (truncate(&message.text())) }
                line x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
                @if has_arrived { path d=(arrowhead([x1, y1], [x2, y2])) {} }
                @if let Some(label) = self.message_label(message) {
                    text x=(x2 + 6) y=(if y1 < y2 { y2 - 3 } else { y2 + 11 }) { (label) }
                }
                @if !has_arrived { path d=(format!("M{x2} {y2}m-4 -4l8 8m0 -8l-8 8")) {} }
            }
        })
    }

    /// Labels a message between replicas if it carries the missed write, or if it triggers a fact.
    fn message_label(&self, message: &TracedMessage<'_>) -> Option<String> {
        let ends @ [_, receiver] = [message.from, message.to].map(|host| host_name(self.context, host));
        if ends.contains(&CLIENTS) {
            return None;
        }
        let mut facts = self.account.facts.iter().filter(|fact| {
            message.arrival_time().is_some_and(|at| (fact.at..=fact.until).contains(&at))
                && fact.hosts.iter().any(|host| host == receiver)
        });
        let label = facts.find_map(|fact| match &fact.kind {
            FactKind::Rejected { offered, .. } => {
                Some(format!("{} ({})", self.account.subject(), offered.version.as_ref()?))
            }
            FactKind::Invalidated => Some("invalidate".to_owned()),
            FactKind::Duplicated { operation, .. } => Some(format!("#{operation} again")),
            _ => None,
        });
        label.or_else(|| message.mentions(self.account.missed_value.as_ref()?).then(|| self.account.subject()))
    }

    /// Returns the points at which an operation read a replica.
    fn consultations(&self) -> BTreeSet<(u64, u64)> {
        let readings = self.account.facts.iter().flat_map(|fact| match &fact.kind {
            FactKind::Consulted { readings, .. } => readings.as_slice(),
            _ => &[],
        });
        readings.filter_map(|reading| Some((self.scale.x(reading.at), self.lane_of(&reading.host)?.end))).collect()
    }

    /// Labels the times that the sentences mention, as far as they fit.
    fn render_times(&self) -> Markup {
        let mut layout = LabelLayout::default();
        html! {
            @for time in self.account.facts.iter().map(|fact| fact.until) {
                @let label = format_timestamp(time);
                @let x = self.scale.x(time);
                @let half_width = label_width(&label) / 2 - 6;
                @let center = x.clamp(half_width, self.scale.width - half_width);
                @if layout.place(center - half_width, center + half_width) == 0 {
                    line.grid x1=(x) y1="0" x2=(x) y2=(self.bottom) {}
                    text.tick x=(center) y=(self.bottom + 12) text-anchor="middle" { (label) }
                }
            }
        }
    }

    fn render_legend(&self) -> Markup {
        let swatch = |class: &str| html! { rect class=(class) width="18" height="11" rx="3" {} };
        let mut entries = Vec::new();
        if self.bars().any(|bar| bar.kind == BarKind::Value { is_missed: true }) {
            entries.push((swatch("copy wanted"), format!("has {}", self.account.subject())));
        }
        if self.bars().any(|bar| volatile_period(bar).is_some()) {
            entries.push((swatch("volatile"), "not on disk".to_owned()));
        }
        if !self.consultations().is_empty() {
            entries.push((html! { circle.consulted cx="12" cy="6" r="4.5" {} }, "consulted".to_owned()));
        }
        html! {
            @for (column, (symbol, meaning)) in (0..).zip(entries) {
                g transform=(format!("translate({} {})", LEFT + 120 * column, self.bottom + 26)) {
                    (symbol) text.tick x="24" y="10" { (meaning) }
                }
            }
        }
    }
}

/// Returns the path of a triangle at the end of a line. Integers make it the same on every platform.
fn arrowhead(start: [u64; 2], tip: [u64; 2]) -> String {
    let [dx, dy] = [0, 1].map(|axis| start[axis].cast_signed() - tip[axis].cast_signed());
    let length = (dx * dx + dy * dy).isqrt().max(1);
    let [x, y] = tip.map(u64::cast_signed);
    let corner = |side: i64| format!("{} {}", x + (8 * dx + side * dy) / length, y + (8 * dy - side * dx) / length);
    format!("M{x} {y}L{}L{}z", corner(3), corner(-3))
}

fn volatile_period(bar: &Bar) -> Option<Range<Duration>> {
    Some(bar.period.start..bar.volatile_until?.min(bar.period.end)).filter(|period| !period.is_empty())
}

/// Returns when a message arrived, or when it should have arrived.
fn end_time(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> Duration {
    message
        .arrival_time()
        .unwrap_or_else(|| message.sent_at + message_trace::latency(context, message.from, message.to))
}
