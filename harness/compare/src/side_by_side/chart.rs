//! Plots the requests of each system over time, with their latencies, their outcomes and the faults.
//!
//! Source: the raw latency plot of Jepsen (`jepsen.checker.perf`).

use std::fmt::Write;
use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::Kind;

use super::cell::to_ms;
use super::notes::describe_nemesis;
use crate::measure::observation::{Observation, Timeline};
use crate::measure::scenario::Scenario;
use crate::measure::{Profile, Settings};
use crate::report::formatting::{format_duration, format_list};

const LEFT: f64 = 48.0;
const WIDTH: f64 = 330.0;
const TOP: f64 = 8.0;
const HEIGHT: f64 = 112.0;

/// The maximum number of marks in a plot. The requests of a longer run are sampled.
const MAX_MARKS: usize = 1000;

/// The CSS class, the meaning and the SVG path of each outcome's mark. The shapes differ, so color is not needed.
const MARKS: [(Kind, &str, &str, &str); 3] = [
    (Kind::Ok, "ok", "succeeded", "h0"),
    (Kind::Fail, "fail", "failed", "m-2.5 -2.5l5 5m0 -5l-5 5"),
    (Kind::Info, "info", "outcome unknown", "m0 -3l3 5.5h-6z"),
];

/// Renders one group of plots for each scenario of the first seed.
pub(super) fn render_charts(profiles: &[Profile], settings: &Settings) -> Markup {
    html! {
        p.legend {
            @for (_, class, meaning, shape) in MARKS {
                span { svg viewBox="0 0 10 10" aria-hidden="true" { path class={ "mark " (class) } d={ "M5 5" (shape) } {} } (meaning) }
            }
            span { svg viewBox="0 0 10 10" aria-hidden="true" { rect.band width="10" height="10" {} } "fault" }
        }
        (render_group("One long partition, worst placement", profiles, &|scenario| matches!(scenario, Scenario::Partition { .. })))
        (render_group("Writes while one host is down, worst host", profiles, &|scenario| matches!(scenario, Scenario::HostFailure { .. })))
        @for nemesis in &settings.nemeses {
            @let title = if nemesis == "none" { "No faults".to_owned() } else { format!("Random {}", describe_nemesis(nemesis)) };
            (render_group(&title, profiles, &|scenario| *scenario == Scenario::RandomFaults { nemesis: nemesis.clone() }))
        }
    }
}

/// Plots each system's run with the most unsuccessful requests among the selected scenarios. The plots share their axes.
fn render_group(title: &str, profiles: &[Profile], is_selected: &dyn Fn(&Scenario) -> bool) -> Markup {
    let mut plots: Vec<(&str, &Observation)> = Vec::new();
    for profile in profiles {
        let runs =
            profile.observations.iter().filter(|Observation { run, .. }| run.seed == 0 && is_selected(&run.scenario));
        let worst_run = runs.rev().max_by_key(|observation| {
            let Observation { run, timeline, outage, .. } = observation;
            (
                run.workload == profile.workload,
                timeline.requests.len() - success_count(timeline),
                outage.map(|outage| outage.downtime),
            )
        });
        plots.extend(worst_run.map(|observation| (profile.label(), observation)));
    }
    let latencies =
        plots.iter().flat_map(|(_, observation)| &observation.timeline.requests).map(|request| request.latency);
    let max_exponent = to_ms(latencies.max().unwrap_or_default()).log10().max(3.0) + 0.15;
    html! {
        @if !plots.is_empty() {
            h3 { (title) }
            div.plots { @for (label, observation) in plots { (render_plot(label, observation, max_exponent)) } }
        }
    }
}

fn success_count(timeline: &Timeline) -> usize {
    timeline.requests.iter().filter(|request| request.outcome == Kind::Ok).count()
}

/// Renders one run. The latency axis is logarithmic, from 1 ms to 10^`max_exponent` ms.
fn render_plot(label: &str, Observation { run, timeline, .. }: &Observation, max_exponent: f64) -> Markup {
    let Timeline { main_phase, faults, requests, .. } = timeline;
    let length = main_phase.end.saturating_sub(main_phase.start);
    let x = |time: Duration| (LEFT + WIDTH * time.saturating_sub(main_phase.start).div_duration_f64(length)).round();
    let y = |latency: Duration| (TOP + HEIGHT * (1.0 - to_ms(latency).max(1.0).log10() / max_exponent)).round();
    let stride = requests.len().div_ceil(MAX_MARKS).max(1);
    let path_of = |outcome: Kind, shape: &str| {
        let mut path = String::new();
        for request in requests.iter().step_by(stride).filter(|request| request.outcome == outcome) {
            let _infallible = write!(path, "M{} {}{shape}", x(request.sent_at), y(request.latency));
        }
        path
    };
    let placement = match &run.scenario {
        Scenario::Partition { minority } => format!(" Minority side: {}.", format_list(minority)),
        Scenario::HostFailure { host } => format!(" Failed host: {host}."),
        _ => String::new(),
    };
    let caption = format!("{} of {} requests succeeded.{placement}", success_count(timeline), requests.len());
    html! {
        figure {
            figcaption { b { (label) } " " (caption) @if stride > 1 { " The plot shows 1 in " (stride) "." } }
            svg viewBox="0 0 400 142" role="img" aria-label={ "Latency over time. " (caption) } {
                @for (period, description) in faults {
                    rect.band x=(x(period.start)) y=(TOP) width=((x(period.end) - x(period.start)).max(1.0)) height=(HEIGHT) { title { (description) } }
                }
                @for exponent in (0..).take_while(|exponent| f64::from(*exponent) <= max_exponent) {
                    @let latency = Duration::from_millis(10_u64.pow(exponent));
                    line.grid x1=(LEFT) x2=(LEFT + WIDTH) y1=(y(latency)) y2=(y(latency)) {}
                    text.tick x=(LEFT - 5.0) y=(y(latency) + 4.0) text-anchor="end" { (format_duration(latency)) }
                }
                @for elapsed in (0..=5).map(|step| length * step / 5) {
                    text.tick x=(x(main_phase.start + elapsed)) y=(TOP + HEIGHT + 16.0) text-anchor="middle" { (format!("{:.1} s", elapsed.as_secs_f64())) }
                }
                @for (outcome, class, _, shape) in MARKS { path class={ "mark " (class) } d=(path_of(outcome, shape)) {} }
            }
        }
    }
}
