//! Fails one request between two nodes or the response to it.
//!
//! A fault acts on everything that the program sent together with the request, such as a whole Redis pipeline. The
//! response is the next data that the server sends on that connection.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture::with_host;
use netsplit_nemesis::program_faults::split_partial;
use netsplit_nemesis::{CallEffect, CallPhase, Fault};
use netsplit_processes::{End, Event, Hosts, OpenConnection, Way};

use super::NodeSets;
use super::call_counts::CallCounts;
use super::error_responses::{ErrorResponse, build_error, replace_postgres_error};
use super::request_names::Request;
use super::requests::RequestReader;
use super::responses::ResponseReader;
use crate::simulate::processes::engine::ProgramsState;
use crate::simulate::run::Purpose;

/// The number of readers above which the readers of closed connections are removed.
const MIN_READERS_FOR_CLEANUP: usize = 64;

/// The active `call` faults, and the state of the connections that they watch.
#[derive(Default)]
pub(super) struct CallFaults {
    /// Whether the run reads requests. A connection is read from its first byte, because a request can refer to a
    /// statement that was prepared earlier.
    reads_requests: bool,
    /// The requests of the main phase, if the run counts them.
    pub(super) counts: Option<CallCounts>,
    main_phase_length: Duration,
    /// The reader of each connection, keyed by the caller's end.
    readers: BTreeMap<End, ConnectionReader>,
    /// The number of readers after the last cleanup.
    live_reader_count: usize,
    active: BTreeMap<u32, CallFault>,
    /// The ends of the connections that faults have closed, and whether each end has sent data since.
    closed_ends: BTreeMap<End, bool>,
}

/// Reads both directions of one connection.
struct ConnectionReader {
    requests: RequestReader,
    responses: ResponseReader,
    /// Whether the server is about to reject an [`ErrorResponse::FailingRequest`].
    awaits_rejection: bool,
}

