//! Finds violations that need no search, so that a history is still invalid if its search gives up.
//!
//! Each call becomes reads and writes of plain registers, which may take effect anywhere in the call's interval. A
//! successful compare-and-set is a read and a write. Each element of a queue, a stack or a set is a register of its
//! own. A legal order of the calls is also a legal order of these accesses, so an impossible read proves a violation.
//! The converse does not hold.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};

use super::{Call, PENDING};
use crate::data::{Data, DataType};
use crate::models::kv::{Entry, KvOp};
use crate::models::link::LinkSpec;
use crate::models::multi_register::{MicroOp, Registers};
use crate::models::queue::{Queue, QueueOp, QueueRet, QueueSpec};
use crate::models::register::{Register, RegisterOp, RegisterRet};
use crate::models::set::{GrowSet, SetOp};
use crate::models::stack::{Stack, StackOp, StackRet};
use crate::models::{Calls, Model, Specification};
use crate::{Actor, Event, History, Kind, Operation, Value, stale_reads};

/// A violation, with the positions of its calls.
#[derive(Debug)]
pub(super) enum Violation {
    /// The call observed a value that no call had begun to write.
    NeverWritten(usize),
    /// The last call observed a value that the other calls had written and overwritten.
    StaleRead(BTreeSet<usize>),
}

/// A read or a write of one register.
struct Access {
    /// The position of the call, or `None` for the write of an initial value.
    position: Option<usize>,
    invoked_at: u64,
    returned_at: u64,
    key: Value,
    value: Value,
    is_write: bool,
}

/// The indices of the accesses that write each value to each key, in invocation order.
type Writes<'a> = BTreeMap<(&'a Value, &'a Value), Vec<usize>>;

/// An estimate of the memory for one access, including its copy for [`stale_reads`].
const ACCESS_BYTES: u64 = 600;

/// The value of the register of an element that was added.
const PRESENT: Value = Value::Bool(true);

/// Returns `None` if the pass finds nothing, does not know the model, or would need more than `max_bytes`. No two events
/// of `calls` may have the same time.
pub(super) fn find<M: Model + 'static>(initial: &M, calls: &Calls<M>, max_bytes: u64) -> Option<Violation> {
    if let Some(Entry(text)) = (initial as &dyn Any).downcast_ref() {
        let calls: Vec<_> = calls.iter().filter_map(|call| as_call::<Entry>(call)).collect();
        return find_unwritten_text(text, &calls).map(Violation::NeverWritten);
    }

    let mut accesses = Vec::new();
    for (key, value) in initial_values(initial)? {
        accesses.push(Access { position: None, invoked_at: 0, returned_at: 1, key, value, is_write: true });
    }
    for (position, call) in calls.iter().enumerate() {
        for micro_op in micro_ops(call) {
            let is_write = matches!(micro_op, MicroOp::Write(..));
            let (MicroOp::Write(key, value) | MicroOp::Read(key, Some(value))) = micro_op else { continue };
            // The initial values take the first two times.
            let [invoked_at, returned_at] = [call.call, call.ret].map(|time| time.saturating_add(2));
            accesses.push(Access { position: Some(position), invoked_at, returned_at, key, value, is_write });
        }
        if accesses.len() as u64 * ACCESS_BYTES > max_bytes {
            return None;
        }
    }

    let mut writes = Writes::new();
    for (index, write) in accesses.iter().enumerate().filter(|(_, access)| access.is_write) {
        writes.entry((&write.key, &write.value)).or_default().push(index);
    }
    find_unwritten(&accesses, &writes).or_else(|| find_stale(&accesses, &writes))
}

/// Returns the key and value of each register of an initial state, or `None` if the model is not a built-in model.
fn initial_values(initial: &dyn Any) -> Option<Vec<(Value, Value)>> {
    if let Some(Register(value)) = initial.downcast_ref() {
        return Some(vec![(Value::Nil, value.clone())]);
    }
    if let Some(Registers(values)) = initial.downcast_ref() {
        return Some((**values).clone().into_iter().collect());
    }
    let is_empty = initial.downcast_ref() == Some(&LinkSpec.initial())
        || initial.downcast_ref() == Some(&GrowSet::default())
        || initial.downcast_ref() == Some(&Stack::default())
        || [true, false].into_iter().any(|ordered| initial.downcast_ref() == Some(&QueueSpec { ordered }.initial()));
    is_empty.then(Vec::new)
}

fn as_call<M: Model + 'static>(call: &dyn Any) -> Option<&Call<M::Op, M::Ret>> {
    call.downcast_ref()
}

/// Returns the reads that a call certainly made and the writes that it may have made, in order.
fn micro_ops(call: &dyn Any) -> Vec<MicroOp> {
    if let Some(Call { op, ret_value, .. }) = as_call::<Register>(call) {
        let ret = ret_value.as_ref();
        // A create also succeeds if it finds its own value.
        let is_certain = ret.is_some() && !matches!((op, ret), (RegisterOp::Create(_), Some(RegisterRet::Done)));
        let read = MicroOp::Read(Value::Nil, op.observed_value(ret).filter(|_| is_certain).cloned());
        let written_value = op.stored_value(ret);
        return [read]
            .into_iter()
            .chain(written_value.map(|value| MicroOp::Write(Value::Nil, value.clone())))
            .collect();
    }
    if let Some(Call { op, ret_value, .. }) = as_call::<Registers>(call) {
        return ret_value.as_ref().unwrap_or(op).to_vec();
    }

    let read = |element: &Value| MicroOp::Read(element.clone(), Some(PRESENT));
    match (as_call::<Queue>(call), as_call::<Stack>(call), as_call::<GrowSet>(call)) {
        (Some(Call { op: QueueOp::Enqueue(element), .. }), ..)
        | (_, Some(Call { op: StackOp::Push(element), .. }), _)
        | (.., Some(Call { op: SetOp::Add(element), .. })) => vec![MicroOp::Write(element.clone(), PRESENT)],
        (Some(Call { ret_value: Some(QueueRet::Value(element)), .. }), ..)
        | (_, Some(Call { ret_value: Some(StackRet::Value(element)), .. }), _) => vec![read(element)],
        (.., Some(Call { ret_value: Some(Some(elements)), .. })) => elements.iter().map(read).collect(),
        _ => Vec::new(),
    }
}

