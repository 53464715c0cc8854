//! Finds HTTP requests that a program never completes, and counts the work that the programs do.
//!
//! A client closes its connection when a request times out, so the client cannot tell a slow response from a response
//! that never comes. netsplit therefore holds back the client's close until the program responds or closes the
//! connection itself. The client's timeouts and the history are not affected.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::family::Family;
use netsplit_nemesis::{CLIENTS, CutKind, Step};
use netsplit_processes::End;
use netsplit_runtime::net::message_log::now;
use tokio::sync::Notify;

use super::Programs;
use crate::config_types::ProgramPlan;

/// One in this many abandoned requests is closed immediately, so that the program's handling of disconnects also runs.
const CLOSE_ONE_IN: u64 = 4;

/// The maximum number of connections that are held open at a time.
const MAX_OPEN_REQUESTS: usize = 64;

/// The number of bytes of a request that are kept. A request with a longer head, which servers reject, is not watched.
const MAX_HEAD_BYTES: usize = 64 << 10;

/// The maximum length of a request's method and path in a finding, in characters.
const MAX_LINE_CHARS: usize = 200;

/// A shared handle to the observations that the recovery checks need from the programs.
#[derive(Clone, Default)]
pub(crate) struct RecoveryWatch(Rc<RefCell<WatchState>>);

#[derive(Default)]
struct WatchState {
    /// The time from which abandoned requests are held open, or `None` if they never are.
    hold_from: Option<Duration>,
    abandoned_count: u64,
    /// The requests that are held open, keyed by their position among the abandoned requests.
    open_requests: BTreeMap<u64, OpenRequest>,
    wakeups: u64,
}

/// A request that its client has abandoned and that the program has not completed.
#[derive(Clone, Debug)]
pub(crate) struct OpenRequest {
    pub(crate) node: String,
    /// The method and the path, such as `GET /orders`.
    pub(crate) line: String,
    pub(crate) sent_at: Duration,
}

impl Programs {
    /// Returns the observations for the recovery checks.
    pub(crate) fn recovery_watch(&self) -> RecoveryWatch {
        self.0.borrow().recovery_watch.clone()
    }

    /// Starts to watch the connection with the program's `endpoint`. Only connections from the clients are held open.
    pub(super) fn watch_connection(&self, endpoint: End) -> ConnectionWatch {
        let state = self.0.borrow();
        let connection = state.connections.get(&endpoint).filter(|connection| *connection.peer == *CLIENTS);
        let is_enabled = connection.is_some() && state.recovery_watch.0.borrow().hold_from.is_some();
        ConnectionWatch {
            watch: is_enabled.then(|| state.recovery_watch.clone()),
            node: connection.map_or_default(|connection| state.nodes[connection.node_index].name.clone()),
            request: RefCell::default(),
            responded: Notify::new(),
        }
    }
}

impl RecoveryWatch {
    pub(super) fn new(plan: &Plan) -> RecoveryWatch {
        let is_enabled = plan.recovery_settings().is_some_and(|settings| !settings.allow_hung_requests)
            && !leaves_half_open_connections(&plan.schedule);
        let hold_from = is_enabled.then(|| plan.main_phase().start);
        RecoveryWatch(Rc::new(RefCell::new(WatchState { hold_from, ..WatchState::default() })))
    }

    /// Records that a node ran during a simulation step.
    pub(super) fn count_wakeup(&self) {
        self.0.borrow_mut().wakeups += 1;
    }

    /// Returns the total number of simulation steps in which each node ran.
    pub(crate) fn wakeups(&self) -> u64 {
        self.0.borrow().wakeups
    }

    /// Returns the requests that are still open, oldest first.
    pub(crate) fn open_requests(&self) -> Vec<OpenRequest> {
        self.0.borrow().open_requests.values().cloned().collect()
    }
}

/// Returns whether a peer can vanish without its connections being closed. A program without a timeout then waits for
/// hours, as it would in production. That is common in correct programs, so it is not reported.
fn leaves_half_open_connections(schedule: &[Step]) -> bool {
    let drops_close_of = |kill: &Step| {
        let mut partitions = schedule.iter().filter(|step| step.fault.partition_kind() == Some(CutKind::Drop));
        partitions.any(|partition| partition.at_ms < kill.ends_ms() && kill.at_ms < partition.ends_ms())
    };
    schedule.iter().any(|step| {
        step.fault.class() == FaultClass::PowerOff
            || step.fault.family() == Family::NewAddress.name()
            || step.fault.kills_processes() && drops_close_of(step)
    })
}

