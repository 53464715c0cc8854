//! Fails one request between two nodes or the response to it, and counts the kinds of requests in a run.
//!
//! A fault acts on everything that the program sent together with the request, such as a whole Redis pipeline. The
//! response is the next data that the server sends on that connection.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_nemesis::{CallEffect, CallPhase, Fault};
use netsplit_processes::{End, OpenConnection, Way};

use super::NodeSets;
use super::request_names::Request;
use super::requests::RequestReader;
use crate::cluster::application::calls::{CallKind, ObservedCall};
use crate::plan::Plan;
use crate::recording::log::with_host;
use crate::simulate::processes::engine::ProgramsState;

/// The number of requests, keyed by caller, server, request name and kind.
type CallCounts = BTreeMap<(String, String, String, CallKind), u64>;

/// The maximum number of kinds of calls that a run counts. Paths that contain user names can have any number of forms.
const MAX_COUNTED_KINDS: usize = 500;

/// The number of readers above which the readers of closed connections are removed.
const MIN_READERS_FOR_CLEANUP: usize = 64;

thread_local! {
    /// The requests of the current run's main phase, if the run counts them. Each run has its own thread.
    static CALL_COUNTS: RefCell<Option<CallCounts>> = const { RefCell::new(None) };
}

/// Makes the next run on this thread count its calls.
pub(crate) fn start_counting_calls() {
    CALL_COUNTS.set(Some(CallCounts::new()));
}

/// Returns the calls that the run of `plan` on this thread made during its main phase.
pub(crate) fn take_counted_calls(plan: &Plan) -> Vec<ObservedCall> {
    let main_phase_ms = plan.length_ms - plan.start_ms;
    let to_call = |((caller, server, request, kind), count): (_, u64)| ObservedCall {
        caller,
        server,
        request,
        kind,
        interval_ms: main_phase_ms / count,
    };
    CALL_COUNTS.take().into_iter().flatten().map(to_call).collect()
}

/// The active `call` faults, and the state of the connections that they watch.
#[derive(Default)]
pub(super) struct CallFaults {
    /// Whether the run reads requests. A connection is read from its first byte, because a request can refer to a
    /// statement that was prepared earlier.
    reads_requests: bool,
    main_phase_length: Duration,
    /// The reader of each connection, keyed by the caller's end.
    readers: BTreeMap<End, RequestReader>,
    /// The number of readers after the last cleanup.
    live_reader_count: usize,
    active: BTreeMap<u32, CallFault>,
}

struct CallFault {
    link: NodeSets,
    pattern: String,
    phase: CallPhase,
    effect: CallEffect,
    progress: Progress,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Progress {
    /// The fault affects the request that reduces this count to zero.
    AwaitingRequest(u32),
    /// The request was sent, and the fault affects the next data from this end.
    AwaitingResponse(End),
    /// The fault has affected this connection.
    Applied(OpenConnection),
}

impl CallFaults {
    pub(super) fn new(plan: &Plan) -> CallFaults {
        let has_call_faults = plan.schedule.iter().any(|step| matches!(step.fault, Fault::Call { .. }));
        CallFaults {
            reads_requests: has_call_faults || CALL_COUNTS.with_borrow(Option::is_some),
            main_phase_length: Duration::from_millis(plan.length_ms - plan.start_ms),
            ..CallFaults::default()
        }
    }

    /// Starts to wait for the `nth` request on `link` that matches `pattern`.
    pub(super) fn begin(
        &mut self,
        step_id: u32,
        link: NodeSets,
        pattern: &str,
        nth: u32,
        (phase, effect): (CallPhase, CallEffect),
    ) {
        let progress = Progress::AwaitingRequest(nth);
        self.active.insert(step_id, CallFault { link, pattern: pattern.to_owned(), phase, effect, progress });
    }
}

impl CallFault {
    /// Counts the requests that a caller has sent together. Returns whether the fault's request is among them.
    fn count_requests(&mut self, requests: &[Request]) -> bool {
        let Progress::AwaitingRequest(remaining_count) = &mut self.progress else { return false };
        let match_count = requests.iter().filter(|request| request.matches(&self.pattern)).count();
        *remaining_count = remaining_count.saturating_sub(u32::try_from(match_count).unwrap_or(u32::MAX));
        match_count > 0 && *remaining_count == 0
    }
}

impl ProgramsState {
    /// Inspects the bytes that a program sent. Returns `true` if a fault discards them.
    pub(super) fn intercept_call(&mut self, end: End, bytes: &[u8]) -> bool {
        if !self.faults.calls.reads_requests {
            return false;
        }
        let Some(connection) = self.transport.connection_of(end) else { return false };
        let nodes = self.node_at(connection.caller_address).zip(self.node_at(connection.server_address));
        let Some((caller_index, server_index)) = nodes else { return false };
        let calls = &mut self.faults.calls;
        let reader = calls.readers.entry(connection.caller_end);
        let reader = reader.or_insert_with(|| RequestReader::new(connection.server_address.port()));
        let mut due_step_id = None;
        if end == connection.server_end {
            reader.read_from_server(bytes);
            let mut faults = calls.active.iter();
            due_step_id =
                faults.find(|(_, fault)| fault.progress == Progress::AwaitingResponse(end)).map(|(id, _)| *id);
        } else {
            let requests = reader.read_from_caller(bytes);
            for (&step_id, fault) in &mut calls.active {
                if connection.is_healthy
                    && fault.link.contains(caller_index, server_index)
                    && fault.count_requests(&requests)
                {
                    match fault.phase {
                        CallPhase::Request => due_step_id = due_step_id.or(Some(step_id)),
                        CallPhase::Response => fault.progress = Progress::AwaitingResponse(connection.server_end),
                    }
                }
            }
            self.count_call(caller_index, server_index, requests);
        }
        due_step_id.is_some_and(|step_id| self.apply_call_fault(step_id, &connection, end, caller_index))
    }

