//! Places the contents of the figure: a column for the clients and for each host, and a row for each moment.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use netsplit_runtime::annotations::storage::Version;
use netsplit_runtime::causes::Wakeup;

use super::columns::{self, Column};
use super::labels;
use super::lanes::{self, Bar, BarKind, Lane};
use super::rows::{Moment, Phase, RowBuilder, Rows};
use crate::plan::CLIENTS;
use crate::report::facts::account::lineage::CausedMessage;
use crate::report::facts::account::{Account, FactKind};
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::{blockages, target_hosts};
use crate::report::facts::replicas::overlaps;
use crate::report::rendering::figures::axis::text_width;
use crate::report::sentences::step::Step;
use crate::report::sentences::value_names::ValueNames;

/// The width of the margin that has the times and the numbers of the steps.
pub(super) const MARGIN: u64 = 76;
const MIN_WIDTH: u64 = 440;
const MIN_COLUMN_WIDTH: u64 = 58;
const HEADER_HEIGHT: u64 = 24;
const TRACK_WIDTH: u64 = 12;
const OPERATION_WIDTH: u64 = 6;
const HUE_COUNT: usize = 8;
const MAX_ARROWS: usize = 64;
/// A longer label is wrapped.
const MAX_LABEL_CHARS: usize = 46;
/// A longer label of a value is not repeated, because its color identifies the value.
const MAX_REPEATED_CHARS: usize = 14;

/// A rectangle that lasts from one moment to another.
pub(super) struct Strip {
    pub(super) left: u64,
    pub(super) width: u64,
    pub(super) moments: Range<Moment>,
    pub(super) class: String,
}

/// A text on a colored background.
pub(super) struct Label {
    pub(super) moment: Moment,
    /// The distance from the top of the moment's row.
    pub(super) offset: u64,
    pub(super) left: u64,
    pub(super) width: u64,
    pub(super) text: String,
    pub(super) class: String,
}

/// A message from one column to another.
pub(super) struct Arrow {
    pub(super) from_x: u64,
    pub(super) to_x: u64,
    pub(super) sent: Moment,
    pub(super) end: ArrowEnd,
    /// The partition that stopped or held up the message.
    pub(super) cut: Option<Cut>,
    pub(super) is_anomalous: bool,
    /// The decoded message.
    pub(super) title: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ArrowEnd {
    Arrival(Moment),
    /// The message was not read before the figure ends.
    Late,
    Lost,
}

/// A partition between two neighboring columns.
#[derive(Clone)]
pub(super) struct Cut {
    pub(super) x: u64,
    pub(super) moments: Range<Moment>,
}

/// The number of a step, in the margin.
pub(super) struct Number {
    pub(super) moment: Moment,
    pub(super) offset: u64,
    /// The column of the step's host.
    pub(super) host_x: Option<u64>,
    pub(super) is_deciding: bool,
}

/// The placed contents, each list in the order of drawing.
#[derive(Default)]
pub(super) struct Diagram {
    pub(super) width: u64,
    pub(super) columns: Vec<Column>,
    pub(super) strips: Vec<Strip>,
    pub(super) cuts: Vec<Cut>,
    pub(super) arrows: Vec<Arrow>,
    /// The points at which an operation read a replica.
    pub(super) readings: Vec<(u64, Moment)>,
    pub(super) labels: Vec<Label>,
    pub(super) numbers: Vec<Number>,
}

/// The time and the host of the first bar with each label and version. Only that bar gets the long form of the label.
type FirstTimes = BTreeMap<(String, Option<Version>), (Duration, String)>;

struct Builder<'a, 'r> {
    context: &'a ReportContext<'r>,
    account: &'a Account<'a>,
    names: &'a ValueNames,
    window: RangeInclusive<Duration>,
    diagram: Diagram,
    rows: RowBuilder,
    messages: Vec<&'a CausedMessage<'a>>,
    /// The texts of the values without a name, in the order of their colors.
    unnamed_values: Vec<String>,
    first_times: FirstTimes,
}

pub(super) fn build<'a>(
    context: &'a ReportContext<'_>,
    account: &'a Account<'a>,
    names: &'a ValueNames,
    steps: &[Step],
) -> (Diagram, Rows) {
    let period = account.period(context);
    let times = steps.iter().map(|step| step.at).chain([*period.start(), *period.end()]);
    let window = times.clone().min().unwrap_or_default()..=times.max().unwrap_or_default();
    let lanes = lanes::build(context, account, names, &window);
    let mut builder = Builder {
        context,
        account,
        names,
        window,
        diagram: Diagram::default(),
        rows: RowBuilder::default(),
        messages: account.messages.iter().collect(),
        unnamed_values: Vec::new(),
        first_times: find_first_times(&lanes),
    };

    builder.add_columns(&lanes);
    builder.add_faults();
    for lane in &lanes {
        builder.add_lane(lane);
    }
    builder.add_decisions();
    builder.add_cuts();
    builder.add_arrows();
    builder.add_operations();
    builder.add_readings();
    builder.add_numbers(steps);
    (builder.diagram, builder.rows.finish(HEADER_HEIGHT))
}

