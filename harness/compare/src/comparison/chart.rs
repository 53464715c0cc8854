//! The trade-off, a line a system: while the network is cut, consistency against availability; else, against latency.
//!
//! Source: Abadi, "Consistency Tradeoffs in Modern Distributed Database System Design" (2012), whose name for it is PACELC.

use maud::{Markup, html};

use super::aggregate::Aggregate;
use super::describe::{ms, share};

/// The models from above, by [`Rungs::height`](super::rungs::Rungs::height).
const MODELS: [(u8, &str); 5] = [
    (4, "linearizable"),
    (3, "sequential"),
    (2, "causal"),
    (1, "session guarantees only"),
    (0, "none of these models"),
];

const CUT: &str = "Consistency and availability during partitions";
const ELSE: &str = "Consistency and latency without faults";

pub(super) const LEFT: u32 = 166;
pub(super) const WIDTH: u32 = 280;
pub(super) const RIGHT: u32 = LEFT + WIDTH;
const END: u32 = RIGHT + 156;
pub(super) const LINE: u32 = 18;

/// What a chart shows of a system: two marks, each from 0 at the left to 1, and both in words.
struct Line<'a> {
    aggregate: &'a Aggregate,
    full: f64,
    hollow: f64,
    value: String,
}

/// Both figures without the systems that leave out a rule, and folded with them.
pub(super) fn charts(aggregates: &[Aggregate]) -> Markup {
    let (left_out, kept): (Vec<&Aggregate>, Vec<&Aggregate>) =
        aggregates.iter().partition(|one| leaves_out_a_rule(&one.system, aggregates));
    let all: Vec<&Aggregate> = aggregates.iter().collect();
    html! {
        div.charts { (both(&kept)) }
        @if !left_out.is_empty() {
            details { summary { "Show these charts with the buggy variants" } div.charts { (both(&all)) } }
        }
    }
}

/// Whether a system keeps no claim that it means: it shows what the rule is for that it lacks.
fn leaves_out_a_rule(system: &str, aggregates: &[Aggregate]) -> bool {
    let mut claims = aggregates.iter().filter(|one| one.system == system).filter_map(|one| one.claim).peekable();
    claims.peek().is_some() && claims.all(|(_, weakened)| weakened)
}

/// Both figures; one without runs of its nemesis is left out.
fn both(aggregates: &[&Aggregate]) -> Markup {
    let under = |nemesis: &str, line: fn(&Aggregate) -> Option<Line<'_>>| -> Vec<Line<'_>> {
        let is_shown = |aggregate: &&Aggregate| aggregate.nemesis == nemesis && aggregate.rungs.height().is_some();
        aggregates.iter().copied().filter(is_shown).filter_map(line).collect()
    };
    let mut available = under("partition", available);
    available.sort_by(|one, other| (other.hollow, other.full).partial_cmp(&(one.hollow, one.full)).expect("numbers"));
    available.sort_by_key(|line| line.aggregate.is_broken());
    let mut quick = under("none", quick);
    quick.sort_by(|one, other| (one.full, one.hollow).partial_cmp(&(other.full, other.hollow)).expect("numbers"));
    quick.sort_by_key(|line| line.aggregate.is_broken());
    html! {
        @if !available.is_empty() {
            (figure(CUT, &["0%", "25%", "50%", "75%", "100%"], &available, &html! {
                "Successful requests on the majority side (filled dot) and the minority side (hollow dot) of random "
                "partitions. These partitions are short, so some minority-side requests succeed by waiting until the "
                "partition heals. Systems are grouped by the strongest consistency model that held in all their runs. By "
                "the CAP theorem, no system can be both linearizable and available on both sides."
            }))
        }
        @if !quick.is_empty() {
            (figure(ELSE, &["1 ms", "10 ms", "100 ms", "1 s"], &quick, &html! {
                "Median latency (filled dot) and p99 latency (hollow dot), on a logarithmic scale. A system that waits "
                "for other nodes is slower on every request, even without faults. Systems without a register workload "
                "appear only in the detailed results."
            }))
        }
    }
}

