//! The workloads for real programs.
//!
//! Each workload has a `WorkloadDefinition` in a file of this directory and one entry in the table below. All other code
//! reaches a workload through its definition. See "Add a workload" in this crate's README.
//!
//! | Module | Purpose |
//! |---|---|
//! | `client`, `membership` | Translate operations into the requests of a table such as `[registers]`. |
//! | `validation` | Finds mistakes in these requests. |
//! | [`line_protocol`] | Defines the JSON Lines protocol for client programs. |
//! | `server`, `single_object` | Choose the load and the keys for a seed, and query a node for its readiness and the leader. |

mod client;
mod counter;
pub mod line_protocol;
mod lists;
mod lock;
mod membership;
mod queue;
mod registers;
mod server;
mod set;
mod single_object;
mod transactions;
pub(crate) mod validation;

use std::sync::Arc;

pub use crate::config_types::clients::{ClientWorkload, Counter, Lists, Registers, Set, Transactions};
use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::claim::CLAIM;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;
use netsplit_workloads::set::SET;
use netsplit_workloads::{Invocation, Op, Script, Workload, WorkloadShape};
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::application::{actions, test_commands};
use crate::config_types::ProgramCluster;
use crate::workloads::line_protocol::ClientProgram;

use crate::config_types::{Api, Request};
use crate::placeholder_client::placeholder_client;
use crate::requests::{RequestPurpose, Requester};
pub use client::by_requests;
use validation::{validate_key_placeholder, validate_value_placeholder};

/// Generates both the mapping from each [`ClientWorkload`] variant to its definition and the list of all definitions,
/// so that the two stay in sync.
macro_rules! workloads {
    ($($variant:ident => $definition:path,)*) => {
        /// Returns the definition of a workload.
        fn definition_of(does: ClientWorkload) -> &'static WorkloadDefinition {
            match does {
                $(ClientWorkload::$variant => &$definition,)*
            }
        }

        /// Every workload. If a config has several request tables, the first one in this order is the default.
        static DEFINITIONS: &[&WorkloadDefinition] = &[$(&$definition,)*];
    };
}

workloads! {
    Registers => registers::PLAIN_REGISTERS,
    CasRegisters => registers::CAS_REGISTERS,
    Set => set::SET,
    Counter => counter::COUNTER,
    Lists => lists::LISTS,
    Transactions => transactions::TRANSACTIONS,
    Lock => lock::LOCK,
    Queue => queue::QUEUE,
    ExactlyOnceQueue => queue::EXACTLY_ONCE_QUEUE,
}

/// A function that generates the clients' scripts for a given key distribution.
pub(super) type ScriptGenerator = fn(&mut ChaCha8Rng, &WorkloadShape, KeyDistribution) -> Vec<Script>;

/// Everything that netsplit needs to run one workload against real programs.
pub(super) struct WorkloadDefinition {
    /// The name, the operations and the checkers. The name is also the name of the request table, if there is one.
    pub(super) workload: Workload,
    /// The key distribution for seed 0, and the script generator that uses it. `None` if the keys do not vary by seed.
    pub(super) key_generation: Option<(KeyDistribution, ScriptGenerator)>,
    /// Converts the `value` of a client program's `ok` response to the value in the history. A missing or null
    /// `value` is passed as `None`.
    pub(super) decode_result: fn(&Op, Option<Json>) -> Result<Value, CallError>,
    /// The location of the request table in the config. `None` if only a client program can run the workload.
    table_accessors: Option<TableAccessors>,
}

/// Accessors for the field of [`ProgramCluster`] that holds a workload's request table.
struct TableAccessors {
    get: fn(&ProgramCluster) -> Option<&dyn RequestTable>,
    get_mut: fn(&mut ProgramCluster) -> Option<&mut dyn RequestTable>,
}

