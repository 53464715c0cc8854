//! The space-time diagram (Lamport 1978): a line for each host, an arrow for each message, around the witness.

use std::collections::BTreeSet;
use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::{Operation, Outcome};
use netsplit_nemesis::Step;

use super::axis::{Axis, LEFT, LINE, Levels, RIGHT, WIDTH, text_width};
use super::document::{Block, Scope};
use super::flights::{self, Fate, Flight, aimed_at, host};
use super::logged::Mark;
use super::story::Story;
use super::table::captioned::CaptionedTable;
use super::{logged, timeline, words};
use crate::plan::CLIENTS;

/// Beyond these, the figure and its table show less and say so.
const MOST_FLIGHTS: usize = 260;
const MOST_ROWS: usize = 40;
/// The distance between two hosts.
const LANE: u64 = 58;

/// A flight, and whether it belongs to an operation of the witness.
struct Shown<'a> {
    flight: Flight<'a>,
    is_own: bool,
    /// The client that asked or was answered with it, if its operation is of the witness.
    process: Option<u64>,
}

impl Shown<'_> {
    /// The lane of one of its ends.
    fn lane(&self, story: &Story<'_>, end: u16) -> String {
        match (host(story, end), self.process) {
            (CLIENTS, Some(process)) => client(process),
            (CLIENTS, None) => OTHER_CLIENTS.to_owned(),
            (node, _) => node.to_owned(),
        }
    }
}

/// The lane of those whose operations are not of the witness.
const OTHER_CLIENTS: &str = "other clients";

fn client(process: u64) -> String {
    format!("client {process}")
}

/// The figure and its table; `None` without a record of messages.
pub(super) fn blocks(story: &Story<'_>, operations: &[&Operation<'_>], scope: &Scope) -> Option<Vec<Block>> {
    if operations.is_empty() || story.recording.record.messages.is_empty() {
        return None;
    }
    let axis = Axis::around(timeline::spans(story, operations));
    let Seen { shown, left_out, alone } = seen(story, &axis, operations);
    let lanes = lanes(story, &shown, operations);
    let marks = logged::marks(story, &axis);
    let figure = drawn(story, &axis, &shown, &lanes, operations, scope, &marks);
    let mut caption = format!("{} {}", axis.describe(), legend(story, &axis, &shown, &lanes, &marks).join(" "));
    caption.push_str(&words::left_out(left_out, "other message"));
    let (description, folded) = (describe(&shown, story), table(story, &shown));
    let mut blocks = vec![Block::Text(description)];
    blocks.extend(alone.iter().take(8).map(|(index, node)| {
        Block::Text(format!(
            "{node} served #{index} from its local state, without exchanging a message with another node."
        ))
    }));
    blocks.extend([
        Block::Figure(figure, caption),
        Block::More("Messages as a table".to_owned(), vec![Block::Table(folded)]),
    ]);
    Some(blocks)
}

