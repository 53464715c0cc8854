//! The client for a cluster of real programs. It translates operations into requests, and responses into outcomes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::deployment::ClientRun;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::node::HTTP_PORT;
use netsplit_workloads::{Client, Invocation, Op};

use super::validation::validate_placeholder_names;
use super::{Registers, RequestTable};
use crate::application::actions::Login;
use crate::config_types::{Application, ProgramCluster};
use crate::requests::Requester;

/// Creates a client for an in-process service from the requests that read and write its registers. The requests use the
/// config file syntax.
///
/// ```
/// # mod netsplit { pub mod prelude {
/// #     pub use netsplit_programs::workloads::by_requests;
/// #     pub use netsplit_workloads::{Workload, read_write::read_write};
/// # } }
/// use netsplit::prelude::*;
///
/// const WORKLOAD: Workload = read_write(|net, timeout| {
///     by_requests(net, timeout, r#"read = { get = "/kv/{key}" }
///                                  write = { put = "/kv/{key}", body = "{value}" }"#)
/// });
/// assert_eq!(WORKLOAD.name, "read-write");
/// ```
///
/// # Panics
///
/// Panics if `registers` does not define valid requests. The message identifies the invalid line.
#[expect(clippy::needless_pass_by_value, reason = "a workload gives its client the network")]
pub fn by_requests(net: Net, timeout: Duration, registers: &str) -> Box<dyn Client> {
    let registers: Registers =
        toml::from_str(registers).unwrap_or_else(|error| panic!("invalid requests in `by_requests`: {error}"));
    for request in registers.requests() {
        validate_placeholder_names(request, &BTreeSet::new())
            .unwrap_or_else(|error| panic!("invalid requests in `by_requests`: {error}"));
    }
    Box::new(ClusterClient {
        request_table: Box::new(registers),
        requester: Requester::new(&net, HTTP_PORT, timeout),
        login: None,
    })
}

struct ClusterClient {
    request_table: Box<dyn RequestTable>,
    requester: Requester,
    login: Option<Login>,
}

impl ProgramCluster {
    /// Creates a client for the named workload.
    pub(crate) fn create_table_client(&self, workload: &str, run: &ClientRun<'_>, net: &Net) -> Box<dyn Client> {
        let table = self.request_table(workload).expect("the config of a case defines its workload").clone_boxed();
        let Application { setup, client_setup, values, .. } = &self.application;
        let has_login = setup.is_some() || client_setup.is_some() || !values.is_empty();
        Box::new(ClusterClient {
            request_table: table,
            login: has_login.then(|| Login::of_setup(self, run, net).into_next_client()),
            requester: Requester::for_run(self, run, net),
        })
    }
}

impl Client for ClusterClient {
    fn wait_longer(&mut self, timeout: Duration) {
        self.requester.set_timeout(timeout);
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.requester.last_contacted_node()
    }

    fn stop_failover(&mut self) {
        self.requester.failover_enabled = false;
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        self.requester.begin_operation();
        let Some(login) = &mut self.login else { return self.request_table.invoke(&mut self.requester, node, op) };
        Box::pin(async {
            self.requester.set_credentials(
                login.credentials().await.map_err(|error| CallError::NotSent(format!("the setup failed: {error}")))?,
            );
            let result = self.request_table.invoke(&mut self.requester, node, op).await;
            if self.requester.is_logged_out() {
                login.expire();
            }
            result
        })
    }
}