/// A table of the config file, such as `[counter]`, that maps a workload's operations to requests.
pub(crate) trait RequestTable: CloneTable {
    /// Returns all requests of the table.
    fn requests(&self) -> Vec<&Request>;

    /// Returns all requests of the table, each with its TOML key and its intent.
    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)>;

    /// Checks that the table is runnable. Unlike [`RequestTable::validate_request`], this check also applies to
    /// capsules.
    fn validate(&self) -> Result<(), String> {
        Ok(())
    }

    /// Checks one of the table's requests for errors, such as a placeholder that would have no value.
    fn validate_request(&self, request: &Request, intent: RequestPurpose) -> Result<(), String> {
        validate_value_placeholder(request, matches!(intent, RequestPurpose::Write | RequestPurpose::Cas))?;
        validate_key_placeholder(request, &self.requests())
    }

    /// Performs one operation by sending requests, starting at `node`.
    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a>;
}

/// Clones a request table whose type is unknown.
pub(crate) trait CloneTable {
    /// Returns a boxed clone of the table, so that a client can own it.
    fn clone_boxed(&self) -> Box<dyn RequestTable>;
}

impl<T: RequestTable + Clone + 'static> CloneTable for T {
    fn clone_boxed(&self) -> Box<dyn RequestTable> {
        Box::new(self.clone())
    }
}

impl WorkloadDefinition {
    /// Looks up a workload by name. An unknown name is an error.
    ///
    /// The two register workloads share a name and decode responses in the same way. Use
    /// [`ProgramCluster::definition`] to distinguish them.
    pub(super) fn by_name(name: &str) -> Result<&'static WorkloadDefinition, String> {
        let definition = DEFINITIONS.iter().copied().find(|definition| definition.workload.name == name);
        definition.ok_or_else(|| format!("`{name}` is not a workload for real programs"))
    }

    /// Returns this workload's request table, if the config has one.
    fn request_table<'c>(&self, cluster: &'c ProgramCluster) -> Option<&'c dyn RequestTable> {
        (self.table_accessors.as_ref()?.get)(cluster)
    }
}

/// Builds the error for an operation that has no request in the config.
fn unknown_operation_error(op: &Op) -> CallError {
    CallError::NotSent(format!("the cluster's file has no `{}` for this workload", op.f))
}

/// Calls `visit` with each request table of the config and the name of its workload.
fn visit_request_tables(cluster: &mut ProgramCluster, mut visit: impl FnMut(&'static str, &mut dyn RequestTable)) {
    for definition in DEFINITIONS {
        if let Some(table) = definition.table_accessors.as_ref().and_then(|field| (field.get_mut)(cluster)) {
            visit(definition.workload.name, table);
        }
    }
}

impl ProgramCluster {
    /// Returns the request tables of the config, each with the name of its workload.
    pub(crate) fn request_tables(&self) -> impl Iterator<Item = (&'static str, &dyn RequestTable)> {
        DEFINITIONS.iter().filter_map(|definition| Some((definition.workload.name, definition.request_table(self)?)))
    }

    /// Returns the request table of a workload, or `None` if the config has no table with this name.
    pub(super) fn request_table(&self, workload_name: &str) -> Option<&dyn RequestTable> {
        self.request_tables().find_map(|(name, table)| (name == workload_name).then_some(table))
    }

    /// Returns the requests that clients send: the workload requests, the health check and the discovery request.
    pub(crate) fn requests(&self) -> impl Iterator<Item = &Request> {
        let tables = self.workloads().into_iter().filter_map(|workload| self.request_table(workload.name));
        let workload_requests = tables.flat_map(RequestTable::requests);
        workload_requests.chain(&self.ready).chain(self.discover.iter().map(|discover| &discover.ask))
    }

    /// Returns the workloads that the config supports, in order of preference.
    pub fn workloads(&self) -> Vec<&'static Workload> {
        if let Some(maelstrom) = &self.maelstrom {
            return vec![crate::maelstrom::workloads::for_kind(maelstrom.workload)];
        }
        let actions = (!self.application.actions.is_empty()).then_some(&actions::ACTIONS);
        let test_commands = self.application.test_commands.as_ref().map(|_| &test_commands::WORKLOAD);
        let other_workloads = self.definitions().map(|definition| &definition.workload);
        actions.into_iter().chain(test_commands).chain(self.example_workloads()).chain(other_workloads).collect()
    }

    /// Returns the workloads of the example systems that the config's `[links]` or `api` enables.
    pub(crate) fn example_workloads(&self) -> Vec<&'static Workload> {
        if let Some(links) = &self.application.links {
            return actions::links::workloads(links);
        }
        match self.application.api {
            Some(Api::Shortener) => vec![&RETARGET, &CLAIM, &SET],
            Some(Api::ShortenerWithoutAliases) => vec![&RETARGET, &SET],
            Some(Api::PingPong) => vec![&PING],
            _ => Vec::new(),
        }
    }

    /// Returns the definition of a workload, or `None` if the config does not enable a workload with this name.
    pub(super) fn definition(&self, workload_name: &str) -> Option<&'static WorkloadDefinition> {
        self.definitions().find(|definition| definition.workload.name == workload_name)
    }

    /// Returns the workloads of the client program, followed by the workloads that have a request table.
    fn definitions(&self) -> impl Iterator<Item = &'static WorkloadDefinition> {
        let program_workloads = self.client.iter().flat_map(|client| &client.does).map(|kind| definition_of(*kind));
        program_workloads
            .chain(DEFINITIONS.iter().copied().filter(|definition| definition.request_table(self).is_some()))
    }
}

