//! Reconstructs the messages of a run: when each message was sent, and when it arrived or why it did not.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::causes::UnsentRequest;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::net::message_text;
use netsplit_runtime::platform::tcp_timers::MIN_RTO;

use super::context::ReportContext;
use super::deliveries::Deliveries;
use crate::plan::CLIENTS;
use crate::recording::Recording;
use crate::text::format_count;

/// The delivery outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryOutcome {
    /// The message was delivered at this time.
    Arrived(Duration),
    /// The message was delivered at this time, which is much later than expected, after a fault between the two hosts.
    Delayed(Duration),
    /// The message was never delivered because of a fault.
    Lost,
    /// The message was never read because the receiver had stopped waiting for it.
    Unread,
}

/// The fault that dropped a message, or held it up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stop {
    /// `partition` for a blocked link, `loss` for a dropped message, `connection` for a request that found no
    /// connection, or the family of the fault that stopped the receiver.
    pub(crate) family: &'static str,
    /// The time at which the message met the fault.
    pub(crate) at: Duration,
    /// The time at which the way was free again.
    pub(crate) until: Duration,
}

/// A message or a connection attempt, together with its delivery outcome.
#[derive(Clone, Debug)]
pub struct TracedMessage<'a> {
    /// The sender, as an index into the recording's host list.
    pub from: u16,
    /// The receiver, as an index into the recording's host list.
    pub to: u16,
    /// The name of the sender.
    pub sender: &'a str,
    /// The name of the receiver.
    pub receiver: &'a str,
    /// The time at which the message was sent.
    pub sent_at: Duration,
    /// The delivery outcome.
    pub outcome: DeliveryOutcome,
    pub(crate) stopped_by: Option<Stop>,
    /// The size of the message, or 0 for a connection attempt.
    pub(crate) size_bytes: u32,
    /// Identifies the connection by the port of the host that opened it, and by whether that host is the sender.
    pub connection: (u16, bool),
    /// The position of the send in the message log.
    pub(crate) log_index: usize,
    /// The first bytes of the payload, if they were recorded.
    content: &'a [u8],
    /// The decoded protocol messages that end in this packet. Empty if the connection has no protocol reader.
    texts: Vec<String>,
}

impl TracedMessage<'_> {
    /// Returns the arrival time, or `None` if the message was never delivered.
    pub fn arrival_time(&self) -> Option<Duration> {
        match self.outcome {
            DeliveryOutcome::Arrived(at) | DeliveryOutcome::Delayed(at) => Some(at),
            DeliveryOutcome::Lost | DeliveryOutcome::Unread => None,
        }
    }

    /// Returns whether this entry is a connection attempt.
    pub fn is_connection_attempt(&self) -> bool {
        self.size_bytes == 0
    }

    /// Returns whether a client sent the message or receives it.
    pub fn involves_clients(&self) -> bool {
        [self.sender, self.receiver].contains(&CLIENTS)
    }

    /// Returns the text of the message if it mentions any of the search terms.
    pub(crate) fn text_mentioning(&self, terms: &SearchTerms<'_>) -> Option<String> {
        let matching_texts: Vec<&str> =
            self.texts.iter().map(String::as_str).filter(|text| terms.matches_word(text.as_bytes())).collect();
        if !matching_texts.is_empty() {
            return Some(matching_texts.join(MESSAGE_SEPARATOR));
        }
        // A protocol reader may omit the part that contains the term. For example, the PostgreSQL reader omits WAL
        // records.
        let has_match = if self.texts.is_empty() {
            terms.matches_substring(self.content)
        } else {
            terms.matches_word(self.content)
        };
        has_match.then(|| self.text())
    }

    /// Returns the recorded part of the payload.
    pub fn content(&self) -> &[u8] {
        self.content
    }

    /// Returns whether the message starts with a Redis command.
    pub fn is_redis_command(&self) -> bool {
        self.content.starts_with(b"*")
    }

    /// Returns whether the message contains any of the search terms as a whole word.
    pub fn has_word(&self, terms: &SearchTerms<'_>) -> bool {
        terms.matches_word(self.content) || self.texts.iter().any(|text| terms.matches_word(text.as_bytes()))
    }

    /// Returns the message as readable text, or its size if the format is not recognized.
    pub fn text(&self) -> String {
        if self.is_connection_attempt() {
            return "opens a connection".to_owned();
        }
        if !self.texts.is_empty() {
            return self.texts.join(MESSAGE_SEPARATOR);
        }
        message_text::format_message(self.content).unwrap_or_else(|| format_count(self.size_bytes, "byte"))
    }
}

