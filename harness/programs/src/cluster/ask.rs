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
use super::connections::{Connections, Question, Step};
use super::outcome::Intent;
use super::request::Request;
use super::route::{Miss, Place, Retry, Routes};
use super::template::{OfRequest, Template};
use super::values::plain;

/// Nodes that each take the other for the leader would send a request to and fro until its deadline.
const MOST_REDIRECTS: usize = 5;

/// What a request is about.
#[derive(Clone, Copy, Default)]
pub(super) struct About<'o> {
    pub(super) key: &'o str,
    pub(super) value: Option<&'o Json>,
    /// What a compare-and-set expects.
    pub(super) old: Option<&'o Json>,
}

impl<'o> About<'o> {
    pub(super) fn of(op: &'o Op) -> About<'o> {
        match op.args.as_slice() {
            [old, value] => About { key: op.key(), value: Some(value), old: Some(old) },
            args => About { key: op.key(), value: args.first(), old: None },
        }
    }

    pub(super) fn fill(&self, template: &Template<OfRequest>) -> String {
        let text = |value: Option<&Json>| value.map(ToString::to_string).unwrap_or_default();
        template.fill(|name| match name {
            "key" => self.key.to_owned(),
            "value" => text(self.value),
            _ => text(self.old),
        })
    }
}

/// Asks nodes.
pub(super) struct Asker {
    connections: Connections,
    routes: Rc<Routes>,
    /// Whether it chooses nodes by itself, beside following redirects.
    pub(super) fails_over: bool,
    /// Asked until it fails once, as the clients of Sentinel do it.
    discovered: Option<Arc<str>>,
    /// Where the requests of the present operation ended, also those of its forks.
    ends: Rc<RefCell<BTreeSet<Arc<str>>>>,
}

impl Asker {
    /// One that asks only the node that it is given.
    pub(super) fn new(net: &Net, port: u16, deadline: Duration) -> Asker {
        let connections = Connections::new(net.clone(), port, deadline);
        Asker { connections, routes: Rc::default(), fails_over: true, discovered: None, ends: Rc::default() }
    }

    pub(super) fn with_routes(self, routes: Routes) -> Asker {
        Asker { routes: Rc::new(routes), ..self }
    }

    /// Another one, to ask side by side.
    pub(super) fn fork(&self) -> Asker {
        Asker {
            connections: self.connections.anew(self.connections.deadline),
            routes: self.routes.clone(),
            fails_over: self.fails_over,
            discovered: self.discovered.clone(),
            ends: self.ends.clone(),
        }
    }

    pub(super) fn wait_longer(&mut self, deadline: Duration) {
        self.connections = self.connections.anew(deadline);
    }

    pub(super) fn begin_operation(&self) {
        self.ends.borrow_mut().clear();
    }

    /// The node at which all requests of the operation ended; `None` if there are several.
    pub(super) fn ended_at(&self) -> Option<Arc<str>> {
        let ends = self.ends.borrow();
        ends.first().filter(|_| ends.len() == 1).cloned()
    }

    pub(super) fn with_version(mut self, version: ClientVersion) -> Asker {
        self.connections.version = version;
        self
    }

    pub(super) fn version(&self) -> ClientVersion {
        self.connections.version
    }

    /// Sends one request. Returns the value if the request is a read that finds one.
    pub(super) async fn send(&mut self, node: &Arc<str>, step: Step<'_>) -> Result<Option<Json>, CallError> {
        Ok(self.ask(node, Question::Single(step)).await?.pop())
    }

    /// Reads a value; `None` if there is none.
    pub(super) async fn read(
        &mut self,
        node: &Arc<str>,
        request: &Request,
        about: About<'_>,
    ) -> Result<Option<Json>, CallError> {
        self.send(node, (request, Intent::Read, about)).await
    }

    /// Runs one transaction of these requests, all of them SQL; says what each answered.
    pub(super) async fn transact(&mut self, node: &Arc<str>, steps: &[Step<'_>]) -> Result<Vec<Json>, CallError> {
        self.ask(node, Question::Transaction(steps)).await
    }

    async fn ask(&mut self, planned: &Arc<str>, question: Question<'_>) -> Result<Vec<Json>, CallError> {
        let mut node = self.discover(planned).await.unwrap_or_else(|| planned.clone());
        let deadline = self.connections.deadline;
        let (end, mut tried) = (Instant::now() + deadline, vec![node.clone()]);
        let mut answer = self.connections.ask(&node, &Place::default(), question).await;
        while let Err(miss) = &answer {
            self.discovered = None;
            let Some((next, place)) = self.next(miss, &tried).filter(|_| Instant::now() < end) else { break };
            node = next;
            tried.push(node.clone());
            let late = |_| Err(CallError::Lost(format!("{node} did not answer within {deadline:?}")).into());
            answer = timeout_at(end, self.connections.ask(&node, &place, question)).await.unwrap_or_else(late);
        }
        self.ends.borrow_mut().insert(node);
        Ok(answer?)
    }

    /// Whom to ask after the last of `tried` has answered so.
    fn next(&self, miss: &Miss, tried: &[Arc<str>]) -> Option<(Arc<str>, Place)> {
        if self.routes.retry == Retry::Never || matches!(miss, Miss::Final(_)) {
            return None;
        }
        if let Miss::Moved(_, place) = miss
            && tried.len() <= MOST_REDIRECTS
            && let Some(node) = place.host.as_ref().map_or(tried.last().cloned(), |host| self.routes.node(host))
        {
            return Some((node, place.clone()));
        }
        // Who discovers its node asks no other: it might find a master that was replaced, which no real client would.
        let chooses = (self.fails_over || matches!(miss, Miss::Misdirected(_)))
            && self.routes.retry == Retry::AnyNode
            && self.routes.discover.is_none();
        self.routes.untried(tried).filter(|_| chooses).map(|node| (node, Place::default()))
    }

    /// The node that `[discover]` finds. Who is asked first depends on `planned`, so that clients hear different opinions.
    async fn discover(&mut self, planned: &Arc<str>) -> Option<Arc<str>> {
        let Asker { routes, connections, discovered, fails_over, .. } = self;
        let (request, knowing) = routes.discover.as_ref().filter(|_| *fails_over)?;
        let first = routes.asked.iter().position(|node| node == planned).unwrap_or_default();
        let share = connections.deadline.checked_div(u32::try_from(knowing.len()).ok()?)?;
        let (question, place) = (Question::Single((request, Intent::Read, About::default())), Place::default());
        let mut knowing = knowing.iter().cycle().skip(first).take(knowing.len());
        while discovered.is_none() {
            if let Ok(Ok(values)) = timeout(share, connections.ask(knowing.next()?, &place, question)).await {
                *discovered = values.first().and_then(|value| routes.node(&Place::of(&plain(value)).host?));
            }
        }
        discovered.clone()
    }
}
