//! Polls nodes for the `[monotonic]` counters, from the start of the main phase to the end of the run.

use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::{MonotonicReading, log_capture};
use netsplit_runtime::net::Net;
use tokio::time::sleep;

use super::engine::Programs;
use crate::config_types::{ProgramConfig, Request};
use crate::requests::{RequestArgs, Requester, excerpt, to_plain_text};
use crate::simulate::tasks::spawn_task;

/// The delay between a response and the next request. A decrease that lasts less than this may be missed.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Programs {
    /// Starts polling every counter on every node that serves clients.
    pub(crate) fn start_polling_counters(&self, case: &Case, net: &Net) {
        let Some(cluster) = case.program_config() else { return };
        let (main_phase_start, request_timeout) = (case.main_phase().start, case.request_timeout());
        for node in case.client_facing_nodes() {
            for (name, request) in &cluster.monotonic {
                let reader = NumberReader {
                    requester: Requester::new(net, cluster.port, request_timeout),
                    node: node.as_str().into(),
                    request: request.clone(),
                };
                spawn_task(self.clone().poll_counter(name.clone(), node.clone(), main_phase_start, reader));
            }
        }
    }

    async fn poll_counter(self, name: String, node: String, start_delay: Duration, mut reader: NumberReader) {
        let node_index = self.find_node_index(&node).expect("the node exists");
        let start_count = || self.0.borrow().nodes[node_index].start_count;
        sleep(start_delay).await;
        loop {
            let incarnation = start_count();
            let answer = reader.read().await;
            // If the node restarted during the request, the response could be from either process.
            let answer =
                if start_count() == incarnation { answer } else { Err("the node restarted during the request".into()) };
            let reading = MonotonicReading {
                name: name.clone(),
                node: node.clone(),
                incarnation,
                at: log_capture::now(),
                answer,
            };
            self.0.borrow_mut().readings.push(reading);
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Reads a number by sending the same request to the same node each time.
struct NumberReader {
    requester: Requester,
    node: Arc<str>,
    request: Request,
}

impl NumberReader {
    /// Returns the current value, or the reason why the node did not provide one.
    async fn read(&mut self) -> Result<i128, String> {
        let response = self.requester.read(&self.node, &self.request, RequestArgs::default()).await;
        let value = response.map_err(|error| error.to_string())?.ok_or("the response has no value")?;
        let text = to_plain_text(&value);
        text.trim().parse().map_err(|_| format!("`{}` is not an integer", excerpt(&text)))
    }
}
