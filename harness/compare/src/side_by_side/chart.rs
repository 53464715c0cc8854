//! Plots the requests of each system over time, with their latencies, their outcomes and the faults.
//!
//! Source: the raw latency plot of Jepsen (`jepsen.checker.perf`).

use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};
use netsplit_checker::Kind;

use super::notes::describe_nemesis;
use super::situations;
use crate::inputs::{ComparisonSettings, Situation};
use crate::metrics::observation::Observation;
use crate::metrics::timeline::{Request, Timeline};
use crate::plan::to_millis;
use crate::report::formatting::{format_duration, format_list};
use crate::statistics::to_ms;
use crate::table::{Profile, Scorecard};

const LEFT: f64 = 48.0;
const WIDTH: f64 = 330.0;
const TOP: f64 = 8.0;
const HEIGHT: f64 = 112.0;

/// The maximum number of marks in a plot. The requests of a longer run are sampled.
const MAX_MARKS: usize = 1000;

/// Selects the requests that get a mark.
type Selector = fn(&Request) -> bool;

/// The requests, the CSS class, the meaning and the SVG path of each mark. The shapes differ, so color is not needed.
const MARKS: [(Selector, &str, &str, &str); 5] = [
    (|request| request.outcome == Kind::Ok, "ok", "succeeded", "h0"),
    (|request| request.outcome == Kind::Fail, "fail", "failed", "m-2.5 -2.5l5 5m0 -5l-5 5"),
    (|request| request.outcome == Kind::Info, "info", "outcome unknown", "m0 -3l3 5.5h-6z"),
    (
        |request| request.is_anomaly && request.is_read,
        "stale-read",
        "stale read",
        "m-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0",
    ),
    (
        |request| request.is_anomaly && !request.is_read,
        "lost-write",
        "lost write",
        "m0 -4.5l4.5 4.5l-4.5 4.5l-4.5 -4.5z",
    ),
];

/// Renders one group of plots for each scenario.
pub(super) fn render_charts(profiles: &[Profile], cards: &[Scorecard], settings: &ComparisonSettings) -> Html {
    html! {
        p.legend {
            @for (_, class, meaning, shape) in MARKS {
                span { svg viewBox="0 0 10 10" aria-hidden="true" { path class={ "mark " (class) } d={ "M5 5" (shape) } {} } (meaning) }
            }
            span { svg viewBox="0 0 10 10" aria-hidden="true" { rect.band width="10" height="10" {} } "fault" }
        }
        (render_group("One long partition, worst minority of the nodes", profiles, cards, &Situation::Partition))
        (render_group("One host fails, worst host", profiles, cards, &Situation::NodeLoss))
        (render_group("One region fails, worst region", profiles, cards, &Situation::RegionLoss))
        (render_group("Every host is replaced in turn", profiles, cards, &Situation::REPLACEMENT))
        @for situation in settings.all_situations().iter().filter(|situation| settings.adds_row_for(situation)) {
            (render_group(situation.name(), profiles, cards, situation))
        }
        details {
            summary { "The runs with random faults" }
            @for nemesis in &settings.nemeses {
                @let title = if nemesis == "none" { "No faults".to_owned() } else { format!("Random {}", describe_nemesis(nemesis)) };
                (render_group(&title, profiles, cards, &if nemesis == "none" { Situation::Healthy } else { Situation::Nemesis(nemesis.clone()) }))
            }
        }
    }
}

