//! The outcomes chart, which shows the number of `ok`, `fail` and `info` operations in each time bucket.

use std::time::Duration;

use maud::{Html, html};
use netsplit_checker::Operation;

use super::axis::{Axis, WIDTH};
use crate::plan::to_millis;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting::{format_millis, format_timestamp, outcome_class};

/// The minimum width of a time bucket. The actual width is a multiple of this value.
const MIN_BUCKET_WIDTH_MS: u64 = 500;
const MAX_BUCKETS: u64 = 120;
/// The height of a chart's plot area, in SVG units.
pub(crate) const PLOT_HEIGHT: u64 = 150;

/// The outcome classes, in the order in which they are stacked in a bar from bottom to top.
pub(crate) const OUTCOME_CLASSES: [&str; 3] = ["ok", "fail", "info"];

/// The run's operations, grouped by invocation time into buckets of equal width.
pub(crate) struct Buckets<'s, 'a> {
    /// The duration of each bucket.
    pub(crate) width: Duration,
    /// The operations of each bucket, in chronological order of the buckets.
    operations_by_bucket: Vec<Vec<&'s Operation<'a>>>,
}

impl<'s, 'a> Buckets<'s, 'a> {
    /// Groups the run's operations into buckets. The number of buckets is limited so that each bar is wide enough to
    /// see.
    pub(crate) fn new(context: &'s ReportContext<'a>) -> Buckets<'s, 'a> {
        let end_ms = to_millis(context.end).max(1);
        let width_ms = MIN_BUCKET_WIDTH_MS * end_ms.div_ceil(MIN_BUCKET_WIDTH_MS * MAX_BUCKETS);
        let bucket_count = usize::try_from(end_ms / width_ms + 1).expect("there are few buckets");
        let mut operations_by_bucket = vec![Vec::new(); bucket_count];
        for operation in &context.operations {
            let index = operation.invocation().time.as_millis() / u128::from(width_ms);
            let index = usize::try_from(index).unwrap_or(usize::MAX).min(bucket_count - 1);
            operations_by_bucket[index].push(operation);
        }
        Buckets { width: Duration::from_millis(width_ms), operations_by_bucket }
    }

    /// Iterates over the buckets, yielding the start time and the operations of each bucket.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Duration, &[&'s Operation<'a>])> {
        (0..).zip(&self.operations_by_bucket).map(|(index, operations)| (self.width * index, operations.as_slice()))
    }
}

/// Counts the operations that ended with `ok`, `fail` and `info`, in that order.
pub(crate) fn count_outcomes(operations: &[&Operation<'_>]) -> [u64; 3] {
    OUTCOME_CLASSES.map(|class| operations.iter().filter(|own| outcome_class(own) == class).count() as u64)
}

/// Returns the chart and its data table.
pub(crate) fn subsection(context: &ReportContext<'_>) -> Block {
    let buckets = Buckets::new(context);
    let caption = format!(
        "Operations per {}, by start time. Each bar stacks ok, fail (hollow) and info (amber, dashed). Shaded \
         areas are faults, with dashed edges if the fault had no effect. All faults end at the dotted line ({}). \
         The settle time and the final reads follow.",
        format_millis(buckets.width),
        format_timestamp(context.heal_time())
    );
    Block::chart("Outcomes", render_chart(context, &buckets), caption, build_table(&buckets))
}

fn build_table(buckets: &Buckets<'_, '_>) -> CaptionedTable {
    let mut table = CaptionedTable::new_numeric("Operations by start time", &["from", "ok", "fail", "info"]);
    for (bucket_start, operations) in buckets.iter().filter(|(_, operations)| !operations.is_empty()) {
        table.add_row(
            std::iter::once(format_timestamp(bucket_start))
                .chain(count_outcomes(operations).map(|count| count.to_string())),
        );
    }
    table
}

fn render_chart(context: &ReportContext<'_>, buckets: &Buckets<'_, '_>) -> Html {
    let axis = Axis::new(Duration::ZERO, context.end);
    let bottom = axis.plot_top(context) + PLOT_HEIGHT;
    let max_count = buckets.operations_by_bucket.iter().map(Vec::len).max().unwrap_or(0).max(1) as u64;
    let count_to_height = |count: u64| count * (PLOT_HEIGHT - 8) / max_count;
    let plot = html! {
        text.lanelabel x="4" y=(bottom - count_to_height(max_count) + 5) { (max_count) " operations" }
        text.lanelabel x="4" y=(bottom) { "0" }
        @for (bucket_start, operations) in buckets.iter() {
            @let (x, end_x) = (axis.x(bucket_start), axis.x(bucket_start + buckets.width));
            @let counts = count_outcomes(operations);
            g {
                title { (format_timestamp(bucket_start)) ": " (counts[0]) " ok, " (counts[1]) " fail, " (counts[2]) " info" }
                @for (index, class) in OUTCOME_CLASSES.iter().enumerate() {
                    @let count_below: u64 = counts[..index].iter().sum();
                    @let bar_height = count_to_height(count_below + counts[index]) - count_to_height(count_below);
                    @if counts[index] > 0 {
                        rect class=(format!("bar {class}")) x=(x) y=(bottom - count_to_height(count_below) - bar_height.max(1)) width=(end_x.saturating_sub(x + 1).max(1)) height=(bar_height.max(1)) {}
                    }
                }
            }
        }
    };
    render_run_chart(context, &axis, bottom, "rates", "Outcomes over time", &plot)
}

/// Wraps `plot` in an SVG chart that spans the whole run, with the faults in the background. The caller must provide a
/// table with the same data.
pub(crate) fn render_run_chart(
    context: &ReportContext<'_>,
    axis: &Axis,
    bottom: u64,
    id: &str,
    title: &str,
    plot: &Html,
) -> Html {
    let body = html! {
        (axis.render_bands(context, 4, bottom))
        (axis.render_ticks(4, bottom))
        (axis.render_heal_line(context, bottom))
        (plot)
    };
    render_svg(axis, bottom, id, title, &body)
}

/// Wraps `content` in an SVG element with a title and a description.
pub(super) fn render_svg(axis: &Axis, bottom: u64, id: &str, title: &str, content: &Html) -> Html {
    html! {
        svg viewBox={ "0 0 " (WIDTH) " " (bottom + 22) } role="img" aria-labelledby={ (id) "-title " (id) "-desc" } {
            title id={ (id) "-title" } { (title) }
            desc id={ (id) "-desc" } { (axis.describe()) " The table below has the same data." }
            (content)
        }
    }
}
