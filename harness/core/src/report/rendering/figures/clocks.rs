//! The clock skew chart, which shows the skew of each affected host on a logarithmic scale.
//!
//! The skew is computed from the fault schedule. A jump is a constant offset, a drift grows over time, and a strobe
//! turns on and off. The skew returns to zero when the fault ends.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};
use netsplit_nemesis::{Fault, Skew, Step};

use super::axis::Axis;
use super::rates::render_run_chart;
use super::shapes::render_host_lane;
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::target_hosts;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;

/// The maximum number of hosts in the chart.
const MAX_HOSTS: usize = 12;
/// Half the height of a lane, which is the distance from its center line to either edge.
const HALF_LANE_HEIGHT: u64 = 26;
/// The largest skew that is drawn to scale is 10 to this power, in milliseconds.
const MAX_SKEW_EXPONENT: u32 = 6;
/// The maximum interval between two plotted points of a drift, in milliseconds.
const SAMPLE_INTERVAL_MS: usize = 250;
/// The maximum number of strobe pulses that are drawn individually.
const MAX_PULSES: u64 = 100;

/// Returns the chart and its data table. Returns `None` if the run has no clock skew.
pub(crate) fn subsection(context: &ReportContext<'_>) -> Option<Block> {
    let skews = skews_by_host(context);
    if skews.is_empty() {
        return None;
    }
    let mut caption =
        "Each row shows the clock skew of one host on a logarithmic scale that starts at 1 ms. The clock is \
         ahead above the line and behind below it. A clock that strobes more than 100 times is shown as \
         constantly skewed. Skew changes only the time of day, not timers."
            .to_owned();
    if skews.len() > MAX_HOSTS {
        let _infallible = write!(caption, " The chart shows the first {MAX_HOSTS} of {} hosts.", skews.len());
    }
    Some(Block::chart("Clock skew", render_chart(context, &skews), caption, build_table(context, &skews)))
}

/// The clock skew faults of each host.
type SkewsByHost<'s> = BTreeMap<String, Vec<(&'s Step, Skew)>>;

fn skews_by_host<'s>(context: &ReportContext<'s>) -> SkewsByHost<'s> {
    let mut skews = SkewsByHost::new();
    for step in &context.case.schedule {
        let Fault::Skew { clock, .. } = step.fault else { continue };
        for host in target_hosts(context, step) {
            skews.entry(host).or_default().push((step, clock));
        }
    }
    skews
}

fn build_table(context: &ReportContext<'_>, skews: &SkewsByHost<'_>) -> CaptionedTable {
    let mut table = CaptionedTable::new_text("Skewed clocks", &["host", "from", "to", "fault", "maximum skew"]);
    for (host, steps) in skews {
        for (step, skew) in steps {
            let end_ms = step.ends_ms().min(context.case.length_ms);
            let max_skew_ms = match *skew {
                Skew::Jump(ms) | Skew::Strobe(ms, _) => ms,
                Skew::Drift(ppm) => accumulated_drift_ms(ppm, end_ms.saturating_sub(step.at_ms)),
            };
            table.add_row([
                host.clone(),
                formatting::format_timestamp_ms(step.at_ms),
                formatting::format_timestamp_ms(end_ms),
                skew.to_string(),
                format_skew(max_skew_ms),
            ]);
        }
    }
    table.truncated(60)
}

fn format_skew(skew_ms: i64) -> String {
    let magnitude = formatting::format_duration(Duration::from_millis(skew_ms.unsigned_abs()));
    if skew_ms < 0 { format!("{magnitude} behind") } else { format!("{magnitude} ahead") }
}

fn accumulated_drift_ms(ppm: i64, elapsed_ms: u64) -> i64 {
    i64::try_from(elapsed_ms).map_or(i64::MAX, |elapsed_ms| ppm.saturating_mul(elapsed_ms) / 1_000_000)
}

/// Returns the total clock skew at `at_ms`, in milliseconds. The result is positive if the clock is ahead.
fn skew_ms(steps: &[(&Step, Skew)], end_ms: u64, at_ms: u64) -> i64 {
    let offsets_ms = steps.iter().map(|(step, skew)| {
        let is_active = active_intervals(step, end_ms).iter().any(|(from, to)| (*from..*to).contains(&at_ms));
        match *skew {
            Skew::Jump(ms) | Skew::Strobe(ms, _) if is_active => ms,
            Skew::Drift(ppm) if is_active => accumulated_drift_ms(ppm, at_ms - step.at_ms),
            _ => 0,
        }
    });
    offsets_ms.fold(0, i64::saturating_add)
}

