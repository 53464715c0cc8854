//! Lets porcupine-rs run the link shortener's specification under the step limit of [`super::porcupine`].

use porcupine_rs::Model as _;

use super::call::{DecodedCalls, new_call};
use super::split::ObjectHistory;
use crate::Outcome;
use crate::models::Model;
use crate::models::link::LinkKind;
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
    let mut calls = Vec::new();

    for &pair in object.pairs {
        let operation = object.operation(pair);
        if is_quiet(operation.f()) {
            continue;
        }

        let readings = match kind {
            LinkKind::Link => decode::link_operation(&operation)?,
            LinkKind::Register => decode::register_operation(&operation)?,
        };
        calls.push(new_call(&operation, readings, (operation.outcome() != Outcome::Info).then_some(())));
    }
    Some(calls)
}