    /// Applies a fault to the message that `sender` has sent. Returns `true` if the message is discarded.
    fn apply_call_fault(
        &mut self,
        step_id: u32,
        connection: &OpenConnection,
        sender: End,
        caller_index: usize,
    ) -> bool {
        let Some(fault) = self.faults.calls.active.get_mut(&step_id) else { return false };
        fault.progress = Progress::Applied(*connection);
        let (effect, caller) = (fault.effect, self.nodes[caller_index].name.clone());
        let label = match (fault.phase, effect) {
            (CallPhase::Request, CallEffect::Delay) => "requests delayed",
            (CallPhase::Response, CallEffect::Delay) => "responses delayed",
            (CallPhase::Request, _) => "requests lost",
            (CallPhase::Response, _) => "responses lost",
        };
        with_host(&caller, || tracing::info!("nemesis: fault {step_id} hit a call to {}", connection.server_address));
        self.faults.count_effect(step_id, label);
        match effect {
            CallEffect::Reset => self.reset_connection(connection),
            CallEffect::Drop => self.silence_connection(connection),
            CallEffect::Delay => self.transport.force_way(sender, Way::Held),
            // The injector kills the caller after this simulation step. Until then the caller waits for its response.
            CallEffect::Crash => {
                self.silence_connection(connection);
                self.faults.count_effect(step_id, "callers killed");
                self.faults.take_down(step_id, &caller);
            }
        }
        matches!(effect, CallEffect::Reset | CallEffect::Crash)
    }

    /// Closes the connections of crashed callers, and forgets the connections that have ended.
    pub(super) fn poll_call_faults(&mut self) {
        let crashes = self.faults.calls.active.extract_if(.., |_, fault| {
            fault.effect == CallEffect::Crash && matches!(fault.progress, Progress::Applied(_))
        });
        for fault in crashes.map(|(_, fault)| fault).collect::<Vec<_>>() {
            self.release_call(&fault);
        }
        let CallFaults { readers, live_reader_count, .. } = &mut self.faults.calls;
        if readers.len() > MIN_READERS_FOR_CLEANUP.max(2 * *live_reader_count) {
            readers.retain(|end, _| self.transport.connection_of(*end).is_some());
            *live_reader_count = readers.len();
        }
    }

    /// Ends a fault, which delivers a delayed message or resets a silent connection.
    pub(super) fn end_call_fault(&mut self, step_id: u32) {
        if let Some(fault) = self.faults.calls.active.remove(&step_id) {
            self.release_call(&fault);
        }
    }

    fn release_call(&mut self, fault: &CallFault) {
        let Progress::Applied(connection) = fault.progress else { return };
        match (fault.effect, fault.phase) {
            (CallEffect::Delay, CallPhase::Request) => self.transport.force_way(connection.caller_end, Way::Open),
            (CallEffect::Delay, CallPhase::Response) => self.transport.force_way(connection.server_end, Way::Open),
            (CallEffect::Reset | CallEffect::Drop | CallEffect::Crash, _) => self.reset_connection(&connection),
        }
    }

    /// Counts the most significant of the requests that a caller has sent together, if the run counts calls.
    fn count_call(&self, caller_index: usize, server_index: usize, requests: Vec<Request>) {
        let request = requests.into_iter().min_by_key(|request| request.kind);
        let start = self.services.main_phase_start;
        let Some(Request { name, kind }) =
            request.filter(|_| (start..start + self.faults.calls.main_phase_length).contains(&self.engine.now()))
        else {
            return;
        };
        CALL_COUNTS.with_borrow_mut(|counts| {
            let Some(counts) = counts else { return };
            let key = (self.nodes[caller_index].name.clone(), self.nodes[server_index].name.clone(), name, kind);
            if counts.len() < MAX_COUNTED_KINDS || counts.contains_key(&key) {
                *counts.entry(key).or_default() += 1;
            }
        });
    }
}