/// What the symbols mean that are in the figure.
fn legend(
    story: &Story<'_>,
    axis: &Axis,
    shown: &[Shown<'_>],
    lanes: &[String],
    marks: &[Mark<'_>],
) -> Vec<&'static str> {
    let has = |is: fn(&Shown<'_>) -> bool| shown.iter().any(is);
    let is_down = lanes.iter().any(|lane| !down(story, axis, lane).is_empty());
    let symbols = [
        (true, "Each horizontal line is a host. A message runs from its sender to the dot where it was received."),
        (
            has(|shown| !shown.is_own),
            "Dark messages belong to the counterexample or to the nodes that served it. Other messages are pale.",
        ),
        (has(|shown| matches!(shown.flight.fate, Fate::Held(_))), "A dashed amber message was delayed by a fault."),
        (has(|shown| matches!(shown.flight.fate, Fate::Lost)), "A red message that ends in a cross was lost."),
        (
            has(|shown| matches!(shown.flight.fate, Fate::Unread)),
            "A gray message that ends in a bar was never read, because the receiver timed out or the run ended.",
        ),
        (has(|shown| shown.flight.is_opening()), "A dotted message opens a connection."),
        (!marks.is_empty(), "A diamond is a log line."),
        (is_down, "A gray segment of a host's line means that the host was down."),
    ];
    symbols.into_iter().filter(|(is_there, _)| *is_there).map(|(_, meaning)| meaning).collect()
}

/// How the messages of the witness fared, in a sentence.
fn describe(shown: &[Shown<'_>], story: &Story<'_>) -> String {
    let count = |is: fn(&Fate) -> bool| shown.iter().filter(|shown| is(&shown.flight.fate)).count();
    let own = shown.iter().filter(|shown| shown.is_own).count();
    let lost = count(|fate| matches!(fate, Fate::Lost));
    let held = count(|fate| matches!(fate, Fate::Held(_)));
    let unread = count(|fate| matches!(fate, Fate::Unread));
    let bug_result = match (lost, held) {
        (0, 0) if story.case.schedule.is_empty() => "The run has no faults.".to_owned(),
        (0, 0) => "No fault affected them.".to_owned(),
        (lost, 0) => format!("Faults dropped {lost} of them."),
        (0, held) => format!("Faults delayed {held} of them."),
        (lost, held) => format!("Faults dropped {lost} of them and delayed {held}."),
    };
    let unread = if unread == 0 {
        String::new()
    } else {
        let were = if unread == 1 { "was" } else { "were" };
        format!(" Another {unread} {were} never read, because the receiver timed out or the run ended.")
    };
    format!(
        "The diagram shows {}, including {own} for the counterexample and the nodes that served it. \
         {bug_result}{unread}",
        words::count(shown.len(), "message")
    )
}

/// What is seen around the witness.
struct Seen<'a> {
    /// The flights to show: those of the operations, then others, as far as there is room.
    shown: Vec<Shown<'a>>,
    left_out: usize,
    /// The operations that a node answered from what it had itself, with that node.
    alone: Vec<(u64, String)>,
}

fn seen<'a>(story: &Story<'a>, axis: &Axis, operations: &[&Operation<'_>]) -> Seen<'a> {
    let is_seen =
        |sent, arrived: Option<Duration>| axis.shows(sent, sent) || arrived.is_some_and(|at| axis.shows(at, at));
    let all = flights::of(story, is_seen);
    let calls: Vec<Call<'_>> = operations.iter().filter_map(|operation| Call::of(story, &all, operation)).collect();
    let alone = calls.iter().filter(|call| call.was_answered_alone(story, &all));
    let alone = alone.map(|call| (call.index, call.node.to_owned())).collect();
    let is_own: Vec<bool> = all.iter().map(|flight| calls.iter().any(|call| call.has(story, flight))).collect();
    let process = |flight: &Flight<'_>| {
        let is_client_s = [flight.from, flight.to].iter().any(|&at| host(story, at) == CLIENTS);
        calls.iter().find(|call| is_client_s && call.has(story, flight)).map(|call| call.process)
    };
    let mut order: Vec<usize> = (0..all.len()).collect();
    order.sort_by_key(|&at| (!is_own[at], matches!(all[at].fate, Fate::Arrived(_)), at));
    let left_out = order.len().saturating_sub(MOST_FLIGHTS);
    order.truncate(MOST_FLIGHTS);
    order.sort_unstable();
    let shown = order
        .into_iter()
        .map(|at| Shown { flight: all[at].clone(), is_own: is_own[at], process: process(&all[at]) })
        .collect();
    Seen { shown, left_out, alone }
}

/// An operation as the network sees it: its node, its time, and the port of the connection that carried it.
struct Call<'a> {
    index: u64,
    process: u64,
    is_answered: bool,
    node: &'a str,
    from: Duration,
    to: Duration,
    port: Option<u16>,
}

impl<'a> Call<'a> {
    /// Its connection is one between the clients and its node on which something was asked in its time, and on which
    /// something was answered at its end, if it was answered.
    fn of(story: &Story<'_>, flights: &[Flight<'_>], operation: &Operation<'a>) -> Option<Call<'a>> {
        let node = operation.invocation.node.as_deref()?;
        let from = operation.invocation.time;
        let to = operation.completion.map_or(from, |event| event.time);
        let port = |flight: &Flight<'_>| flight.connection.0;
        let between =
            |flight: &&Flight<'_>, a: &str, b: &str| host(story, flight.from) == a && host(story, flight.to) == b;
        let asked = |flight: &&Flight<'_>| between(flight, CLIENTS, node) && flight.sent >= from && flight.sent <= to;
        let answered = |flight: &&Flight<'_>| between(flight, node, CLIENTS) && flight.arrived() == Some(to);
        let answers: BTreeSet<u16> = flights.iter().filter(answered).map(port).collect();
        let mut questions = flights.iter().filter(|flight| !flight.is_opening()).filter(asked).map(port);
        let port = questions.find(|port| answers.is_empty() || answers.contains(port));
        let is_answered = matches!(operation.outcome(), Outcome::Ok(_));
        Some(Call { index: operation.index(), process: operation.process(), is_answered, node, from, to, port })
    }

    /// Whether its node answered it without a message to or from any host but the clients': from what it had itself.
    fn was_answered_alone(&self, story: &Story<'_>, flights: &[Flight<'_>]) -> bool {
        let is_seen_whole = self.to.saturating_sub(self.from) <= timeline::LONG;
        let own = || flights.iter().filter(|flight| self.has(story, flight));
        let is_client_s = |flight: &Flight<'_>| [flight.from, flight.to].iter().any(|&at| host(story, at) == CLIENTS);
        self.is_answered && is_seen_whole && own().next().is_some() && own().all(is_client_s)
    }

    /// Whether a flight is its question or its answer, or passes between its node and other hosts meanwhile.
    fn has(&self, story: &Story<'_>, flight: &Flight<'_>) -> bool {
        let ends = [host(story, flight.from), host(story, flight.to)];
        let is_client_s = ends.contains(&CLIENTS);
        // what a client sends at the end is its next question
        let during = flight.sent >= self.from && (flight.sent < self.to || self.to == self.from);
        during && ends.contains(&self.node) && (!is_client_s || self.port == Some(flight.connection.0))
    }
}