impl Builder<'_, '_> {
    fn x_of(&self, host: &str) -> Option<u64> {
        self.diagram.columns.iter().find(|column| column.name == host).map(|column| column.x)
    }

    /// Returns the center of the column from which `host` talks to `peer`. Clients are on the side of their node.
    fn x_toward(&self, host: &str, peer: &str) -> Option<u64> {
        let mut columns = self.diagram.columns.iter().filter(|column| column.name == host);
        columns.find(|column| column.side.iter().any(|own| own == peer)).map(|column| column.x).or(self.x_of(host))
    }

    fn column_width(&self) -> u64 {
        (self.diagram.width - MARGIN) / self.diagram.columns.len() as u64
    }

    /// Returns the moment of an event. Events before the window share the first rows, and later events have no row.
    fn add_moment(&mut self, at: Duration, phase: Phase) -> Moment {
        let moment = if at < *self.window.start() { (Duration::ZERO, phase) } else { (at, phase) };
        if at <= *self.window.end() {
            self.rows.add(moment);
        }
        moment
    }

    fn add_fault_period(&mut self, period: &Range<Duration>) -> Range<Moment> {
        self.add_moment(period.start, Phase::Fault)..self.add_moment(period.end, Phase::Fault)
    }

    fn add_strip(&mut self, center: u64, width: u64, moments: Range<Moment>, class: &str) {
        self.diagram.strips.push(Strip { left: center - width / 2, width, moments, class: class.to_owned() });
    }

    /// Adds a label around `center`, unless it is after the window.
    fn add_label(&mut self, moment: Moment, center: u64, text: &str, class: &str) {
        if moment.0 > *self.window.end() {
            return;
        }

        let mut lines = textwrap::wrap(text, MAX_LABEL_CHARS);
        let width = lines.iter().map(|line| label_width(line)).max().unwrap_or_default();
        let left = center.saturating_sub(width / 2).min(self.diagram.width.saturating_sub(width)).max(MARGIN);
        // The labels of a send are stacked from the bottom of their row.
        if moment.1 == Phase::Send {
            lines.reverse();
        }
        for line in lines {
            let offset = self.rows.reserve(moment, left, width);
            self.diagram.labels.push(Label { moment, offset, left, width, text: line.into(), class: class.to_owned() });
        }
    }

    fn add_columns(&mut self, lanes: &[Lane]) {
        let hosts: Vec<String> = lanes.iter().map(|lane| lane.name.clone()).collect();
        let operations = self.context.operations_at(&self.account.operations);
        let entry_nodes: Vec<&str> = operations.filter_map(|operation| operation.invocation().node).collect();
        self.diagram.columns = columns::arrange(self.context, &hosts, &entry_nodes, &self.window);

        let count = self.diagram.columns.len().max(1) as u64;
        let name_widths = hosts.iter().map(|host| label_width(host));
        let column_width = name_widths.fold((MIN_WIDTH - MARGIN) / count, u64::max).max(MIN_COLUMN_WIDTH);
        self.diagram.width = MARGIN + column_width * count;
        for (index, column) in (0..).zip(&mut self.diagram.columns) {
            column.x = MARGIN + column_width * index + column_width / 2;
        }
    }

    /// Labels the faults that do not stop a process, and shades their hosts.
    fn add_faults(&mut self) {
        for fault in self.context.faults() {
            let step = self.context.fault_step(fault.step_id);
            let Some(step) = step.filter(|step| !step.fault.stops_processes()) else { continue };
            let period = fault.start_time..fault.end_time;
            if !overlaps(&period, &self.window) {
                continue;
            }

            let targets: Vec<u64> =
                target_hosts(self.context, step).iter().filter_map(|host| self.x_of(host)).collect();
            let moments = self.add_fault_period(&period);
            let is_partition = ["partition", "one-way", "flapping"].contains(&step.fault.family());
            for x in targets.iter().filter(|_| !is_partition) {
                self.add_strip(*x, self.column_width(), moments.clone(), "band");
            }

            let center = targets.first().copied().unwrap_or(MARGIN.midpoint(self.diagram.width));
            self.add_label(moments.start, center, &fault.label, "fault");
            if is_partition {
                self.add_label(moments.end, center, "healed", "fault");
            }
        }
    }

