//! Sends the requests that a config file defines to a cluster. Nodes are tried in turn until a node has executed the
//! request or may have executed it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::deployment::ClientRun;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::system::Level;
use netsplit_workloads::Op;
use serde_json::Value as Json;
use tokio::time::{Instant, timeout, timeout_at};

use super::route::{AttemptError, RedirectTarget, Retry, Routes};
use super::table_request::{Connections, Payload, RequestStep};
use super::{Credentials, RequestPurpose, Values, to_plain_text};
use crate::config_types::{ProgramCluster, Request};

/// The maximum number of redirects to follow. Without a limit, two nodes that each consider the other the leader would
/// bounce a request until it times out.
const MAX_REDIRECTS: usize = 5;

/// The values for the placeholders in a request.
#[derive(Clone, Copy, Default)]
pub(crate) struct RequestArgs<'o> {
    pub(crate) key: &'o str,
    pub(crate) value: Option<&'o Json>,
    /// The value that a compare-and-set expects.
    pub(crate) expected_value: Option<&'o Json>,
}

impl<'o> RequestArgs<'o> {
    pub(crate) fn from_op(op: &'o Op) -> RequestArgs<'o> {
        match op.args.as_slice() {
            [expected_value, value] => {
                RequestArgs { key: op.key(), value: Some(value), expected_value: Some(expected_value) }
            }
            args => RequestArgs { key: op.key(), value: args.first(), expected_value: None },
        }
    }

    /// Returns the texts of the placeholders `{key}`, `{value}` and `{old}`.
    pub(super) fn to_values(self) -> Values {
        let to_text = |value: Option<&Json>| value.map_or_default(ToString::to_string);
        let texts =
            [("key", self.key.to_owned()), ("value", to_text(self.value)), ("old", to_text(self.expected_value))];
        texts.map(|(name, text)| (name.to_owned(), text.into())).into()
    }
}

/// Sends requests to nodes, and handles redirects, failover and node discovery.
pub(crate) struct Requester {
    connections: Connections,
    routes: Rc<Routes>,
    /// Whether the client may choose other nodes on its own, in addition to following redirects.
    pub(crate) failover_enabled: bool,
    /// The discovered node. Requests go to this node until a request fails, as in Redis Sentinel clients.
    discovered_node: Option<Arc<str>>,
    /// The last node that each request of the current operation was sent to. The set is shared with all forks.
    last_contacted_nodes: Rc<RefCell<BTreeSet<Arc<str>>>>,
}

impl Requester {
    /// Creates a requester without routes, which contacts only the node that the caller specifies.
    pub(crate) fn new(net: &Net, port: u16, request_timeout: Duration) -> Requester {
        Requester {
            connections: Connections::new(net.clone(), port, request_timeout),
            routes: Rc::default(),
            failover_enabled: true,
            discovered_node: None,
            last_contacted_nodes: Rc::default(),
        }
    }

    /// Creates the requester of a workload's client, with the config's routes.
    pub(crate) fn for_run(cluster: &ProgramCluster, run: &ClientRun<'_>, net: &Net) -> Requester {
        let routes = Rc::new(Routes::new(cluster, run.nodes));

        let mut requester = Requester::new(net, cluster.port, run.request_timeout);
        requester.connections.allows_deferred_writes = cluster.promises == Level::Eventual;
        requester.connections.cluster_routes = Some(routes.clone());
        Requester { routes, ..requester }
    }

    /// Returns a copy with its own connections, for sending concurrent requests.
    pub(crate) fn fork(&self) -> Requester {
        Requester {
            connections: self.connections.fresh_copy(self.connections.timeout),
            routes: self.routes.clone(),
            failover_enabled: self.failover_enabled,
            discovered_node: self.discovered_node.clone(),
            last_contacted_nodes: self.last_contacted_nodes.clone(),
        }
    }

    pub(crate) fn set_timeout(&mut self, request_timeout: Duration) {
        self.connections = self.connections.fresh_copy(request_timeout);
    }

    pub(crate) fn set_credentials(&mut self, credentials: Credentials) {
        self.connections.credentials = Some(credentials);
        self.connections.is_logged_out.set(false);
    }

    /// Returns whether a node has rejected the credentials.
    pub(crate) fn is_logged_out(&self) -> bool {
        self.connections.is_logged_out.get()
    }

    /// Clears the record of the nodes that the previous operation contacted.
    pub(crate) fn begin_operation(&self) {
        self.last_contacted_nodes.borrow_mut().clear();
    }

    /// Returns the node that received the last attempt of every request in the operation, or `None` if there is not
    /// exactly one such node.
    pub(crate) fn last_contacted_node(&self) -> Option<Arc<str>> {
        let last_contacted_nodes = self.last_contacted_nodes.borrow();
        last_contacted_nodes.first().filter(|_| last_contacted_nodes.len() == 1).cloned()
    }