struct CallFault {
    link: NodeSets,
    pattern: String,
    phase: CallPhase,
    effect: CallEffect,
    /// Whether only the start of the message arrives before the connection closes.
    is_partial: bool,
    progress: Progress,
    /// The error for the selected request, if the effect is [`CallEffect::Error`].
    error: Option<ErrorResponse>,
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
    pub(super) fn new(plan: &Plan, purpose: Purpose) -> CallFaults {
        let has_call_faults = plan.schedule.iter().any(|step| matches!(step.fault, Fault::Call { .. }));
        CallFaults {
            reads_requests: has_call_faults || purpose == Purpose::Probe,
            counts: (purpose == Purpose::Probe).then(CallCounts::default),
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
        let (is_partial, pattern) = split_partial(pattern);
        let (pattern, progress) = (pattern.to_owned(), Progress::AwaitingRequest(nth));
        self.active.insert(step_id, CallFault { link, pattern, phase, effect, is_partial, progress, error: None });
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

/// Returns the first half of a message. An HTTP message keeps its head, because every client notices if that is cut.
fn cut_short(message: &[u8]) -> Option<&[u8]> {
    let body_start = message.windows(4).position(|window| window == b"\r\n\r\n").map_or(0, |index| index + 4);
    (body_start < message.len()).then(|| &message[..body_start.midpoint(message.len())])
}

impl ProgramsState {
    /// Inspects the bytes that a program sent. Returns `true` if a fault has consumed them.
    pub(super) fn intercept_call(&mut self, end: End, bytes: &[u8]) -> bool {
        if !self.faults.calls.reads_requests {
            return false;
        }
        if let Some(has_sent_data) = self.faults.calls.closed_ends.get_mut(&end) {
            *has_sent_data = true;
            return true;
        }
        let Some(connection) = self.transport.connection_of(end) else { return false };
        let Some((caller_index, server_index)) = self.nodes_of(&connection) else { return false };
        let calls = &mut self.faults.calls;
        let reader = calls.readers.entry(connection.caller_end).or_insert_with(|| ConnectionReader {
            requests: RequestReader::new(connection.server_address.port()),
            responses: ResponseReader::default(),
            awaits_rejection: false,
        });
        if end == connection.server_end {
            reader.requests.read_from_server(bytes);
            reader.responses.read(reader.requests.protocol(), bytes);
            if reader.awaits_rejection
                && let Some(replacement) = replace_postgres_error(bytes)
            {
                reader.awaits_rejection = false;
                self.replace_message(end, bytes, end, replacement);
                return true;
            }
            let due_fault = calls.active.iter().find(|(_, fault)| fault.progress == Progress::AwaitingResponse(end));
            let due_step_id = due_fault.map(|(step_id, _)| *step_id);
            return due_step_id.is_some_and(|id| self.apply_call_fault(id, &connection, end, bytes, caller_index));
        }
        let batch = reader.requests.read_from_caller(bytes);
        let mut due_step_id = None;
        for (&step_id, fault) in &mut calls.active {
            if !connection.is_healthy
                || !fault.link.contains(caller_index, server_index)
                || !fault.count_requests(&batch.requests)
            {
                continue;
            }
            if fault.effect == CallEffect::Error {
                fault.error = build_error(fault.phase, &batch, bytes, &reader.responses);
                if fault.error.is_none() {
                    continue;
                }
            }
            match fault.phase {
                CallPhase::Request => due_step_id = due_step_id.or(Some(step_id)),
                CallPhase::Response => fault.progress = Progress::AwaitingResponse(connection.server_end),
            }
        }
        let start = self.services.main_phase_start;
        if let Some(counts) = &mut calls.counts
            && (start..start + calls.main_phase_length).contains(&self.engine.now())
        {
            let (caller, server) = (&self.nodes[caller_index].name, &self.nodes[server_index].name);
            counts.add(caller, server, &batch, bytes, &reader.responses);
        }
        let error = due_step_id.and_then(|step_id| calls.active[&step_id].error.as_ref());
        reader.awaits_rejection |= matches!(error, Some(ErrorResponse::FailingRequest(_)));
        if !matches!(error, Some(ErrorResponse::Reply(_))) {
            reader.responses.expect_responses(&batch);
        }
        due_step_id.is_some_and(|step_id| self.apply_call_fault(step_id, &connection, end, bytes, caller_index))
    }

    /// Applies a fault to the message that `sender` has sent. Returns `true` if the message is consumed.
    fn apply_call_fault(
        &mut self,
        step_id: u32,
        connection: &OpenConnection,
        sender: End,
        bytes: &[u8],
        caller_index: usize,
    ) -> bool {
        let Some(fault) = self.faults.calls.active.get_mut(&step_id) else { return false };
        // If a message has no body to cut yet, the fault waits for the next one.
        let Some(delivered_bytes) = (if fault.is_partial { cut_short(bytes) } else { Some(bytes) }) else {
            return false;
        };
        fault.progress = Progress::Applied(*connection);
        let (effect, error, caller) = (fault.effect, fault.error.take(), self.nodes[caller_index].name.clone());
        let label = match (fault.phase, effect) {
            (CallPhase::Request, CallEffect::Delay) => "requests delayed",
            (CallPhase::Response, CallEffect::Delay) => "responses delayed",
            (_, CallEffect::Error) => "error responses sent",
            (_, CallEffect::Close) => "connections closed",
            (CallPhase::Request, _) => "requests lost",
            (CallPhase::Response, _) => "responses lost",
        };
        let server = self.node_at(connection.server_address).map_or("a server", |index| &self.nodes[index].name);
        with_host(&caller, || tracing::info!("nemesis: the fault hit a call to {server} ({label})"));
        self.faults.count_effect(step_id, label);
        if matches!(effect, CallEffect::Reset | CallEffect::Crash) {
            self.transport.report_discarded_bytes(self.engine.now(), sender, bytes);
        }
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
            CallEffect::Close => {
                self.replace_message(sender, bytes, sender, delivered_bytes.to_vec());
                self.close_connection(connection);
            }
            CallEffect::Error => match error.expect("the fault selects only a request for which it has an error") {
                ErrorResponse::Reply(reply) => self.replace_message(sender, bytes, connection.server_end, reply),
                ErrorResponse::FailingRequest(request) => self.replace_message(sender, bytes, sender, request),
                ErrorResponse::Fatal(reply) => {
                    self.replace_message(sender, bytes, connection.server_end, reply);
                    self.close_connection(connection);
                }
            },
        }
        !matches!(effect, CallEffect::Drop | CallEffect::Delay)
    }

    /// Discards the `bytes` that `sender` has sent, and sends `new_bytes` from `new_sender`.
    fn replace_message(&mut self, sender: End, bytes: &[u8], new_sender: End, new_bytes: Vec<u8>) {
        // In real time, a program can send only a limited number of bytes that have not arrived.
        self.engine.arrived(sender, bytes.len());
        self.transmit(Event::Sent { end: new_sender, bytes: new_bytes });
    }

    /// Sends the end of the stream in both directions, after the data that is in flight.
    fn close_connection(&mut self, connection: &OpenConnection) {
        for end in [connection.caller_end, connection.server_end] {
            self.faults.calls.closed_ends.insert(end, false);
            self.transmit(Event::Finished { end });
        }
    }

    fn transmit(&mut self, event: Event) {
        self.transport.route_event(self.engine.now(), event, &mut self.links);
    }

    /// Closes the connections of crashed callers, and forgets the connections that have ended.
    pub(super) fn poll_call_faults(&mut self) {
        let crashes = self.faults.calls.active.extract_if(.., |_, fault| {
            fault.effect == CallEffect::Crash && matches!(fault.progress, Progress::Applied(_))
        });
        for fault in crashes.map(|(_, fault)| fault).collect::<Vec<_>>() {
            self.release_call(&fault);
        }
        // TCP responds with a reset to data on a closed connection. The reset must not overtake the last message.
        let is_due =
            |end: &End, has_sent_data: &mut bool| *has_sent_data && self.transport.connection_of(*end).is_none();
        let ends: Vec<End> = self.faults.calls.closed_ends.extract_if(.., is_due).map(|(end, _)| end).collect();
        for end in ends {
            if let Err(error) = self.engine.reset(end) {
                self.fail(error);
            }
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
            (CallEffect::Error | CallEffect::Close, _) => {}
        }
    }
}
