//! Asking a cluster for what its file says: one node after the other, until one does it or may have done it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::Op;
use serde_json::Value as Json;
use tokio::time::{Instant, timeout, timeout_at};

use super::ClientVersion;
use super::connections::{Connections, Payload, Step};
use super::outcome::Intent;
use super::request::Request;
use super::route::{AttemptError, RedirectTarget, Retry, Routes};
use super::template::{RequestContext, Template};
use super::values::to_plain_text;

/// Nodes that each take the other for the leader would send a request to and fro until its deadline.
const MAX_REDIRECTS: usize = 5;

/// What a request is about.
#[derive(Clone, Copy, Default)]
pub(super) struct RequestArgs<'o> {
    pub(super) key: &'o str,
    pub(super) value: Option<&'o Json>,
    /// What a compare-and-set expects.
    pub(super) old: Option<&'o Json>,
}

impl<'o> RequestArgs<'o> {
    pub(super) fn from_op(op: &'o Op) -> RequestArgs<'o> {
        match op.args.as_slice() {
            [old, value] => RequestArgs { key: op.key(), value: Some(value), old: Some(old) },
            args => RequestArgs { key: op.key(), value: args.first(), old: None },
        }
    }

    pub(super) fn fill(&self, template: &Template<RequestContext>) -> String {
        let to_text = |value: Option<&Json>| value.map(ToString::to_string).unwrap_or_default();
        template.fill(|name| match name {
            "key" => self.key.to_owned(),
            "value" => to_text(self.value),
            _ => to_text(self.old),
        })
    }
}

/// Asks nodes.
pub(super) struct Requester {
    connections: Connections,
    routes: Rc<Routes>,
    /// Whether it chooses nodes by itself, beside following redirects.
    pub(super) failover_enabled: bool,
    /// Asked until it fails once, as the clients of Sentinel do it.
    discovered_node: Option<Arc<str>>,
    /// Where the requests of the present operation ended, also those of its forks.
    final_nodes: Rc<RefCell<BTreeSet<Arc<str>>>>,
}

impl Requester {
    /// One that asks only the node that it is given.
    pub(super) fn new(net: &Net, port: u16, deadline: Duration) -> Requester {
        let connections = Connections::new(net.clone(), port, deadline);
        Requester {
            connections,
            routes: Rc::default(),
            failover_enabled: true,
            discovered_node: None,
            final_nodes: Rc::default(),
        }
    }

    pub(super) fn with_routes(self, routes: Routes) -> Requester {
        Requester { routes: Rc::new(routes), ..self }
    }

    /// Another one, to ask side by side.
    pub(super) fn fork(&self) -> Requester {
        Requester {
            connections: self.connections.fresh_copy(self.connections.deadline),
            routes: self.routes.clone(),
            failover_enabled: self.failover_enabled,
            discovered_node: self.discovered_node.clone(),
            final_nodes: self.final_nodes.clone(),
        }
    }

    pub(super) fn set_timeout(&mut self, deadline: Duration) {
        self.connections = self.connections.fresh_copy(deadline);
    }

    pub(super) fn begin_operation(&self) {
        self.final_nodes.borrow_mut().clear();
    }

    /// The node at which all requests of the operation ended; `None` if there are several.
    pub(super) fn final_node(&self) -> Option<Arc<str>> {
        let final_nodes = self.final_nodes.borrow();
        final_nodes.first().filter(|_| final_nodes.len() == 1).cloned()
    }

    pub(super) fn with_version(mut self, version: ClientVersion) -> Requester {
        self.connections.version = version;
        self
    }

    pub(super) fn version(&self) -> ClientVersion {
        self.connections.version
    }

    /// Sends one request. Returns the value if the request is a read that finds one.
    pub(super) async fn send(&mut self, node: &Arc<str>, step: Step<'_>) -> Result<Option<Json>, CallError> {
        Ok(self.send_with_retries(node, Payload::Single(step)).await?.pop())
    }