/// Plots each system's worst run in a situation, below its cell of the table. The plots share their latency axis.
fn render_group(title: &str, profiles: &[Profile], cards: &[Scorecard], situation: &Situation) -> Html {
    let mut plots = Vec::new();
    for (profile, card) in profiles.iter().zip(cards) {
        let runs = profile.observations.iter();
        let runs = runs.filter(|run| !run.timeline.requests.is_empty() && run.run.scenario.belongs_to(situation));

        let severity = |run: &Observation| {
            let downtime = run.figures.pause.filter(|_| situation.is_loss_of_hosts()).map(|pause| pause.downtime);
            (
                downtime,
                profile.served_in(run).map(|share| -share),
                run.figures.loss.map(|loss| (loss.count, loss.claims)),
            )
        };
        let worst_run = runs.reduce(|worst, run| if severity(run) > severity(worst) { run } else { worst });
        let is_skipped = profile.skipped_runs.iter().any(|run| run.scenario.belongs_to(situation));
        let outcome = card.during(situation).map(|row| situations::outcome(card, row).text);
        plots.extend(worst_run.filter(|_| !is_skipped).map(|observation| (profile, observation, outcome)));
    }

    let latencies = plots.iter().flat_map(|(_, run, _)| &run.timeline.requests).map(|request| request.latency);
    let max_exponent = to_ms(latencies.max().unwrap_or_default()).log10().max(3.0) + 0.15;
    html! {
        @if !plots.is_empty() {
            h3 { (title) }
            div.plots { @for (profile, run, outcome) in plots { (render_plot(profile, run, outcome.as_deref(), max_exponent)) } }
        }
    }
}

/// Lists hosts with their regions, as in `east (n1, n2)`.
fn describe_hosts(Profile { placement, .. }: &Profile, hosts: &[String]) -> String {
    if placement.regions.list.len() == 1 {
        return format_list(hosts);
    }

    let describe = |hosts: &[String]| {
        let region = placement.region_of(&hosts[0]).expect("every host has a region");
        format!("{} ({})", placement.regions.list[region].name, hosts.join(", "))
    };
    format_list(
        &hosts.chunk_by(|a, b| placement.region_of(a) == placement.region_of(b)).map(describe).collect::<Vec<_>>(),
    )
}

/// Renders one run. The latency axis is logarithmic, from 1 ms to 10^`max_exponent` ms.
fn render_plot(
    profile: &Profile,
    Observation { run, timeline, .. }: &Observation,
    outcome: Option<&str>,
    max_exponent: f64,
) -> Html {
    let Timeline { main_phase, faults, requests, .. } = timeline;
    // The ticks of the time axis are whole tenths of a second.
    let last_sent_at = requests.last().map_or_default(|request| request.sent_at);
    let length =
        Duration::from_millis((to_millis(last_sent_at.saturating_sub(main_phase.start)) + 1).next_multiple_of(500));
    let x = |time: Duration| {
        (LEFT + WIDTH * time.saturating_sub(main_phase.start).min(length).div_duration_f64(length)).round()
    };
    let y = |latency: Duration| (TOP + HEIGHT * (1.0 - to_ms(latency).max(1.0).log10() / max_exponent)).round();
    let stride = requests.len().div_ceil(MAX_MARKS).max(1);
    let path_of = |is_selected: Selector, shape: &str| {
        let mut path = String::new();
        let shown_requests =
            requests.iter().enumerate().filter(|(index, request)| index % stride == 0 || request.is_anomaly);
        for (_, request) in shown_requests.filter(|(_, request)| is_selected(request)) {
            let _infallible = write!(path, "M{} {}{shape}", x(request.sent_at), y(request.latency));
        }
        path
    };
    let placement = match run.scenario.hosts() {
        [] => String::new(),
        hosts if run.scenario.is_loss() => format!(" Failed: {}.", describe_hosts(profile, hosts)),
        hosts if run.scenario.has_long_fault() => format!(" Cut off: {}.", describe_hosts(profile, hosts)),
        hosts => format!(" Aimed at {}.", describe_hosts(profile, hosts)),
    };
    let caption = outcome.map_or_default(|outcome| format!("{outcome}.")) + &placement;
    html! {
        figure {
            figcaption { b { (profile.label()) } " " (caption) @if stride > 1 { " The plot shows 1 in " (stride) "." } }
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
                @for (is_selected, class, _, shape) in MARKS {
                    path class={ "mark " (class) } d=(path_of(is_selected, shape)) {}
                }
            }
        }
    }
}
