//! The `set` workload: clients add numbers to a set, which is read from every node at the end of the run.

use std::num::NonZeroU8;
use std::sync::Arc;

use futures::future::try_join_all;
use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::Value as Json;

use super::{Definition, RequestTable, Set, TableField, its_own, unknown};
use crate::cluster::ask::{About, Asker};
use crate::cluster::membership::find_members;
use crate::cluster::outcome::Intent;
use crate::cluster::request::Request;
use crate::cluster::request_checks::reject;
use crate::cluster::values::{elements, history_value};

/// The `set` workload.
pub(super) static SET: Definition = Definition {
    workload: Workload { name: "set", ..objects::set(its_own) },
    keys: None,
    decode,
    table: Some(TableField {
        get: |cluster| Some(cluster.set.as_ref()?),
        get_mut: |cluster| Some(cluster.set.as_mut()?),
    }),
};

/// At most this many elements of a set are looked for at the same time.
const SIDE_BY_SIDE: usize = 32;

impl RequestTable for Set {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.add]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, Intent, &mut Request)> {
        vec![("read", Intent::ReadList, &mut self.read), ("add", Intent::Write, &mut self.add)]
    }

    fn validate_request(&self, request: &Request, _: Intent) -> Result<(), String> {
        let has_parts = self.parts.is_some_and(|parts| parts.get() > 1);
        reject(has_parts && !request.has_key(), "`parts` needs `{key}` in both `add` and `read`")
    }

    fn invoke<'a>(&'a self, asker: &'a mut Asker, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            match op.f.as_str() {
                "add" => {
                    let key = &self.part(op.args.first().and_then(Json::as_u64));
                    asker
                        .send(node, (&self.add, Intent::Write, About { key, ..About::of(op) }))
                        .await
                        .map(|_| op.value())
                }
                "read" if self.read.names("value") => {
                    let share = op.args.len().div_ceil(SIDE_BY_SIDE).max(1);
                    let shares = op.args.chunks(share).map(|share| find_members(asker.fork(), node, self, share));
                    Ok(Value::list(try_join_all(shares).await?.concat()))
                }
                "read" => {
                    let mut all = Vec::new();
                    for part in 0..self.parts.map_or(1, NonZeroU8::get) {
                        let key = &self.part(Some(part.into()));
                        let step = (&self.read, Intent::ReadList, About { key, ..About::default() });
                        all.extend(elements(asker.send(node, step).await?)?);
                    }
                    Ok(Value::list(all.iter().map(history_value)))
                }
                _ => Err(unknown(op)),
            }
        })
    }

    fn boxed(&self) -> Box<dyn RequestTable> {
        Box::new(self.clone())
    }
}

/// Converts a client program's result to the value in the history.
fn decode(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    if op.f == "read" { Ok(Value::list(elements(value)?.iter().map(history_value))) } else { Ok(op.value()) }
}
