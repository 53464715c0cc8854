//! Turns a recording into the data for `stage.js`: the view of each host over time, and the messages between the hosts.

use std::collections::BTreeSet;
use std::ops::Range;

use netsplit_checker::Value;
use netsplit_nemesis::Fault;
use netsplit_runtime::node::monitor::states::StateChange;
use serde::Serialize;

use super::step::URL_PREFIX;
use crate::lessons::messages::Message;
use crate::lessons::playback::{HostView, StoredValue, display_name, to_millis};
use crate::plan::CLIENTS;
use crate::report::context::ReportContext;
use crate::report::message_trace::{self, TracedMessage, host_name};

/// The number of stored values that fit into a host. The most recently changed ones are shown.
const MAX_SHOWN_VALUES: usize = 3;

#[derive(Serialize)]
pub(super) struct Timeline {
    /// The texts that the views and the messages refer to by position.
    values: Vec<String>,
    hosts: Vec<(String, Vec<(u64, HostView)>)>,
    messages: Vec<Message>,
}

/// A fault with its actual hosts and times.
pub(super) struct ActiveFault<'a> {
    fault: &'a Fault,
    hosts: Vec<String>,
    pub(super) period_ms: Range<u64>,
}

impl<'a> ActiveFault<'a> {
    pub(super) fn all(context: &ReportContext<'a>) -> Vec<ActiveFault<'a>> {
        let to_fault = |effect: &crate::judge::Effect| {
            let step = context.case.schedule.iter().find(|step| step.id == effect.step)?;
            let hosts = message_trace::target_hosts(context, step);
            Some(ActiveFault { fault: &step.fault, hosts, period_ms: effect.window_ms.0..effect.window_ms.1 })
        };
        context.results.effects.iter().filter_map(to_fault).collect()
    }

    /// Returns whether the fault stops the messages between two hosts, in at least one direction.
    pub(super) fn separates(&self, a: &String, b: &String) -> bool {
        match self.fault {
            Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => {
                let side_of = |host| sides.iter().position(|side| side.contains(host));
                side_of(a).zip(side_of(b)).is_some_and(|(side_a, side_b)| side_a != side_b)
            }
            Fault::CutLinks { links, .. } => links.iter().any(|(x, y)| (x, y) == (a, b) || (x, y) == (b, a)),
            Fault::OneWay { from, to } => from.contains(a) && to.contains(b) || from.contains(b) && to.contains(a),
            Fault::Isolate { .. } => self.hosts.contains(a) || self.hosts.contains(b),
            _ => false,
        }
    }

    fn stops(&self, host: &String) -> bool {
        self.fault.stops_processes() && self.hosts.contains(host)
    }

    /// Returns the word for the fault in the box of `host`.
    fn label(&self, host: &String) -> Option<&'static str> {
        match self.fault {
            Fault::Cut { sides, .. } => sides.iter().min_by_key(|side| side.len())?.contains(host).then_some("cut off"),
            _ if !self.hosts.contains(host) => None,
            Fault::Isolate { .. } => Some("cut off"),
            Fault::Crash { .. } => Some("✕ crashed"),
            Fault::PowerLoss { .. } => Some("✕ no power"),
            Fault::Skew { .. } => Some("wrong clock"),
            other => Some(other.family()),
        }
    }
}