    /// Reads a value; `None` if there is none.
    pub(super) async fn read(
        &mut self,
        node: &Arc<str>,
        request: &Request,
        args: RequestArgs<'_>,
    ) -> Result<Option<Json>, CallError> {
        self.send(node, (request, Intent::Read, args)).await
    }

    /// Runs one transaction of these requests, all of them SQL; says what each answered.
    pub(super) async fn transact(&mut self, node: &Arc<str>, steps: &[Step<'_>]) -> Result<Vec<Json>, CallError> {
        self.send_with_retries(node, Payload::Transaction(steps)).await
    }

    async fn send_with_retries(
        &mut self,
        planned_node: &Arc<str>,
        payload: Payload<'_>,
    ) -> Result<Vec<Json>, CallError> {
        let mut node = self.discover(planned_node).await.unwrap_or_else(|| planned_node.clone());
        let deadline = self.connections.deadline;
        let (expires_at, mut tried_nodes) = (Instant::now() + deadline, vec![node.clone()]);
        let mut response = self.connections.send(&node, &RedirectTarget::default(), payload).await;
        while let Err(error) = &response {
            self.discovered_node = None;
            let Some((next_node, location)) =
                self.next_target(error, &tried_nodes).filter(|_| Instant::now() < expires_at)
            else {
                break;
            };
            node = next_node;
            tried_nodes.push(node.clone());
            let timeout_error = |_| Err(CallError::Lost(format!("{node} did not answer within {deadline:?}")).into());
            response = timeout_at(expires_at, self.connections.send(&node, &location, payload))
                .await
                .unwrap_or_else(timeout_error);
        }
        self.final_nodes.borrow_mut().insert(node);
        Ok(response?)
    }

    /// Whom to ask after the last of `tried_nodes` has answered so.
    fn next_target(&self, error: &AttemptError, tried_nodes: &[Arc<str>]) -> Option<(Arc<str>, RedirectTarget)> {
        if self.routes.retry == Retry::Never || matches!(error, AttemptError::Final(_)) {
            return None;
        }
        if let AttemptError::Moved(_, location) = error
            && tried_nodes.len() <= MAX_REDIRECTS
            && let Some(node) =
                location.host.as_ref().map_or(tried_nodes.last().cloned(), |host| self.routes.resolve_node(host))
        {
            return Some((node, location.clone()));
        }
        // Who discovers its node asks no other: it might find a master that was replaced, which no real client would.
        let may_try_other_node = (self.failover_enabled || matches!(error, AttemptError::Misdirected(_)))
            && self.routes.retry == Retry::AnyNode
            && self.routes.discover.is_none();
        self.routes
            .next_untried_node(tried_nodes)
            .filter(|_| may_try_other_node)
            .map(|node| (node, RedirectTarget::default()))
    }

    /// The node that `[discover]` finds. Who is asked first depends on `planned_node`, so that clients hear different
    /// opinions.
    async fn discover(&mut self, planned_node: &Arc<str>) -> Option<Arc<str>> {
        let Requester { routes, connections, discovered_node, failover_enabled, .. } = self;
        let (request, discovery_nodes) = routes.discover.as_ref().filter(|_| *failover_enabled)?;
        let start_index = routes.client_facing_nodes.iter().position(|node| node == planned_node).unwrap_or_default();
        let per_node_timeout = connections.deadline.checked_div(u32::try_from(discovery_nodes.len()).ok()?)?;
        let (payload, location) =
            (Payload::Single((request, Intent::Read, RequestArgs::default())), RedirectTarget::default());
        let mut discovery_nodes = discovery_nodes.iter().cycle().skip(start_index).take(discovery_nodes.len());
        while discovered_node.is_none() {
            if let Ok(Ok(values)) =
                timeout(per_node_timeout, connections.send(discovery_nodes.next()?, &location, payload)).await
            {
                *discovered_node = values
                    .first()
                    .and_then(|value| routes.resolve_node(&RedirectTarget::parse(&to_plain_text(value)).host?));
            }
        }
        discovered_node.clone()
    }
}