    /// Labels the decisions of the hosts if the figure has no operations, which would otherwise show their effects.
    fn add_decisions(&mut self) {
        let account = self.account;
        for fact in account.facts.iter().filter(|_| account.operations.is_empty()) {
            if let (FactKind::Decided(text), Some(x)) = (&fact.kind, self.x_of(&fact.hosts[0])) {
                let moment = self.add_moment(fact.at, Phase::Change);
                self.add_label(moment, x, text, "role");
            }
        }
    }

    /// Draws a line between two sides while their link is blocked. If a message of the figure gets past that place, as with a
    /// bridge or a one-way partition, only the stopped messages get a piece of the line.
    fn add_cuts(&mut self) {
        let mut cuts = Vec::new();
        for pair in self.diagram.columns.windows(2).filter(|pair| pair[0].side != pair[1].side) {
            let [left, right] = [&pair[0].side[0], &pair[1].side[0]];
            let periods = blockages(self.context, left, right).iter().chain(blockages(self.context, right, left));
            cuts.extend(periods.map(|period| (pair[0].x.midpoint(pair[1].x), period)));
        }
        cuts.sort_by_key(|(x, period)| (*x, period.start));
        cuts.dedup();

        for (x, period) in cuts {
            let is_crossed = self.messages.iter().any(|message| {
                let is_during =
                    message.sent_at < period.end && message.arrival_time().is_some_and(|at| period.start < at);
                let is_across = self.ends(message).is_some_and(|(from, to)| (from < x) != (to < x));
                is_during && is_across && message.stopped_by.is_none()
            });
            if overlaps(period, &self.window) && !is_crossed {
                let moments = self.add_fault_period(period);
                self.diagram.cuts.push(Cut { x, moments });
            }
        }
    }

    /// Returns the columns of the sender and the receiver.
    fn ends(&self, message: &CausedMessage<'_>) -> Option<(u64, u64)> {
        self.x_toward(message.sender, message.receiver).zip(self.x_toward(message.receiver, message.sender))
    }

    fn add_lane(&mut self, lane: &Lane) {
        let center = self.x_of(&lane.name).expect("every lane has a column");
        for (period, fault) in &lane.outages {
            let moments = self.add_fault_period(period);
            self.add_strip(center, self.column_width() - 8, moments.clone(), "band");
            self.add_label(moments.start, center, fault, "fault");
            self.add_label(moments.end, center, "restarted", "fault");
        }

        let track_count = lane.tracks.len() as u64;
        let track_width = TRACK_WIDTH.min((self.column_width() - 8) / track_count.max(1)).max(3);
        for (index, track) in (0..).zip(&lane.tracks) {
            let x = center + track_width * index + track_width / 2 - track_width * track_count / 2;
            for bar in track {
                self.add_bar(lane, bar, x, track_width - 2);
            }
        }
    }

    fn add_bar(&mut self, lane: &Lane, bar: &Bar, x: u64, width: u64) {
        let start = self.add_moment(bar.period.start, Phase::Change);
        let end_of = |builder: &mut Self, at: Duration| {
            let is_stop = lane.outages.iter().any(|(period, _)| period.start == at);
            builder.add_moment(at, if is_stop { Phase::Fault } else { Phase::Change })
        };
        let class = match &bar.kind {
            BarKind::Role => "role".to_owned(),
            BarKind::Value(text) => format!("value hue{}", self.hue_of(text)),
            BarKind::Removal | BarKind::Summary => "value".to_owned(),
        };
        if bar.kind != BarKind::Removal {
            let end = end_of(self, bar.period.end);
            self.add_strip(x, width, start..end, &class);
        }
        if let Some(at) = bar.volatile_until.filter(|at| *at > bar.period.start) {
            let end = end_of(self, at.min(bar.period.end));
            self.add_strip(x, width, start..end, "volatile");
        }

        let is_change =
            self.window.contains(&bar.period.start) && bar.kind != BarKind::Summary && self.is_decisive(lane, bar);
        let reason = if is_change { self.explain_change(bar) } else { None };
        let is_first = self.first_times.get(&bar.label_and_version()) == Some(&(bar.period.start, lane.name.clone()));
        let version = bar.version.as_ref().filter(|_| is_first);
        let details: Vec<String> = version.map(ToString::to_string).into_iter().chain(reason).collect();
        let is_repeated =
            !is_first && matches!(bar.kind, BarKind::Value(_)) && bar.label.chars().count() > MAX_REPEATED_CHARS;
        let text = match details.as_slice() {
            [] if is_repeated => return,
            [] => bar.label.clone(),
            _ => format!("{} ({})", bar.label, details.join(", ")),
        };
        self.add_label(start, x, &text, &class);
    }