fn available(aggregate: &Aggregate) -> Option<Line<'_>> {
    let full = share(aggregate.service.majority)?;
    let hollow = share(aggregate.service.minority)?;
    Some(Line { aggregate, full, hollow, value: format!("{:.0}% / {:.0}%", 100.0 * full, 100.0 * hollow) })
}

fn quick(aggregate: &Aggregate) -> Option<Line<'_>> {
    let (p50, p99) = (ms(aggregate.latency(50)?), ms(aggregate.latency(99)?));
    let place = |ms: f64| (ms.max(1.0).log10() / 3.0).min(1.0);
    Some(Line { aggregate, full: place(p50), hollow: place(p99), value: format!("{p50:.0} / {p99:.0} ms") })
}

fn figure(title: &str, ticks: &[&str], lines: &[Line<'_>], caption: &Markup) -> Markup {
    let rows = rows(lines);
    let marks = html! {
        @for (y, row) in (LINE..).step_by(LINE as usize).zip(&rows) {
            @match row {
                Row::Model(name) => text.model x="2" y=(y) { (name) },
                Row::System(line) => (system(y, line)),
            }
        }
    };
    frame(title, ticks, rows.len(), &marks, caption)
}

/// A figure with so many rows over an axis with these ticks.
pub(super) fn frame(title: &str, ticks: &[&str], rows: usize, marks: &Markup, caption: &Markup) -> Markup {
    let bottom = LINE * u32::try_from(rows).expect("there are few systems") + LINE / 2;
    let steps = u32::try_from(ticks.len() - 1).expect("there are few ticks");
    html! {
        figure {
            h3 { (title) }
            div.scroll tabindex="0" role="group" aria-label="Scrollable chart" {
                svg viewBox=(format!("0 0 {END} {}", bottom + 24)) role="img" aria-label=(title) {
                    @for (at, tick) in (0..).zip(ticks) {
                        @let x = LEFT + WIDTH * at / steps;
                        line.grid x1=(x) y1="4" x2=(x) y2=(bottom) {}
                        text.tick x=(x) y=(bottom + 16) text-anchor="middle" { (tick) }
                    }
                    (marks)
                }
            }
            figcaption { (caption) }
        }
    }
}

/// A row of a figure.
enum Row<'a> {
    /// What follows are the systems that kept this.
    Model(&'static str),
    System(&'a Line<'a>),
}

fn rows<'a>(lines: &'a [Line<'a>]) -> Vec<Row<'a>> {
    let mut rows = Vec::new();
    for (height, name) in MODELS {
        let kept = lines.iter().filter(|line| line.aggregate.rungs.height() == Some(height)).map(Row::System);
        let before = rows.len();
        rows.extend(kept);
        if rows.len() > before {
            rows.insert(before, Row::Model(name));
        }
    }
    rows
}

fn system(y: u32, line: &Line<'_>) -> Markup {
    let Line { aggregate, full, hollow, value } = line;
    let x = |place: f64| format!("{:.1}", f64::from(LEFT) + f64::from(WIDTH) * place);
    let middle = y - 4;
    html! {
        g.dot.broken[aggregate.is_broken()] data-system=(aggregate.system) data-faults=(aggregate.nemesis) {
            text.lanelabel x=(LEFT - 10) y=(y) text-anchor="end" { (aggregate.system) }
            line x1=(x(*hollow)) y1=(middle) x2=(x(*full)) y2=(middle) {}
            circle.hollow cx=(x(*hollow)) cy=(middle) r="4.5" {}
            circle cx=(x(*full)) cy=(middle) r="4.5" {}
            text.tick x=(RIGHT + 12) y=(y) { (value) @if aggregate.is_broken() { ", violated" } }
        }
    }
}