    /// Sends one request. Returns the value if the request is a read and the value exists.
    pub(crate) async fn send(&mut self, node: &Arc<str>, step: RequestStep<'_>) -> Result<Option<Json>, CallError> {
        Ok(self.send_with_retries(node, Payload::Single(step)).await?.pop())
    }

    /// Reads a value. Returns `None` if the value does not exist.
    pub(crate) async fn read(
        &mut self,
        node: &Arc<str>,
        request: &Request,
        args: RequestArgs<'_>,
    ) -> Result<Option<Json>, CallError> {
        self.send(node, (request, RequestPurpose::Read, args)).await
    }

    /// Runs the given SQL requests in a single transaction, and returns the result of each request.
    pub(crate) async fn run_transaction(
        &mut self,
        node: &Arc<str>,
        steps: &[RequestStep<'_>],
    ) -> Result<Vec<Json>, CallError> {
        self.send_with_retries(node, Payload::Transaction(steps)).await
    }

    async fn send_with_retries(
        &mut self,
        planned_node: &Arc<str>,
        payload: Payload<'_>,
    ) -> Result<Vec<Json>, CallError> {
        let mut node = self.discover_node(planned_node).await.unwrap_or_else(|| planned_node.clone());
        let request_timeout = self.connections.timeout;
        let (expires_at, mut tried_nodes) = (Instant::now() + request_timeout, vec![node.clone()]);
        let mut response = self.connections.send(&node, &RedirectTarget::default(), payload).await;
        while let Err(error) = &response {
            self.discovered_node = None;
            let Some((next_node, redirect_target)) =
                self.next_target(error, &tried_nodes).filter(|_| Instant::now() < expires_at)
            else {
                break;
            };
            node = next_node;
            tried_nodes.push(node.clone());
            let timeout_error =
                |_| Err(CallError::Lost(format!("{node} did not answer within {request_timeout:?}")).into());
            response = timeout_at(expires_at, self.connections.send(&node, &redirect_target, payload))
                .await
                .unwrap_or_else(timeout_error);
        }
        self.last_contacted_nodes.borrow_mut().insert(node);
        Ok(response?)
    }

    /// Returns the next node to try after the last node in `tried_nodes` failed with `error`, or `None` if the request
    /// must not be retried.
    fn next_target(&self, error: &AttemptError, tried_nodes: &[Arc<str>]) -> Option<(Arc<str>, RedirectTarget)> {
        if self.routes.retry_policy == Retry::Never || matches!(error, AttemptError::Final(_)) {
            return None;
        }
        if let AttemptError::Redirected(_, redirect_target) = error
            && tried_nodes.len() <= MAX_REDIRECTS
            && let Some(node) =
                redirect_target.host.as_ref().map_or(tried_nodes.last().cloned(), |host| self.routes.resolve_node(host))
        {
            return Some((node, redirect_target.clone()));
        }
        // A client that uses discovery does not try other nodes. It could reach a replaced master, which a real client
        // would never contact.
        let may_try_other_node = (self.failover_enabled || matches!(error, AttemptError::Misdirected(_)))
            && self.routes.retry_policy == Retry::AnyNode
            && self.routes.discovery.is_none();
        self.routes
            .next_untried_node(tried_nodes)
            .filter(|_| may_try_other_node)
            .map(|node| (node, RedirectTarget::default()))
    }

    /// Returns the node that the `[discover]` request finds. The first node to query depends on `planned_node`, so that
    /// different clients see different views of the cluster.
    async fn discover_node(&mut self, planned_node: &Arc<str>) -> Option<Arc<str>> {
        let Requester { routes, connections, discovered_node, failover_enabled, .. } = self;
        let (request, discovery_nodes) = routes.discovery.as_ref().filter(|_| *failover_enabled)?;
        let start_index = routes.client_facing_nodes.iter().position(|node| node == planned_node).unwrap_or_default();
        let per_node_timeout = connections.timeout.checked_div(u32::try_from(discovery_nodes.len()).ok()?)?;
        let (payload, no_redirect) =
            (Payload::Single((request, RequestPurpose::Read, RequestArgs::default())), RedirectTarget::default());
        let mut discovery_nodes = discovery_nodes.iter().cycle().skip(start_index).take(discovery_nodes.len());
        while discovered_node.is_none() {
            if let Ok(Ok(values)) =
                timeout(per_node_timeout, connections.send(discovery_nodes.next()?, &no_redirect, payload)).await
            {
                *discovered_node = values
                    .first()
                    .and_then(|value| routes.resolve_node(&RedirectTarget::parse(&to_plain_text(value)).host?));
            }
        }
        discovered_node.clone()
    }
}