/// Returns the times at which to sample the skew. Each start and end of a fault is also sampled 1 ms earlier, so that a
/// jump is drawn as a vertical edge.
fn sample_times(steps: &[(&Step, Skew)], end_ms: u64) -> BTreeSet<u64> {
    let mut times = BTreeSet::from([0, end_ms]);
    for (step, _) in steps {
        for (from, to) in active_intervals(step, end_ms) {
            times.extend([from.saturating_sub(1), from, to.saturating_sub(1), to]);
        }
        times.extend((step.at_ms..step.ends_ms().min(end_ms)).step_by(SAMPLE_INTERVAL_MS));
    }
    times
}

/// Returns the intervals during which a fault is active. A fault with too many pulses to draw is treated as
/// continuously active.
fn active_intervals(step: &Step, end_ms: u64) -> Vec<(u64, u64)> {
    if step.active_interval_count(end_ms) > MAX_PULSES {
        return vec![(step.at_ms, step.ends_ms().min(end_ms))];
    }
    step.active_intervals(end_ms)
}

fn render_chart(context: &ReportContext<'_>, skews: &SkewsByHost<'_>) -> Html {
    let axis = Axis::new(Duration::ZERO, context.end);
    let top = axis.plot_top(context);
    let visible_hosts: Vec<_> = skews.iter().take(MAX_HOSTS).collect();
    let bottom = top + 2 * HALF_LANE_HEIGHT * visible_hosts.len() as u64;
    let plot = html! {
        @for (index, (host, steps)) in visible_hosts.iter().enumerate() {
            @let center_y = top + HALF_LANE_HEIGHT * (2 * index as u64 + 1);
            (render_host_lane(host, center_y + 4, center_y))
            path.clock d=(skew_path(context, &axis, steps, center_y)) {}
        }
    };
    render_run_chart(context, &axis, bottom, "clocks", "Clock skew over time", &plot)
}

fn skew_path(context: &ReportContext<'_>, axis: &Axis, steps: &[(&Step, Skew)], center_y: u64) -> String {
    let end_ms = context.case.length_ms;
    let mut path = String::new();
    for at_ms in sample_times(steps, end_ms) {
        let offset_ms = skew_ms(steps, end_ms, at_ms);
        let height = log_height(offset_ms.unsigned_abs());
        let y = if offset_ms < 0 { center_y + height } else { center_y - height };
        let path_command = if path.is_empty() { 'M' } else { 'L' };
        let _infallible = write!(path, "{path_command}{} {y}", axis.x(Duration::from_millis(at_ms)));
    }
    path
}

/// Returns the plotted height of a skew. The scale is logarithmic, with linear interpolation between powers of ten.
fn log_height(skew_ms: u64) -> u64 {
    let skew_ms = skew_ms.min(10_u64.pow(MAX_SKEW_EXPONENT));
    let Some(exponent) = skew_ms.checked_ilog10() else { return 0 };
    let power_of_ten = 10_u64.pow(exponent);
    let log_tenths = 10 * u64::from(exponent) + (skew_ms - power_of_ten) * 10 / (9 * power_of_ten) + 3;
    (log_tenths * (HALF_LANE_HEIGHT - 3) / (10 * u64::from(MAX_SKEW_EXPONENT))).min(HALF_LANE_HEIGHT - 3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jump_is_constant_drift_grows_and_strobe_alternates() {
        let skew_step = |skew| Step {
            id: 0,
            at_ms: 1000,
            lasts_ms: 4000,
            mid_sync: false,
            fault: Fault::Skew { hosts: Vec::new(), clock: skew },
        };
        let skew_at = |skew, ms| skew_ms(&[(&skew_step(skew), skew)], 10_000, ms);
        for (skew, expected) in [
            (Skew::Jump(-50), [0, -50, -50, 0]),
            (Skew::Drift(100_000), [0, 100, 300, 0]),
            (Skew::Strobe(7, 2000), [0, 0, 0, 0]),
        ] {
            assert_eq!([999, 2000, 4000, 5000].map(|ms| skew_at(skew, ms)), expected, "{skew:?}");
        }
        assert_eq!([1000, 1999, 2000, 3000].map(|ms| skew_at(Skew::Strobe(7, 2000), ms)), [7, 7, 0, 7]);
    }

    #[test]
    fn height_grows_with_skew_and_stays_within_the_lane() {
        let heights: Vec<u64> = [0, 1, 9, 10, 90, 1000, 100_000, u64::MAX].map(log_height).to_vec();
        assert!(heights.is_sorted() && heights[0] == 0 && heights[1] > 0, "{heights:?}");
        assert!(heights.iter().all(|height| *height < HALF_LANE_HEIGHT), "{heights:?}");
    }
}