/// A set of keys and values to search for in messages.
///
/// The terms are grouped by length to keep the search fast. The search for a lost element can have one term for every
/// element of the run, and a run can have 100,000 messages.
pub struct SearchTerms<'n>(BTreeMap<usize, BTreeSet<&'n [u8]>>);

impl<'n> SearchTerms<'n> {
    /// Collects the terms that are not empty.
    pub fn new(terms: impl IntoIterator<Item = &'n String>) -> SearchTerms<'n> {
        let mut terms_by_length = BTreeMap::<usize, BTreeSet<&[u8]>>::new();
        for term in terms.into_iter().filter(|term| !term.is_empty()) {
            terms_by_length.entry(term.len()).or_default().insert(term.as_bytes());
        }
        SearchTerms(terms_by_length)
    }

    fn matches_substring(&self, content: &[u8]) -> bool {
        self.0.iter().any(|(length, terms)| content.windows(*length).any(|window| terms.contains(window)))
    }

    /// Returns whether `text` contains any term as a whole word. For example, `k1` does not match `k10`, and `88` does
    /// not match `#PID<n1.88.0>`.
    fn matches_word(&self, text: &[u8]) -> bool {
        let is_whole_word = |offset: usize, term: &[u8]| {
            let continues_word =
                |byte: &u8| byte.is_ascii_alphanumeric() || (*byte == b'.' && term[0].is_ascii_digit());
            !text[..offset].last().is_some_and(continues_word)
                && !text.get(offset + term.len()).is_some_and(continues_word)
        };
        self.0.iter().any(|(length, terms)| {
            text.windows(*length)
                .enumerate()
                .any(|(offset, window)| terms.contains(window) && is_whole_word(offset, window))
        })
    }
}

/// The separator between protocol messages that were sent in one packet.
const MESSAGE_SEPARATOR: &str = " · ";

/// A message counts as delayed by a fault only if it exceeds the link latency by more than this margin.
const DELAY_TOLERANCE: Duration = Duration::from_millis(20);

/// Returns the messages for which `should_include` returns true, in send order. `should_include` receives the position
/// in the message log and the send time.
pub fn trace_messages<'a>(
    context: &ReportContext<'a>,
    should_include: impl Fn(usize, Duration) -> bool,
) -> impl Iterator<Item = TracedMessage<'a>> {
    let Recording { record, contents, .. } = context.recording;
    let deliveries = Deliveries::new(&record.messages);
    let mut decoder = context.case.deployment.message_decoder();

    contents.pair_with_prefixes(&record.messages).enumerate().filter_map(move |(position, (message, content))| {
        let texts = match message.what {
            MessageEvent::Connect | MessageEvent::Lose => Vec::new(),
            MessageEvent::Send => {
                let payload = contents.full_payload(position).unwrap_or(content);
                decoder.as_mut().map_or_default(|decoder| decoder.read(message, payload))
            }
            MessageEvent::Deliver => {
                if let Some(decoder) = &mut decoder
                    && deliveries.lacks_send(position)
                {
                    decoder.stop_decoding(message);
                }
                return None;
            }
        };
        if contents.is_omitted(position) || !should_include(position, message.time()) {
            return None;
        }

        let outcome = match deliveries.arrival_time(position) {
            Some(at) => DeliveryOutcome::Arrived(at),
            None if message.what == MessageEvent::Lose => DeliveryOutcome::Lost,
            None => DeliveryOutcome::Unread,
        };
        let mut trace = TracedMessage {
            from: message.from,
            to: message.to,
            sender: host_name(context, message.from),
            receiver: host_name(context, message.to),
            sent_at: message.time(),
            outcome,
            stopped_by: None,
            size_bytes: message.size_bytes,
            connection: (message.port, message.dialled),
            log_index: position,
            content,
            texts,
        };
        trace.stopped_by = find_stop(context, &trace);
        trace.outcome = classify_outcome(context, &trace);
        Some(trace)
    })
}