/// Returns the writes that can have supplied the value of the read at `index`.
fn sources<'a>(accesses: &'a [Access], writes: &'a Writes<'a>, index: usize) -> impl Iterator<Item = &'a Access> {
    let read = &accesses[index];
    let indices = writes.get(&(&read.key, &read.value)).into_iter().flatten();
    // A call cannot read its own later write.
    let candidates = indices.filter(move |&&write| write < index || accesses[write].position != read.position);
    candidates.map(|&write| &accesses[write]).take_while(|write| write.invoked_at < read.returned_at)
}

fn find_unwritten(accesses: &[Access], writes: &Writes<'_>) -> Option<Violation> {
    let mut reads = accesses.iter().enumerate().filter(|(_, access)| !access.is_write && !access.value.is_nil());
    let (_, read) = reads.find(|(index, _)| sources(accesses, writes, *index).next().is_none())?;
    read.position.map(Violation::NeverWritten)
}

/// Returns a history with one operation for each access. The index of its events is the index of the access.
fn to_history(accesses: &[Access], writes: &Writes<'_>) -> History {
    let mut events = Vec::new();
    for (index, access) in accesses.iter().enumerate() {
        events.push((access.invoked_at, index, Kind::Invoke));
        if access.returned_at != PENDING {
            events.push((access.returned_at, index, Kind::Ok));
        }
    }
    events.sort_unstable();

    let mut history = History::with_capacity(events.len());
    for (_, index, kind) in events {
        let access = &accesses[index];
        // Numbers replace the values, because some maps would be taken for refusals.
        let first_write = writes.get(&(&access.key, &access.value)).filter(|_| !access.value.is_nil());
        let value = first_write.map_or(Value::Nil, |indices| Value::Int((indices[0] as u64).cast_signed()));
        let f = if access.is_write { "write" } else { "read" };
        let index = index as u64;
        history.push(Event { index, key: &access.key, value: &value, ..Event::new(Actor::Process(index), kind, f) });
    }
    history
}

fn find_stale(accesses: &[Access], writes: &Writes<'_>) -> Option<Violation> {
    let history = to_history(accesses, writes);
    let operations = history.operations().expect("each access has its own process");
    let stale = stale_reads::find(&Data::new(DataType::Register, &operations, u64::MAX)).stale;
    let index = usize::try_from(stale.iter().map(Operation::index).min()?).ok()?;

    // The counterexample has the old write and the newest write, each with an access that shows when it took effect.
    let read = &accesses[index];
    let earlier = || accesses.iter().filter(|access| access.key == read.key && access.returned_at < read.invoked_at);
    let confirmed_writes = earlier().filter_map(|access| match writes.get(&(&access.key, &access.value))?[..] {
        _ if access.is_write => Some([access, access]),
        [write] if !access.value.is_nil() && accesses[write].returned_at > read.invoked_at => {
            Some([&accesses[write], access])
        }
        _ => None,
    });
    let [new, new_proof] = confirmed_writes.max_by_key(|[write, _]| write.invoked_at)?;
    let old = sources(accesses, writes, index).max_by_key(|write| write.returned_at);
    let is_old_unconfirmed = old.is_some_and(|old| old.returned_at > new.invoked_at);
    let old_proof = earlier()
        .find(|access| is_old_unconfirmed && access.value == read.value && access.returned_at < new.invoked_at);
    let involved = [new, new_proof, read].into_iter().chain(old).chain(old_proof);
    Some(Violation::StaleRead(involved.filter_map(|access| access.position).collect()))
}

/// Finds a get whose text is not the initial text or that of a put, followed by the texts of appends.
fn find_unwritten_text(initial: &str, calls: &[&Call<KvOp, <Entry as Model>::Ret>]) -> Option<usize> {
    // Maps whether a text was appended, and the text, to its first invocation.
    let mut first_writes = BTreeMap::from([((false, initial), 0)]);
    for call in calls {
        if let KvOp::Put(text) | KvOp::Append(text) = &call.op {
            first_writes.entry((matches!(call.op, KvOp::Append(_)), text)).or_insert(call.call);
        }
    }
    let lengths: BTreeSet<usize> = first_writes.keys().map(|(_, text)| text.len()).collect();

    calls.iter().position(|get| {
        let Some(Some(text)) = &get.ret_value else { return false };
        let part_ends = |start: usize, is_appended: bool| {
            let first_writes = &first_writes;
            lengths.iter().map(move |length| start + length).filter(move |&end| {
                let invoked_at = text.get(start..end).and_then(|part| first_writes.get(&(is_appended, part)));
                invoked_at.is_some_and(|invoked_at| *invoked_at < get.ret)
            })
        };

        let mut ends: BTreeSet<usize> = part_ends(0, false).collect();
        while let Some(start) = ends.pop_first() {
            if start == text.len() {
                return false;
            }
            ends.extend(part_ends(start, true).filter(|end| *end > start));
        }
        true
    })
}