/// Tracks the pending request on one connection.
pub(super) struct ConnectionWatch {
    /// The shared state, or `None` if this connection is never held open.
    watch: Option<RecoveryWatch>,
    node: String,
    request: RefCell<PendingRequest>,
    responded: Notify,
}

/// The bytes that the client has sent since the program last sent anything.
#[derive(Default)]
struct PendingRequest {
    prefix: Vec<u8>,
    size_bytes: usize,
    sent_at: Duration,
    /// The key in [`WatchState::open_requests`] while the request is held open.
    open_key: Option<u64>,
    /// Whether the program had already shut down its side, as a server does with an idle connection.
    follows_shutdown: bool,
}

impl ConnectionWatch {
    /// Records bytes from the client.
    pub(super) fn record_request(&self, bytes: &[u8]) {
        if self.watch.is_some() {
            let request = &mut *self.request.borrow_mut();
            request.prefix.extend(bytes.iter().take(MAX_HEAD_BYTES - request.prefix.len()));
            (request.size_bytes, request.sent_at) = (request.size_bytes + bytes.len(), now());
        }
    }

    /// Records that the program has sent bytes or closed the connection.
    pub(super) fn record_response(&self) {
        if let (Some(watch), Some(key)) = (&self.watch, self.request.take().open_key) {
            watch.0.borrow_mut().open_requests.remove(&key);
            self.responded.notify_one();
        }
    }

    /// Records that the program will send nothing more. It owes no response to a request that is still on its way.
    pub(super) fn record_shutdown(&self) {
        self.request.borrow_mut().follows_shutdown = true;
    }

    /// Waits until the client's close may be passed to the program.
    pub(super) async fn delay_close(&self) {
        if self.hold_open().is_some() {
            self.responded.notified().await;
        }
    }

    /// Registers the pending request as open. Returns `None` if there is no complete request, or if it is not sampled.
    fn hold_open(&self) -> Option<()> {
        let (state, request) = (&mut *self.watch.as_ref()?.0.borrow_mut(), &mut *self.request.borrow_mut());
        if now() < state.hold_from? || request.follows_shutdown {
            return None;
        }
        let line = parse_complete_request(&request.prefix, request.size_bytes)?;
        state.abandoned_count += 1;
        let key = state.abandoned_count;
        (!key.is_multiple_of(CLOSE_ONE_IN) && state.open_requests.len() < MAX_OPEN_REQUESTS).then(|| {
            state.open_requests.insert(key, OpenRequest { node: self.node.clone(), line, sent_at: request.sent_at });
            request.open_key = Some(key);
        })
    }
}

/// A connection that ends for any reason, such as a crash of the program, has no open request.
impl Drop for ConnectionWatch {
    fn drop(&mut self) {
        self.record_response();
    }
}

/// Returns the method and the path if `size_bytes` bytes that start with `prefix` are a complete HTTP request. A
/// program rightly keeps waiting for the rest of an incomplete request.
fn parse_complete_request(prefix: &[u8], size_bytes: usize) -> Option<String> {
    let mut headers = [httparse::EMPTY_HEADER; 100];
    let mut request = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(head_bytes) = request.parse(prefix).ok()? else { return None };
    let body_bytes = match request.headers.iter().find(|header| header.name.eq_ignore_ascii_case("content-length")) {
        Some(header) => str::from_utf8(header.value).ok()?.parse().ok()?,
        None => 0,
    };
    let line = format!("{} {}", request.method?, request.path?);
    (size_bytes.checked_sub(head_bytes) == Some(body_bytes)).then(|| sanitize(&line, MAX_LINE_CHARS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_http_request_can_hang() {
        let request = b"POST /a HTTP/1.1\r\nHost: n1\r\nContent-Length: 3\r\n\r\nabc";
        for length in 0..request.len() {
            assert_eq!(parse_complete_request(&request[..length], length), None, "{length} bytes");
        }
        assert_eq!(parse_complete_request(request, request.len()).as_deref(), Some("POST /a"));
        assert_eq!(parse_complete_request(b"GET / HTTP/1.1\r\n\r\n", 18).as_deref(), Some("GET /"));
        assert_eq!(parse_complete_request(b"*1\r\n$0\r\n\r\n", 10), None);
    }
}