/// Returns whether the client program implements `workload`.
pub(crate) fn implements_workload(client: &ClientProgram, workload: &Workload) -> bool {
    client.does.iter().any(|kind| definition_of(*kind).workload.name == workload.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::parse;

    const ALL_TABLES: &str = "command = 'a'
        transactions = { append.sql = 'INSERT {key} {value}', read.sql = 'SELECT {key}' }
        lists = { append.put = '/{key}/{value}', read.get = '/{key}' }
        counter = { increment.put = '/{key}', read.get = '/{key}' }
        set = { add.put = '/{value}', read.get = '/' }
        client = { command = 'a', does = ['queue', 'lock'] }
        registers = { read.get = '/{key}', write.put = '/{key}/{value}' }";

    #[test]
    fn client_program_workloads_come_before_request_tables() {
        let names: Vec<&str> = parse(ALL_TABLES).unwrap().workloads().iter().map(|workload| workload.name).collect();
        assert_eq!(names, ["queue", "lock", "registers", "set", "counter", "lists", "transactions"]);
    }

    #[test]
    fn shared_and_mutable_accessors_find_the_same_requests() {
        let config_with_cas = ALL_TABLES.replace("registers = {", "registers = { cas.put = '/{key}/{old}/{value}',");
        for config in [ALL_TABLES, &config_with_cas] {
            let mut cluster = parse(config).unwrap();
            let mut visited_requests = Vec::new();
            visit_request_tables(&mut cluster, |name, table| {
                visited_requests
                    .extend(table.requests_mut().into_iter().map(|(_, _, request)| (name, request.clone())));
            });
            let view = cluster;
            let tables = view.request_tables();
            let requests_by_shared_ref = tables.flat_map(|(name, table)| {
                table.requests().into_iter().map(move |table_request| (name, table_request.clone()))
            });
            assert_eq!(requests_by_shared_ref.collect::<Vec<_>>(), visited_requests);
        }
    }

    #[test]
    fn an_unknown_name_does_not_fall_back_to_another_workload() {
        let cluster = parse(ALL_TABLES).unwrap();
        assert!(cluster.definition("bank").is_none() && cluster.request_table("bank").is_none());
        assert!(WorkloadDefinition::by_name("bank").is_err());
    }
}
