//! Lets porcupine-rs run the link shortener's specification under the step limit of [`super::porcupine`].

use porcupine_rs::Model as _;

use super::call::DecodedCalls;
use super::split::ObjectHistory;
use crate::Outcome;
use crate::history::OperationScratch;
use crate::models::link::LinkKind;
use crate::models::{Call, Model, PENDING};
use crate::specification::decode::{self, Readings};
use crate::specification::is_quiet;
use crate::specification::shortener::{Link, Request, Shortener};

impl Model for Link {
    type Op = Readings;
    type Ret = ();

    /// Concurrent requests never ask for the clicks, which would only multiply the states.
    fn step(&self, readings: &Readings, _: Option<&()>) -> Option<Link> {
        let mut steps = readings.iter().map(|reading| Shortener::step(self, reading));
        steps.find(|(is_correct, _)| *is_correct).map(|(_, link)| Link { clicks: None, ..link })
    }

    fn is_read(readings: &Readings, _: Option<&()>) -> bool {
        matches!(readings[..], [(Request::Get, _)])
    }

    fn legal(&self, _: &Readings) -> String {
        Shortener::describe_state(self)
    }
}

/// Returns `None` if the specification lacks one of the operations.
pub(super) fn decode_calls(kind: LinkKind, object: &ObjectHistory<'_>) -> Option<DecodedCalls<Link>> {
    let mut scratch = OperationScratch::default();
    let mut calls = Vec::new();

    for &pair in object.pairs {
        let operation = object.operation(pair, &mut scratch);
        if is_quiet(operation.f()) {
            continue;
        }

        let returned_at = operation.completed_at.filter(|_| operation.outcome() != Outcome::Info);
        calls.push(Call {
            index: operation.index(),
            process: operation.process(),
            call: operation.invoked_at as u64,
            ret: returned_at.map_or(PENDING, |position| position as u64),
            op: match kind {
                LinkKind::Link => decode::link_operation(&operation)?,
                LinkKind::Register => decode::register_operation(&operation)?,
            },
            ret_value: returned_at.map(drop),
        });
    }
    Some(calls)
}
