//! The latency chart, which plots operations as dots and percentiles as lines on a logarithmic scale.

use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};
use netsplit_checker::Operation;

use super::axis::{Axis, PLOT_LEFT, PLOT_RIGHT};
use super::rates::{Buckets, OUTCOME_CLASSES, PLOT_HEIGHT, render_run_chart};
use super::shapes::render_dots;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;

/// The maximum number of dots. The operations of a larger run are sampled.
const MAX_DOTS: usize = 2500;

/// The percentiles that are plotted.
const PERCENTILES: [usize; 3] = [50, 95, 99];

/// A completed operation and its latency.
type Sample<'a> = (&'a Operation<'a>, Duration);

/// Returns the chart and its data table. Returns `None` if no operation completed.
pub(crate) fn subsection(context: &ReportContext<'_>) -> Option<Block> {
    let samples: Vec<Sample<'_>> =
        context.operations.iter().filter_map(|operation| Some((operation, operation_latency(operation)?))).collect();
    if samples.is_empty() {
        return None;
    }
    let sample_stride = samples.len().div_ceil(MAX_DOTS);
    let mut caption =
        "Each dot is the latency of one operation, on a logarithmic scale. The lines show p50 (thick), p95 and \
         p99 (dashed) of the successful operations. The dot of an operation that timed out shows the timeout."
            .to_owned();
    if sample_stride > 1 {
        let _infallible = write!(caption, " The chart shows 1 in {sample_stride} operations.");
    }
    let buckets = Buckets::new(context);
    Some(Block::chart(
        "Latency",
        render_chart(context, &buckets, &samples, sample_stride),
        caption,
        build_table(&buckets),
    ))
}

fn operation_latency(operation: &Operation<'_>) -> Option<Duration> {
    Some(operation.completion()?.time.saturating_sub(operation.invocation().time))
}

/// Returns the latency percentiles of the successful operations in each time bucket, using the nearest-rank method.
/// Buckets without a successful operation are skipped.
fn percentiles_by_bucket(buckets: &Buckets<'_, '_>) -> Vec<(Duration, [Duration; 3])> {
    let per_bucket = buckets.iter().filter_map(|(bucket_start, operations)| {
        let ok_operations = operations.iter().filter(|operation| operation.is_ok());
        let mut latencies: Vec<Duration> = ok_operations.filter_map(|operation| operation_latency(operation)).collect();
        latencies.sort_unstable();
        let percentile = |percent: usize| latencies[(latencies.len() * percent).div_ceil(100) - 1];
        (!latencies.is_empty()).then(|| (bucket_start, PERCENTILES.map(percentile)))
    });
    per_bucket.collect()
}

fn build_table(buckets: &Buckets<'_, '_>) -> CaptionedTable {
    let mut table =
        CaptionedTable::new_numeric("Latency of successful operations, by start time", &["from", "p50", "p95", "p99"]);
    for (bucket_start, quantiles) in percentiles_by_bucket(buckets) {
        table.add_row(
            std::iter::once(formatting::format_timestamp(bucket_start)).chain(quantiles.map(formatting::format_millis)),
        );
    }
    table
}

fn render_chart(
    context: &ReportContext<'_>,
    buckets: &Buckets<'_, '_>,
    samples: &[Sample<'_>],
    sample_stride: usize,
) -> Html {
    let max_latency = samples.iter().map(|(_, latency)| *latency).max().unwrap_or_default();
    let decades = decade_count(max_latency);
    let axis = Axis::new(Duration::ZERO, context.end);
    let bottom = axis.plot_top(context) + PLOT_HEIGHT;
    let latency_to_y = |latency: Duration| bottom - log_height(latency, decades.into());
    let quantiles = percentiles_by_bucket(buckets);
    let plot = html! {
        @for decade in 0..=decades {
            @let grid_y = bottom - PLOT_HEIGHT * u64::from(decade) / u64::from(decades);
            line.grid x1=(PLOT_LEFT) y1=(grid_y) x2=(PLOT_RIGHT) y2=(grid_y) {}
            text.lanelabel x="4" y=(grid_y + 4) { (formatting::format_duration(Duration::from_millis(10_u64.pow(decade)))) }
        }
        @for class in OUTCOME_CLASSES {
            @let shown = samples.iter().step_by(sample_stride).filter(|(operation, _)| formatting::outcome_class(operation) == class);
            (render_dots(class, shown.map(|(operation, latency)| (axis.x(operation.invocation().time), latency_to_y(*latency)))))
        }
        @for (index, percent) in PERCENTILES.iter().enumerate() {
            path class=(format!("quantile p{percent}")) d=(percentile_path(&axis, buckets.width, &quantiles, index, latency_to_y)) {}
        }
    };
    render_run_chart(context, &axis, bottom, "latency", "Latency over time", &plot)
}

/// Returns the SVG path for one percentile. The path has one horizontal step per time bucket, and a gap for buckets
/// without a successful operation.
fn percentile_path(
    axis: &Axis,
    bucket_width: Duration,
    quantiles: &[(Duration, [Duration; 3])],
    percentile_index: usize,
    latency_to_y: impl Fn(Duration) -> u64,
) -> String {
    let mut path = String::new();
    let mut previous_end = None;
    for (bucket_start, quantiles) in quantiles {
        let path_command = if previous_end == Some(*bucket_start) { 'L' } else { 'M' };
        previous_end = Some(*bucket_start + bucket_width);
        let _infallible = write!(
            path,
            "{path_command}{} {}H{}",
            axis.x(*bucket_start),
            latency_to_y(quantiles[percentile_index]),
            axis.x(*bucket_start + bucket_width)
        );
    }
    path
}

/// Returns the number of powers of ten, starting at 1 ms, that the y axis needs to cover `max_latency`.
fn decade_count(max_latency: Duration) -> u32 {
    (1..9).find(|&decade| max_latency.as_millis() <= 10_u128.pow(decade)).unwrap_or(9)
}

/// Returns the height of a latency on the logarithmic scale. The logarithm is interpolated linearly between powers of
/// two, using integer arithmetic so that the result is the same on every platform.
fn log_height(latency: Duration, decades: u64) -> u64 {
    let micros = latency.as_micros().clamp(1000, 1_000_000_000_000);
    let scaled_millis = micros * 1024 / 1000;
    let exponent = u64::from(scaled_millis.ilog2()) - 10;
    let fraction = u64::try_from((scaled_millis << 10 >> (exponent + 10)) - 1024).expect("the fraction is below 1024");
    // One power of ten equals 3.3219 powers of two, and 3.3219 * 1024 is about 3402.
    ((exponent * 1024 + fraction) * PLOT_HEIGHT / (decades * 3402)).min(PLOT_HEIGHT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn powers_of_ten_are_evenly_spaced() {
        let plotted_heights: Vec<u64> =
            [1, 10, 100, 1000].map(|millis| log_height(Duration::from_millis(millis), 3)).to_vec();
        for (height, expected_height) in
            plotted_heights.iter().zip([0, PLOT_HEIGHT / 3, 2 * PLOT_HEIGHT / 3, PLOT_HEIGHT])
        {
            assert!(height.abs_diff(expected_height) <= 2, "{height} and {expected_height}");
        }
    }
}
