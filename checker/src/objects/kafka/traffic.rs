//! Parses Jepsen's Kafka operations into the messages that were sent to and polled from each log.
//!
//! `send`, `poll` and `txn` contain micro-operations. `[send key value]` completes as `[send key [offset value]]`, and
//! `[poll]` completes as `[poll {key [[offset value] …]}]`. `assign` and `subscribe` list the keys that the consumer
//! reads from then on.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::history::to_u32;
use crate::{History, Kind, Operation, Value};

/// The names of the operations whose value is a list of micro-operations.
const TXN_OPERATION_NAMES: [&str; 3] = ["send", "poll", "txn"];

/// A reference to a message in a send or a poll.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageRef {
    /// An index into [`ParsedHistory::messages`].
    pub(super) message: u32,
    /// The message's offset in its log, if the operation reported it.
    pub(super) offset: Option<i64>,
}

/// One operation of the history.
#[derive(Debug)]
pub(super) struct Txn {
    /// The history index of the invocation.
    pub(super) index: u64,
    pub(super) process: u64,
    /// The kind of the completion, or [`Kind::Info`] if the operation never completed.
    pub(super) outcome: Kind,
    /// Whether the operation definitely took effect: it was acknowledged, or a successful poll returned one of its
    /// messages.
    pub(super) is_committed: bool,
    pub(super) invoked_at: usize,
    pub(super) completed_at: Option<usize>,
    /// The sends, in operation order. `polls` is ordered the same way.
    pub(super) sends: Vec<MessageRef>,
    pub(super) polls: Vec<MessageRef>,
    /// Whether a poll has a result, which may be empty.
    pub(super) has_poll_result: bool,
    /// The consumer's new set of keys, if this operation is an `assign` or `subscribe`.
    pub(super) assigned_keys: Option<BTreeSet<u32>>,
    /// The keys that were assigned to or revoked from the consumer during this operation.
    pub(super) rebalanced_keys: BTreeSet<u32>,
}

/// A message, identified by its key and value.
#[derive(Debug)]
pub(super) struct Message<'h> {
    /// An index into [`ParsedHistory::keys`].
    pub(super) key: u32,
    pub(super) value: &'h Value,
    /// The operations that sent the message. There are several only if the value was sent more than once.
    pub(super) senders: Vec<u32>,
    /// The first successful operation that polled the message.
    pub(super) first_ok_poll: Option<u32>,
    /// The first operation that polled the message, regardless of its outcome.
    pub(super) first_poll: Option<u32>,
}

/// All operations of a history in invocation order, with their messages and keys.
#[derive(Debug, Default)]
pub(super) struct ParsedHistory<'h> {
    pub(super) txns: Vec<Txn>,
    pub(super) messages: Vec<Message<'h>>,
    pub(super) keys: Vec<Value>,
    /// The ID of each key.
    key_ids: BTreeMap<Value, u32>,
    /// The ID of each message, by key and value.
    message_ids: BTreeMap<(u32, &'h Value), u32>,
}

