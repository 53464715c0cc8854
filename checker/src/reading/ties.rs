//! Orders the invocations and completions of operations by their times.
//!
//! Operations of different clients that share an endpoint are concurrent, and a client's own operations keep their
//! order. No sequence of events can express both if two clients each end one operation and begin another at the same
//! time. All invocations then come first, and the checkers take a client's own order from its process.

/// The end of an operation that never returned.
pub(crate) const NEVER: i64 = i64::MAX;

/// An operation with its times. The operations of a process must be in their order, and must not overlap.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) process: u64,
    pub(crate) start: i64,
    /// The time of the completion, or [`NEVER`].
    pub(crate) end: i64,
}

/// The invocation or the completion of the span at a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Endpoint {
    pub(crate) time: i64,
    pub(crate) is_completion: bool,
    pub(crate) span: u32,
}

/// Returns the endpoints of `spans` in the order of a history.
pub(crate) fn order_endpoints(spans: &[Span]) -> Vec<Endpoint> {
    let mut endpoints = Vec::with_capacity(2 * spans.len());
    let numbered = (0..).zip(spans);
    endpoints.extend(numbered.clone().map(|(span, Span { start, .. })| Endpoint {
        time: *start,
        is_completion: false,
        span,
    }));
    let returned = numbered.filter(|(_, span)| span.end != NEVER);
    endpoints.extend(returned.map(|(span, Span { end, .. })| Endpoint { time: *end, is_completion: true, span }));
    // The starts are usually in order, which the stable sort exploits.
    endpoints.sort();

    for tie in endpoints.chunk_by_mut(|first, second| first.time == second.time).filter(|tie| tie.len() > 1) {
        let process_of = |endpoint: &Endpoint| spans[endpoint.span as usize].process;
        if let Some(process) = only_continuing_process(tie, process_of) {
            // The other invocations come first, and the other completions come last.
            tie.sort_by_key(|endpoint| match (process_of(endpoint) == process, endpoint.is_completion) {
                (true, is_completion) => (1, endpoint.span, is_completion),
                (false, is_completion) => (if is_completion { 2 } else { 0 }, 0, false),
            });
        }
    }
    endpoints
}

/// Returns the process that has several operations in `tie`, if there is exactly one such process.
fn only_continuing_process(tie: &[Endpoint], process_of: impl Fn(&Endpoint) -> u64) -> Option<u64> {
    let mut operations: Vec<(u64, u32)> = tie.iter().map(|endpoint| (process_of(endpoint), endpoint.span)).collect();
    operations.sort_unstable();
    operations.dedup();

    let by_process = operations.chunk_by(|first, second| first.0 == second.0);
    let mut continuing = by_process.filter(|operations| operations.len() > 1).map(|operations| operations[0].0);
    continuing.next().filter(|_| continuing.next().is_none())
}
