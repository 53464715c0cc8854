//! Runs clients against a register, a counter or a set, which may lose updates or return stale values.

use crate::random::Random;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Object {
    Register,
    Counter,
    Set,
}

/// The value of a register, the sum of a counter or the elements of a set. An empty state is a missing key.
pub(crate) type State = Vec<usize>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Ok,
    Fail,
    Timeout,
}

pub(crate) struct Operation {
    pub(crate) object: Object,
    pub(crate) client: usize,
    pub(crate) key: usize,
    /// The times in microseconds.
    pub(crate) start: usize,
    pub(crate) end: usize,
    /// The argument of an update. A read has none.
    pub(crate) argument: Option<usize>,
    pub(crate) result: State,
    pub(crate) outcome: Outcome,
}

impl Object {
    /// Returns the model that checks linearizability.
    pub(crate) fn model(self) -> &'static str {
        match self {
            Object::Register => "register",
            Object::Counter => "counter-lin",
            Object::Set => "set-lin",
        }
    }

    pub(crate) fn apply(self, state: &State, argument: usize) -> State {
        let mut next = match self {
            Object::Register => vec![argument],
            Object::Counter => vec![state.iter().sum::<usize>() + argument],
            Object::Set => [&state[..], &[argument]].concat(),
        };
        next.sort_unstable();
        next
    }
}

/// Returns the operations of a run, in the order of their starts.
pub(crate) fn run(object: Object, random: &mut Random) -> Vec<Operation> {
    let key_count = 1 + random.below(3);
    let mut operations = plan(object, key_count, random);
    let is_buggy = !random.one_in(3);

    // An update that times out may take effect much later.
    let effect_time = |operation: &Operation| {
        let delay = if operation.outcome == Outcome::Timeout { 5000 } else { 0 };
        operation.start + random.below(operation.end - operation.start + delay)
    };
    let mut effects: Vec<(usize, usize)> = operations.iter().map(effect_time).zip(0..).collect();
    effects.sort_unstable();

    let mut versions = vec![vec![State::new()]; key_count];
    for (_, position) in effects {
        let operation = &mut operations[position];
        let versions = &mut versions[operation.key];
        let misbehaves = is_buggy && random.one_in(4);
        let Some(argument) = operation.argument else {
            let age = if misbehaves { random.below(versions.len()) } else { 0 };
            operation.result.clone_from(&versions[versions.len() - 1 - age]);
            continue;
        };

        let has_effect = match operation.outcome {
            Outcome::Ok => !misbehaves,
            Outcome::Fail => false,
            Outcome::Timeout => random.one_in(2),
        };
        if has_effect {
            versions.push(object.apply(&versions[versions.len() - 1], argument));
        }
    }
    operations
}

/// Each client performs one operation at a time.
fn plan(object: Object, key_count: usize, random: &mut Random) -> Vec<Operation> {
    let mut idle_from = vec![1000; 2 + random.below(3)];
    let mut operations = Vec::new();
    let has_faults = !random.one_in(4);
    for number in 0..20 + random.below(20) {
        let client = number % idle_from.len();
        let start = idle_from[client] + 1 + random.below(1500);
        idle_from[client] = start + 1 + random.below(2500);

        let argument = if object == Object::Counter { 1 + random.below(3) } else { 11 + number };
        operations.push(Operation {
            object,
            client,
            key: random.below(key_count),
            start,
            end: idle_from[client],
            argument: random.one_in(2).then_some(argument),
            result: State::new(),
            outcome: match random.below(12) {
                0 if has_faults => Outcome::Fail,
                1 | 2 if has_faults => Outcome::Timeout,
                _ => Outcome::Ok,
            },
        });
    }
    operations.sort_by_key(|operation| operation.start);
    operations
}
