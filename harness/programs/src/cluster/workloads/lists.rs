//! The `lists` workload: each operation appends to one list or reads one list.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::load::Keys;
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::{Value as Json, json};

use super::{Definition, Lists, RequestTable, TableField, its_own, unknown};
use crate::cluster::ask::{About, Asker};
use crate::cluster::outcome::Intent;
use crate::cluster::request::Request;
use crate::cluster::request_checks::{validate_key_placeholder, validate_value_placeholder};
use crate::cluster::values::elements;

/// The `lists` workload.
pub(super) static LISTS_OF_NUMBERS: Definition = Definition {
    workload: Workload { name: "lists", ..objects::lists(its_own) },
    keys: Some((Keys::OF_OPERATIONS, objects::appends_on)),
    decode: decode_steps,
    table: Some(TableField {
        get: |cluster| Some(cluster.lists.as_ref()?),
        get_mut: |cluster| Some(cluster.lists.as_mut()?),
    }),
};

impl RequestTable for Lists {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.append]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, Intent, &mut Request)> {
        vec![("read", Intent::ReadList, &mut self.read), ("append", Intent::Write, &mut self.append)]
    }

    fn validate_request(&self, request: &Request, intent: Intent) -> Result<(), String> {
        validate_value_placeholder(request, intent == Intent::Write)?;
        validate_key_placeholder(request, self)
    }

    fn invoke<'a>(&'a self, asker: &'a mut Asker, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let step = op.args.first().and_then(Step::of).ok_or_else(|| unknown(op))?;
            let shown = asker.send(node, step.request(&self.append, &self.read)).await?;
            Ok(Op::new(&op.f, [step.shown(shown)?]).value())
        })
    }

    fn boxed(&self) -> Box<dyn RequestTable> {
        Box::new(self.clone())
    }
}

/// Converts a client program's result for a `txn` operation, which is a list of steps, to the value in the history.
pub(super) fn decode_steps(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    let steps = match value {
        Some(Json::Array(steps)) if steps.len() == op.args.len() => steps,
        _ => return Err(CallError::Lost("a transaction is answered with all its steps".into())),
    };
    let steps = steps.iter().zip(&op.args).map(|(answer, asked)| {
        if asked[0] != "r" {
            return Ok(asked.clone());
        }
        let read = elements(answer.get(2).filter(|read| !read.is_null()).cloned())?;
        Ok(json!(["r", asked[1], read]))
    });
    Ok(Op::new(&op.f, steps.collect::<Result<Vec<_>, CallError>>()?).value())
}

/// One step on a list: `["append", KEY, NUMBER]` or `["r", KEY, null]`.
pub(super) struct Step<'o> {
    appends: bool,
    about: About<'o>,
}

impl<'o> Step<'o> {
    pub(super) fn of(step: &'o Json) -> Option<Step<'o>> {
        match step.as_array()?.get(..3)? {
            [Json::String(f), Json::String(key), value] => {
                Some(Step { appends: f == "append", about: About { key, value: Some(value), old: None } })
            }
            _ => None,
        }
    }

    /// Chooses the request for this step.
    pub(super) fn request(&self, append: &'o Request, read: &'o Request) -> (&'o Request, Intent, About<'o>) {
        if self.appends { (append, Intent::Write, self.about) } else { (read, Intent::ReadList, self.about) }
    }

    /// The step with what it read.
    pub(super) fn shown(&self, answer: Option<Json>) -> Result<Json, CallError> {
        let key = self.about.key;
        if self.appends {
            return Ok(json!(["append", key, self.about.value]));
        }
        Ok(json!(["r", key, elements(answer)?]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_with_several_numbers_are_one_list_of_numbers() {
        let read = json!(["r", "k", null]);
        let shown = |answer| Step::of(&read).expect("it is a step").shown(Some(answer));
        for answer in [json!("1 2 3"), json!([1, 2, 3]), json!(["1", "2", "3"]), json!(["1 2", "3"])] {
            assert_eq!(shown(answer), Ok(json!(["r", "k", [1, 2, 3]])));
        }
    }
}