    /// Returns whether the change that started a bar leads to the deciding event, or brings the missed write too late.
    fn is_decisive(&self, lane: &Lane, bar: &Bar) -> bool {
        let Some(miss) = &self.account.miss else { return true };
        let start = bar.period.start;
        let since = self.context.operation(miss.write.operation()).map(|write| write.invocation().time);
        let is_arrival = miss.arrival.as_ref().is_some_and(|arrival| arrival.host == lane.name && arrival.at == start);
        is_arrival
            || bar.kind != BarKind::Role && miss.involves(&lane.name) && since <= Some(start) && start <= miss.time()
    }

    /// Shows the message that caused a change. If there is no arrow for it, returns the reason in words.
    fn explain_change(&mut self, bar: &Bar) -> Option<String> {
        let message = self.account.lineage.trigger(bar.parents);
        match (bar.parents.wakeup, message) {
            (Some(Wakeup::Timer(name)), _) => Some(name.to_owned()),
            (Some(Wakeup::Start), _) => Some("at startup".to_owned()),
            (_, Some(message)) => {
                let sender = message.sender;
                let is_drawn = self.messages.iter().any(|drawn| drawn.position == message.position);
                let is_foreign = sender == CLIENTS && !is_drawn;
                if is_foreign || self.x_of(sender).is_none() || (!is_drawn && self.messages.len() >= MAX_ARROWS) {
                    return Some(format!("after a message from {sender}"));
                }
                self.messages.extend((!is_drawn).then_some(message));
                None
            }
            (_, None) => Some("cause not recorded".to_owned()),
        }
    }

    fn hue_of(&mut self, text: &str) -> usize {
        if let Some(named) = self.names.get(text) {
            return named.position;
        }
        let position = self.unnamed_values.iter().position(|other| other == text).unwrap_or_else(|| {
            self.unnamed_values.push(text.to_owned());
            self.unnamed_values.len() - 1
        });
        let free_count = HUE_COUNT.saturating_sub(self.names.all().len()).max(1);
        HUE_COUNT - free_count + position % free_count
    }

    fn add_arrows(&mut self) {
        let mut labeled_sends = BTreeSet::new();
        for message in self.messages.clone().into_iter().take(MAX_ARROWS) {
            let Some((from_x, to_x)) = self.ends(message) else { continue };
            let operation = self.context.operation(message.parents.operation);
            let is_anomalous = message.receiver == CLIENTS
                && message.parents.operation == self.context.culprit()
                && operation.is_some();
            let text = match operation {
                Some(operation) if message.sender == CLIENTS => labels::request(self.names, operation),
                Some(operation) if message.receiver == CLIENTS => labels::response(self.account, self.names, operation),
                _ => message.label.clone().unwrap_or_else(|| labels::message(self.account, self.names, message)),
            };

            let sent = self.add_moment(message.sent_at, Phase::Send);
            let end = match message.arrival_time() {
                Some(at) if at <= *self.window.end() => ArrowEnd::Arrival(self.add_moment(at, Phase::Change)),
                _ if message.stopped_by.is_some() => ArrowEnd::Lost,
                _ => ArrowEnd::Late,
            };
            let cut = self.find_cut(message, from_x, to_x);
            self.diagram.arrows.push(Arrow { from_x, to_x, sent, end, cut, is_anomalous, title: message.text() });

            // One label serves for a broadcast.
            let is_rightward = from_x < to_x;
            if labeled_sends.insert((sent, from_x, is_rightward, text.clone())) {
                let distance = label_width(&text) / 2 + TRACK_WIDTH;
                let center = if is_rightward { from_x + distance } else { from_x.saturating_sub(distance) };
                self.add_label(sent, center, &text, if is_anomalous { "wrong" } else { "note" });
            }
        }
    }