impl Timeline {
    /// Collects the views and the messages of `period_ms`.
    pub(super) fn new(context: &ReportContext<'_>, faults: &[ActiveFault<'_>], period_ms: &Range<u64>) -> Timeline {
        let arguments = context.operations.iter().map(|operation| &operation.invocation.value);
        let mut timeline = Timeline { values: Vec::new(), hosts: Vec::new(), messages: Vec::new() };
        for page in arguments.filter_map(Value::as_text).filter_map(|url| url.strip_prefix(URL_PREFIX)) {
            timeline.intern(page);
        }
        let traces = message_trace::trace_messages(context, |sent_at, _| period_ms.contains(&to_millis(sent_at)));
        let messages = traces.iter().filter(|trace| !trace.is_connection_attempt());
        timeline.messages = messages.map(|trace| timeline.to_message(context, trace)).collect();
        for host in context.case.cluster().hosts() {
            let views = timeline.views(context, faults, &host, period_ms.end);
            timeline.hosts.push((display_name(&host), views));
        }
        timeline
    }

    /// Returns the most values that a host shows at one time.
    pub(super) fn max_shown_values(&self) -> usize {
        self.hosts.iter().flat_map(|(_, views)| views).map(|(_, view)| view.holds.len()).max().unwrap_or_default()
    }

    fn intern(&mut self, text: &str) -> usize {
        self.values.iter().position(|value| value == text).unwrap_or_else(|| {
            self.values.push(text.to_owned());
            self.values.len() - 1
        })
    }

    /// Labels a message with the page that it carries. Only the clients' other messages get a word.
    fn to_message(&self, context: &ReportContext<'_>, trace: &TracedMessage<'_>) -> Message {
        let ends = [trace.from, trace.to].map(|host| host_name(context, host));
        let text = trace.text().replace("%2F", "/").replace("%3A", ":");
        let value = first_page(&text).and_then(|page| self.values.iter().position(|value| value == page));
        let word = text.split_whitespace().find(|word| *word != "→" && ends.contains(&CLIENTS)).unwrap_or_default();
        Message::new(context, trace, ends.map(display_name), value, word.chars().take(8).collect())
    }

    fn views(
        &mut self,
        context: &ReportContext<'_>,
        faults: &[ActiveFault<'_>],
        host: &String,
        end_ms: u64,
    ) -> Vec<(u64, HostView)> {
        let states = || context.recording.states.iter().filter(|state| *state.node == **host);
        let fault_times = faults.iter().flat_map(|fault| [fault.period_ms.start, fault.period_ms.end]);
        let times: BTreeSet<u64> = states().map(|state| to_millis(state.at)).chain(fault_times).chain([0]).collect();
        let mut states = states().peekable();
        let mut role = "";
        let mut holds: Vec<StoredValue> = Vec::new();
        let mut views: Vec<(u64, HostView)> = Vec::new();
        for &time in times.range(..=end_ms) {
            // A recorded reset has no exact time, so the faults decide when a process forgets.
            let is_down = faults.iter().any(|fault| fault.stops(host) && fault.period_ms.contains(&time));
            while let Some(state) = states.next_if(|state| to_millis(state.at) <= time) {
                match &state.says {
                    StateChange::Role(text) => role = text,
                    StateChange::Holds(key, value) => self.store(&mut holds, key, value.as_deref()),
                    StateChange::Nothing => {}
                }
            }
            if is_down {
                role = "";
                holds.clear();
            }
            let typed_role = context.recording.typed_role(role);
            let active_faults = faults.iter().filter(|fault| fault.period_ms.contains(&time));
            let labels = [typed_role.map_or(role, |typed| &typed.name)].into_iter().filter(|name| !name.is_empty());
            let labels: Vec<&str> =
                labels.chain(active_faults.filter_map(|fault| -> Option<&str> { fault.label(host) })).collect();
            let view = HostView {
                role: labels.join(", "),
                is_leader: typed_role.is_some_and(|typed| typed.is_leader),
                is_inferred: false,
                holds: self.fit_into_host(&holds),
            };
            if views.last().is_none_or(|(_, last_view)| *last_view != view) {
                views.push((time, view));
            }
        }
        views
    }

    fn fit_into_host(&mut self, holds: &[StoredValue]) -> Vec<StoredValue> {
        if holds.len() <= MAX_SHOWN_VALUES {
            return holds.to_vec();
        }
        let (hidden, shown) = holds.split_at(holds.len() + 1 - MAX_SHOWN_VALUES);
        let value = self.intern(&format!("and {} more", hidden.len()));
        [shown, &[StoredValue { value, ..StoredValue::default() }]].concat()
    }

    fn store(&mut self, holds: &mut Vec<StoredValue>, key: &str, value: Option<&str>) {
        // Redis also stores the version of each link, and how often it was followed.
        if key.starts_with("redirects:") || key.starts_with("version:") {
            return;
        }
        let key = key.strip_prefix("link:").unwrap_or(key);
        holds.retain(|held| held.of != key);
        if let Some(text) = value {
            let value = self.intern(&netsplit_core::untrusted::sanitize(first_page(text).unwrap_or(text), 20));
            holds.push(StoredValue { value, of: key.to_owned(), version: String::new() });
        }
    }
}

/// Returns the page of the first URL in `text`.
fn first_page(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once(URL_PREFIX)?;
    rest.split(|c: char| !c.is_ascii_alphanumeric() && !"-_/".contains(c)).next()
}