/// Returns a request that found no connection as a lost message.
pub(crate) fn trace_unsent<'a>(context: &ReportContext<'a>, request: &'a UnsentRequest) -> Option<TracedMessage<'a>> {
    let index = |host| u16::try_from(context.recording.record.hosts.iter().position(|own| own == host)?).ok();
    let mut message = TracedMessage {
        from: index(&request.from)?,
        to: index(&request.to)?,
        sender: &request.from,
        receiver: &request.to,
        sent_at: request.at,
        outcome: DeliveryOutcome::Unread,
        stopped_by: None,
        size_bytes: u32::try_from(request.prefix.len()).ok()?,
        connection: (0, true),
        log_index: usize::MAX,
        content: request.prefix.as_bytes(),
        texts: vec![request.prefix.clone()],
    };
    message.stopped_by =
        find_stop(context, &message).or(Some(Stop { family: "connection", at: request.at, until: request.at }));
    Some(message)
}

/// Determines the delivery outcome of a message, taking the fault schedule into account.
fn classify_outcome(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> DeliveryOutcome {
    let is_stopped = message.stopped_by.is_some();
    match message.arrival_time() {
        Some(at) if is_stopped => DeliveryOutcome::Delayed(at),
        Some(at) => DeliveryOutcome::Arrived(at),
        None if is_stopped => DeliveryOutcome::Lost,
        // The log does not record whether a connection attempt succeeded. No fault blocked this attempt, so it
        // succeeded.
        None if message.is_connection_attempt() => DeliveryOutcome::Arrived(due_time(context, message)),
        None => DeliveryOutcome::Unread,
    }
}

/// Returns the time at which the latency of its link lets a message arrive.
fn due_time(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> Duration {
    message.sent_at + latency(context, message.from, message.to)
}

/// Returns whether a message arrived much later than the latency of its link allows.
pub(crate) fn is_late(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> bool {
    message.arrival_time().is_some_and(|at| at > due_time(context, message) + DELAY_TOLERANCE)
}

/// Returns the one-way latency between two hosts.
pub fn latency(context: &ReportContext<'_>, from: u16, to: u16) -> Duration {
    context.case.min_latency(host_name(context, from), host_name(context, to))
}

/// Returns the fault that was in the way of a message, unless the message arrived before that fault ended.
fn find_stop(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> Option<Stop> {
    if message.outcome == DeliveryOutcome::Lost {
        return Some(Stop { family: "loss", at: message.sent_at, until: message.sent_at });
    }
    if message.arrival_time().is_some() && !is_late(context, message) {
        return None;
    }

    // The log does not show whether a connection attempt was still on its way.
    let due_time = if message.is_connection_attempt() { message.sent_at } else { due_time(context, message) };
    let is_in_the_way = |period: &Range<Duration>| {
        period.start <= due_time
            && message.sent_at < period.end
            && message.arrival_time().is_none_or(|at| period.end <= at)
    };

    let partitions = blockages(context, message.sender, message.receiver).iter();
    let mut faults = partitions.map(|period| ("partition", period.clone())).chain(downtimes(context, message.receiver));
    match faults.find(|(_, period)| is_in_the_way(period)) {
        Some((family, period)) => Some(Stop { family, at: period.start.max(message.sent_at), until: period.end }),
        None => find_packet_loss(context, message),
    }
}

/// Returns the packet loss that a late or missing message waited for: of its own segment, of one just before it, or of the
/// SYN-ACK of its connection attempt.
fn find_packet_loss(context: &ReportContext<'_>, message: &TracedMessage<'_>) -> Option<Stop> {
    let segments = &context.annotations().causes.lost_segments;
    let was_lost = |link: (&str, &str), connection, sent_at: RangeInclusive<Duration>| {
        let start = segments.partition_point(|segment| segment.at < *sent_at.start());
        let mut candidates = segments[start..].iter().take_while(|segment| segment.at <= *sent_at.end());
        candidates.any(|segment| segment.connection == connection && (&*segment.from, &*segment.to) == link)
    };

    let TracedMessage { sender, receiver, .. } = *message;
    let lookback = if message.is_connection_attempt() { Duration::ZERO } else { MIN_RTO };
    let own_times = message.sent_at.saturating_sub(lookback)..=message.sent_at;

    // The receiver responds to a SYN in the tick in which it arrives.
    let tick = context.case.tick();
    let due_time = due_time(context, message);
    let has_lost_syn_ack = message.connection == (0, true)
        && was_lost((receiver, sender), (0, false), due_time.saturating_sub(tick)..=due_time + tick);
    if !has_lost_syn_ack && !was_lost((sender, receiver), message.connection, own_times) {
        return None;
    }

    let until = message.arrival_time().unwrap_or(message.sent_at);
    Some(Stop { family: "loss", at: message.sent_at, until })
}

/// Returns the periods in which the nemesis blocked the link from `sender` to `receiver`.
pub(crate) fn blockages<'r>(context: &ReportContext<'r>, sender: &str, receiver: &str) -> &'r [Range<Duration>] {
    context.annotations().causes.blockages.get(&(sender.to_owned(), receiver.to_owned())).map_or(&[], Vec::as_slice)
}

/// Returns the periods in which a fault kept the process of `host` stopped, each with the family of the fault.
pub(crate) fn downtimes(
    context: &ReportContext<'_>,
    host: &str,
) -> impl Iterator<Item = (&'static str, Range<Duration>)> {
    let steps = context.case.schedule.iter();
    let periods =
        steps.filter(move |step| target_hosts(context, step).iter().any(|target| target == host)).filter_map(|step| {
            let (start_ms, end_ms) = context.results.effects.iter().find(|effect| effect.step == step.id)?.window_ms;
            let exited_ms = context.recording.impacts.get(&step.id).and_then(|impact| impact.exited_ms.get(host));
            let start_ms = match &step.fault {
                // These steps stop a host only for their last moment, to give it another disk.
                Fault::Restore { .. } => end_ms.saturating_sub(1),
                Fault::Leave { .. } => exited_ms.map(|_| end_ms.saturating_sub(1))?,
                fault if fault.stops_processes() => exited_ms.copied().unwrap_or(start_ms),
                _ => return None,
            };
            Some((step.fault.family(), Duration::from_millis(start_ms.min(end_ms))..Duration::from_millis(end_ms)))
        });

    let is_dead = context.case.dead.iter().any(|dead| dead == host);
    periods.chain(is_dead.then(|| ("crash", context.heal_time()..Duration::MAX)))
}

/// Returns the hosts that a fault targeted. The recording is used if possible, because a target such as the leader is
/// resolved only at run time.
pub fn target_hosts(context: &ReportContext<'_>, step: &Step) -> Vec<String> {
    let impact = context.recording.impacts.get(&step.id);
    impact.map_or_else(|| step.fault.resolve_targets(None), |impact| impact.hosts.clone())
}

/// Returns whether a fault blocks a link of `node` in either direction.
pub fn cuts_off(context: &ReportContext<'_>, step: &Step, node: &str) -> bool {
    let targets = target_hosts(context, step);
    let is_cut = |peer: &String| step.fault.blocks(&targets, node, peer) || step.fault.blocks(&targets, peer, node);
    context.case.cluster().hosts_with_clients().iter().any(is_cut)
}

/// Returns the name of the host with this index.
pub fn host_name<'a>(context: &ReportContext<'a>, index: u16) -> &'a str {
    &context.recording.record.hosts[usize::from(index)]
}

#[cfg(test)]
mod tests {
    use super::SearchTerms;

    #[test]
    fn does_not_match_part_of_a_word() {
        let terms = ["k1".to_owned(), "88".to_owned()];
        for (text, expected) in
            [("{\"k1\"}", true), ("kv.k1", true), ("88", true), ("k10", false), ("#PID<n1.88.0>", false)]
        {
            assert_eq!(SearchTerms::new(&terms).matches_word(text.as_bytes()), expected, "{text}");
        }
    }

    #[test]
    fn finds_any_of_many_terms_at_any_offset() {
        let terms: Vec<String> = (0..1000).map(|n| format!("link-{n}")).chain([String::new()]).collect();
        let terms = SearchTerms::new(&terms);
        for (content, expected) in [("link-999", true), ("{\"link-7\":1}", true), ("link-x", false), ("", false)] {
            assert_eq!(terms.matches_substring(content.as_bytes()), expected, "{content}");
        }
    }
}