    /// Returns the line at which a partition stopped a message, and adds a piece of it if there is none.
    fn find_cut(&mut self, message: &CausedMessage<'_>, from_x: u64, to_x: u64) -> Option<Cut> {
        let stop = message.stopped_by.filter(|stop| stop.family == "partition")?;
        let cuts = self
            .diagram
            .cuts
            .iter()
            .filter(|cut| (from_x < cut.x) != (to_x < cut.x) && cut.moments.end.0 == stop.until);
        if let Some(cut) = cuts.min_by_key(|cut| cut.x.abs_diff(from_x)) {
            return Some(cut.clone());
        }

        let x = if from_x < to_x { to_x - self.column_width() / 2 } else { to_x + self.column_width() / 2 };
        let sent = (message.sent_at, Phase::Send);
        self.diagram.cuts.push(Cut { x, moments: sent..sent });
        self.diagram.cuts.last().cloned()
    }

    /// Adds a bar for each operation. Its request and its response get a label here if they have no arrow.
    fn add_operations(&mut self) {
        let mut track_ends: Vec<Duration> = Vec::new();
        for operation in self.context.operations_at(&self.account.operations) {
            let node = operation.node();
            let Some(center) = self.x_toward(CLIENTS, node) else { continue };
            let start = operation.invocation().time;
            let end = operation.completion().map_or(self.context.end, |completion| completion.time);
            let track = track_ends.iter().position(|track_end| *track_end <= start).unwrap_or(track_ends.len());
            track_ends.resize(track_ends.len().max(track + 1), end);
            track_ends[track] = end;

            let is_anomalous = Some(operation.index()) == self.context.culprit();
            let moments = self.add_moment(start, Phase::Send)..self.add_moment(end, Phase::Change);
            let x = center.saturating_sub(track as u64 * (OPERATION_WIDTH + 2)).max(MARGIN);
            self.add_strip(
                x,
                OPERATION_WIDTH,
                moments.clone(),
                if is_anomalous { "request anomalous" } else { "request" },
            );

            let own_messages = self
                .messages
                .iter()
                .take(MAX_ARROWS)
                .filter(|message| message.parents.operation == Some(operation.index()));
            let links: Vec<[&str; 2]> = own_messages.map(|message| [message.sender, message.receiver]).collect();
            if links.iter().all(|[sender, _]| *sender != CLIENTS) {
                self.add_label(moments.start, x, &labels::request(self.names, operation), "note");
            }
            if links.iter().all(|[_, receiver]| *receiver != CLIENTS) {
                let text = labels::response(self.account, self.names, operation);
                self.add_label(moments.end, x, &text, if is_anomalous { "wrong" } else { "note" });
            }
        }
    }

    fn add_readings(&mut self) {
        for reading in self.account.readings() {
            let moment = self.add_moment(reading.at, Phase::Change);
            self.diagram.readings.extend(self.x_of(&reading.host).map(|x| (x, moment)));
        }
    }

    /// Puts the number of each step next to the fault, the change or the response that it describes.
    fn add_numbers(&mut self, steps: &[Step]) {
        for step in steps {
            let host_x = step.host.as_ref().and_then(|host| self.x_of(host));
            let has_label = |phase: &Phase| self.diagram.labels.iter().any(|label| label.moment == (step.at, *phase));
            let phase = [Phase::Change, Phase::Fault, Phase::Send].into_iter().find(has_label).unwrap_or(Phase::Change);

            let moment = self.add_moment(step.at, phase);
            let offset = self.rows.reserve(moment, 0, MARGIN - 4);
            self.diagram.numbers.push(Number { moment, offset, host_x, is_deciding: step.is_deciding });
        }
    }
}

fn find_first_times(lanes: &[Lane]) -> FirstTimes {
    let mut bars: Vec<(&Bar, &String)> =
        lanes.iter().flat_map(|lane| lane.tracks.iter().flatten().map(|bar| (bar, &lane.name))).collect();
    bars.sort_by_key(|(bar, _)| Reverse(bar.period.start));
    bars.into_iter().map(|(bar, host)| (bar.label_and_version(), (bar.period.start, host.clone()))).collect()
}

/// Returns a slight overestimate of the width of a label with its padding.
fn label_width(text: &str) -> u64 {
    text_width(text) + 8
}