impl<'h> ParsedHistory<'h> {
    /// Parses `history`. Fails on the first malformed operation, because the messages that it polled are then unknown.
    pub(super) fn from_history(history: &'h History) -> Result<ParsedHistory<'h>, String> {
        let mut traffic = ParsedHistory::default();
        for operation in history.operations().map_err(|error| error.to_string())? {
            traffic.add_operation(&operation).map_err(|reason| format!("#{}: {reason}", operation.index()))?;
        }
        for txn_id in 0..traffic.txns.len() {
            let txn = &traffic.txns[txn_id];
            let was_polled = txn.outcome == Kind::Info && traffic.find_poller(txn).is_some();
            traffic.txns[txn_id].is_committed |= was_polled;
        }
        Ok(traffic)
    }

    fn add_operation(&mut self, operation: &Operation<'h>) -> Result<(), String> {
        let outcome = operation.completion().map_or(Kind::Info, |event| event.kind);
        // An unacknowledged operation may complete without a value, not even an echo of the request.
        let response = operation.completion().map(|event| event.value).filter(|value| value.as_list().is_some());
        let value = response.unwrap_or(operation.argument());
        let mut txn = Txn {
            index: operation.index(),
            process: operation.process(),
            outcome,
            is_committed: outcome == Kind::Ok,
            invoked_at: operation.invoked_at(),
            completed_at: operation.completed_at(),
            sends: Vec::new(),
            polls: Vec::new(),
            has_poll_result: false,
            assigned_keys: None,
            rebalanced_keys: BTreeSet::new(),
        };
        if TXN_OPERATION_NAMES.contains(&operation.f()) {
            for item in value.as_list().ok_or_else(|| format!("{value} is not a list of sends and polls"))? {
                self.add_micro_op(item, &mut txn).ok_or_else(|| format!("{item} is neither a send nor a poll"))?;
            }
        } else if matches!(operation.f(), "assign" | "subscribe") && outcome != Kind::Fail {
            txn.assigned_keys =
                Some(value.as_list().unwrap_or_default().iter().map(|key| self.intern_key(key)).collect());
        }
        self.link_messages(&txn);
        self.txns.push(txn);
        Ok(())
    }

    /// Adds one micro-operation to `txn`. Returns `None` if `item` is not a valid micro-operation.
    fn add_micro_op(&mut self, item: &'h Value, txn: &mut Txn) -> Option<()> {
        match item.as_list()? {
            [f, key, value] if f.as_text()? == "send" => {
                let (offset, value) = parse_offset_and_value(value).unwrap_or((None, value));
                let key = self.intern_key(key);
                txn.sends.push(MessageRef { message: self.intern_message(key, value), offset });
            }
            [f] | [f, Value::Nil] if f.as_text()? == "poll" => {}
            [f, polled_by_key] if f.as_text()? == "poll" => {
                txn.has_poll_result = true;
                for (key, pairs) in polled_by_key.as_map()? {
                    let key = self.intern_key(key);
                    for entry in pairs.as_list()? {
                        let (offset, value) = parse_offset_and_value(entry)?;
                        txn.polls.push(MessageRef { message: self.intern_message(key, value), offset });
                    }
                }
            }
            [f, keys @ ..] if f.as_text()? == "rebalance" => {
                txn.rebalanced_keys.extend(keys.iter().map(|key| self.intern_key(key)));
            }
            _ => return None,
        }
        Some(())
    }

    /// Records `txn`, which is about to be added, as a sender or poller of each of its messages.
    fn link_messages(&mut self, txn: &Txn) {
        let txn_id = to_u32(self.txns.len());
        for sent in &txn.sends {
            self.messages[sent.message as usize].senders.push(txn_id);
        }
        for polled in &txn.polls {
            let message = &mut self.messages[polled.message as usize];
            message.first_poll.get_or_insert(txn_id);
            if txn.outcome == Kind::Ok {
                message.first_ok_poll.get_or_insert(txn_id);
            }
        }
    }

    /// Returns the ID of a key, assigning an ID if necessary. JSON map keys are always strings, so `"0"` is treated as
    /// `0`.
    fn intern_key(&mut self, key: &Value) -> u32 {
        let integer = key.as_text().and_then(|text| Some((text, text.parse::<i64>().ok()?)));
        let integer = integer.filter(|(text, integer)| integer.to_string() == *text);
        let key = integer.map_or(Cow::Borrowed(key), |(_, integer)| Cow::Owned(Value::Int(integer)));
        if let Some(id) = self.key_ids.get(&*key) {
            return *id;
        }
        let new_id = to_u32(self.keys.len());
        self.keys.push(key.clone().into_owned());
        self.key_ids.insert(key.into_owned(), new_id);
        new_id
    }

    fn intern_message(&mut self, key: u32, value: &'h Value) -> u32 {
        let new_id = to_u32(self.messages.len());
        let id = *self.message_ids.entry((key, value)).or_insert(new_id);
        if id == new_id {
            self.messages.push(Message { key, value, senders: Vec::new(), first_ok_poll: None, first_poll: None });
        }
        id
    }

    /// Returns a successful operation that polled one of the messages that `txn` sent.
    pub(super) fn find_poller(&self, txn: &Txn) -> Option<u32> {
        txn.sends.iter().find_map(|sent| self.messages[sent.message as usize].first_ok_poll)
    }

    /// Returns the history index that identifies a transaction in evidence.
    pub(super) fn history_index(&self, txn: u32) -> u64 {
        self.txns[txn as usize].index
    }

    /// Returns the ID of the log that `message` belongs to.
    pub(super) fn key_id(&self, message: u32) -> u32 {
        self.messages[message as usize].key
    }

    /// Returns the key of the log that contains a message.
    pub(super) fn log_key(&self, message: u32) -> &Value {
        &self.keys[self.key_id(message) as usize]
    }

    /// Returns the value of a message.
    pub(super) fn message_value(&self, message: u32) -> &'h Value {
        self.messages[message as usize].value
    }
}

/// Parses `[offset value]`, where the offset may be nil.
fn parse_offset_and_value(value: &Value) -> Option<(Option<i64>, &Value)> {
    match value.as_list()? {
        [Value::Int(offset), value] => Some((Some(*offset), value)),
        [Value::Nil, value] => Some((None, value)),
        _ => None,
    }
}
