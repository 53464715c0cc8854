//! Waits until clients can use the nodes: before that, every run would only show that programs need time to start.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netsplit_systems::net::Net;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use super::NoPrograms;
use super::engine::Programs;
use crate::plan::case::Case;

/// How long it waits before it asks a node again.
const AGAIN: Duration = Duration::from_millis(50);

impl Programs {
    /// Asks all nodes that clients will ask until each can be used. One that can't when the main phase begins ends the run; a main
    /// phase that begins at once waits for none.
    pub(crate) fn await_all(&self, case: &Case, net: &Net) {
        if case.start_ms > 0 {
            if case.deployment().is_described() {
                spawn_local(self.clone().watch_startup_loops(Duration::from_millis(case.start_ms)));
            }
            for node in case.deployment().asked(&case.nodes) {
                spawn_local(self.clone().await_one(case.clone(), net.clone(), node));
            }
        }
    }

    async fn await_one(self, case: Case, net: Net, node: String) {
        let deployment = case.deployment();
        let (began, within) = (Instant::now(), Duration::from_millis(case.start_ms));
        let host: Arc<str> = node.as_str().into();
        let mut before = None;
        loop {
            let left = within.saturating_sub(began.elapsed());
            let tried = deployment.try_ready(&net, &host, left.min(Duration::from_millis(case.deadline_ms)));
            let Some(tried) = tried else { return };
            let Err(error) = tried.await else { return };
            if began.elapsed() + AGAIN >= within {
                let state = &mut *self.0.borrow_mut();
                let known = state.nodes.iter().find(|known| known.name == node).expect("it was started");
                let port = case.plan.cluster.as_ref().and_then(|cluster| cluster.ready.as_ref()?.port);
                let ports = elsewhere(&known.ports, port.unwrap_or(state.port)).unwrap_or_default();
                // The last try was cut short, so its silence says nothing where the one before it had an answer.
                let error = before.filter(|_| began.elapsed() >= within).unwrap_or(error);
                let (answer, log) = (error.to_string(), format!("{}{ports}", known.log.state()));
                return state.fail(NoPrograms::NotReady { node, within, answer, log });
            }
            before = Some(error);
            sleep(AGAIN).await;
        }
    }
}

/// Where a program listens, if that is not where it is asked.
fn elsewhere(ports: &BTreeSet<u16>, port: u16) -> Option<String> {
    let others: Vec<String> = ports.iter().map(ToString::to_string).collect();
    let is_elsewhere = !others.is_empty() && !ports.contains(&port);
    is_elsewhere.then(|| format!("; it listens on port {}, and clients ask port {port}", others.join(" and ")))
}