/// The lanes: the clients of the witness on top, then the others, then the nodes that are named in the witness or in a message.
fn lanes(story: &Story<'_>, shown: &[Shown<'_>], operations: &[&Operation<'_>]) -> Vec<String> {
    let ends = shown.iter().flat_map(|shown| [shown.flight.from, shown.flight.to].map(|end| shown.lane(story, end)));
    let named: BTreeSet<String> = ends
        .chain(operations.iter().filter_map(|operation| operation.invocation.node.as_deref().map(str::to_owned)))
        .collect();
    let processes: BTreeSet<u64> = operations.iter().map(|operation| operation.process()).collect();
    let mut hosts: Vec<&str> = story.recording.record.hosts.iter().map(AsRef::as_ref).collect();
    let cluster = story.case.cluster().hosts();
    hosts.sort_by_key(|host| cluster.iter().position(|known| known == host));
    let others = std::iter::once(OTHER_CLIENTS).chain(hosts).filter(|name| named.contains(*name));
    processes.into_iter().map(client).chain(others.map(str::to_owned)).collect()
}

fn drawn(
    story: &Story<'_>,
    axis: &Axis,
    shown: &[Shown<'_>],
    lanes: &[String],
    operations: &[&Operation<'_>],
    scope: &Scope,
    marks: &[Mark<'_>],
) -> Markup {
    let mut levels = Levels::default();
    let asked: Vec<(u64, u64, String, &Operation<'_>)> = operations
        .iter()
        .map(|operation| {
            let label = format!("#{} {}", operation.index(), operation.f());
            let x = axis.x(operation.invocation.time).min(RIGHT - text_width(&label)).max(LEFT);
            (x, levels.place(x, x + text_width(&label)), label, *operation)
        })
        .collect();
    let top = 8 + axis.band_lines(story) * LINE;
    let first = top + levels.used() * LINE + 24;
    let y = |name: &str| first + LANE * lanes.iter().position(|lane| lane == name).unwrap_or(0) as u64;
    let bottom = first + LANE * (lanes.len() as u64).saturating_sub(1) + 16;
    let id = format!("{}-messages", scope.prefix);
    html! {
        svg.zoomable viewBox=(format!("0 0 {WIDTH} {}", bottom + 22)) role="group" aria-labelledby=(format!("{id}-title")) aria-describedby=(format!("{id}-desc")) {
            title id=(format!("{id}-title")) { "Space-time diagram of the messages around the counterexample" }
            desc id=(format!("{id}-desc")) { "Each horizontal line is a host, and each slanted line is a message. " (axis.describe()) " The table below has the same data." }
            (axis.bands(story, 4, bottom))
            (axis.ticks(4, bottom))
            @for name in lanes {
                line.host x1=(LEFT) y1=(y(name)) x2=(RIGHT) y2=(y(name)) {}
                text.lanelabel x="4" y=(y(name) + 4) { (name) }
                @for (from, to) in down(story, axis, name) { line.down x1=(from) y1=(y(name)) x2=(to) y2=(y(name)) { title { (name) " is down" } } }
            }
            @for shown in shown { (arrow(story, axis, shown, &y)) }
            @for name in lanes { (logged::drawn(marks, axis, name, y(name))) }
            @for (x, level, label, operation) in &asked {
                @let name = format!("{}-{}", scope.prefix, operation.index());
                @let (from, to) = (axis.x(operation.invocation.time), axis.x(story.ends(operation)));
                a href=(format!("#{name}")) data-op=(name) {
                    rect class=(format!("bar {} told", words::class(operation))) x=(from) y=(y(&client(operation.process())) - 5) width=((to - from).max(4)) height="10" rx="2" {}
                    text.barlabel x=(x) y=(top + level * LINE + 14) { (label) }
                }
            }
        }
    }
}

/// The stretches of the axis in which a host is stopped.
fn down(story: &Story<'_>, axis: &Axis, name: &str) -> Vec<(u64, u64)> {
    let halts_it = |step: &&Step| step.fault.stops_processes() && aimed_at(story, step).iter().any(|host| host == name);
    let steps = story.case.schedule.iter().filter(halts_it).map(|step| story.recording.begun(step));
    let times = steps.map(|step| (step.at_ms.min(story.case.length_ms), step.ends_ms().min(story.case.length_ms)));
    let times = times.map(|(from, to)| (Duration::from_millis(from), Duration::from_millis(to)));
    times.filter(|(from, to)| axis.shows(*from, *to)).map(|(from, to)| (axis.x(from), axis.x(to))).collect()
}

fn arrow(story: &Story<'_>, axis: &Axis, shown: &Shown<'_>, y: &impl Fn(&str) -> u64) -> Markup {
    let flight = &shown.flight;
    let [y1, y2] = [flight.from, flight.to].map(|end| y(&shown.lane(story, end)));
    let x1 = axis.x(flight.sent);
    let fate = match flight.fate {
        Fate::Arrived(_) => "arrived",
        Fate::Held(_) => "held",
        Fate::Lost => "lost",
        Fate::Unread => "unread",
    };
    let opening = if flight.is_opening() { "opening" } else { "" };
    let own = if shown.is_own { "own" } else { "around" };
    // what never arrives ends on its way
    let (x2, y2) = match flight.arrived() {
        Some(at) => (axis.x(at).max(x1 + 1), y2),
        None => (x1 + 12, u64::midpoint(y1, y2)),
    };
    html! {
        g class=(format!("flight {fate} {own} {opening}")) {
            title { (describe_flight(story, flight)) }
            line x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
            @match flight.fate {
                Fate::Arrived(_) | Fate::Held(_) => { circle cx=(x2) cy=(y2) r="2" {} },
                Fate::Lost => { path d=(format!("M{} {}l8 8m0 -8l-8 8", x2.saturating_sub(4), y2.saturating_sub(4))) {} },
                Fate::Unread => { path d=(format!("M{} {}h8", x2.saturating_sub(4), y2)) {} },
            }
        }
    }
}

fn fate(flight: &Flight<'_>) -> String {
    match flight.fate {
        Fate::Arrived(at) => words::at(at),
        Fate::Held(at) => format!("delayed until {}", words::at(at)),
        Fate::Lost => "lost because of a fault".to_owned(),
        Fate::Unread => "never read (the receiver timed out or the run ended)".to_owned(),
    }
}

fn describe_flight(story: &Story<'_>, flight: &Flight<'_>) -> String {
    let (from, to) = (host(story, flight.from), host(story, flight.to));
    format!(
        "{from} → {to}, {}, sent {}, arrived: {}",
        words::clipped(&flight.text()),
        words::at(flight.sent),
        fate(flight)
    )
}

/// Those of the witness, and those that did not fare well.
fn table(story: &Story<'_>, shown: &[Shown<'_>]) -> CaptionedTable {
    let mut table = CaptionedTable::words(
        "Messages of the counterexample and messages affected by a fault",
        &["sent", "from", "to", "content", "arrived"],
    );
    for Shown { flight, .. } in
        shown.iter().filter(|shown| shown.is_own || !matches!(shown.flight.fate, Fate::Arrived(_)))
    {
        let (from, to) = (host(story, flight.from), host(story, flight.to));
        table.row([
            words::at(flight.sent),
            from.to_owned(),
            to.to_owned(),
            words::clipped(&flight.text()),
            fate(flight),
        ]);
    }
    table.at_most(MOST_ROWS)
}
