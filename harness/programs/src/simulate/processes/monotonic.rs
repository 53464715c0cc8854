//! Polls nodes for the `[monotonic]` counters, from the start of the main phase to the end of the run.

use std::time::Duration;

use netsplit_core::config::plugin::{self, NumberReader};
use netsplit_core::plan::case::Case;
use netsplit_core::recording::{MonotonicReading, log};
use netsplit_runtime::net::Net;
use tokio::time::sleep;

use super::engine::Programs;
use crate::simulate::tasks::spawn_task;

/// The delay between a response and the next request. A decrease that lasts less than this may be missed.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Programs {
    /// Starts polling every counter on every node that serves clients.
    pub(crate) fn start_polling_counters(&self, case: &Case, net: &Net) {
        let Some(cluster) = &case.plan.cluster else { return };
        let (main_phase_start, request_timeout) = (case.main_phase().start, case.request_timeout());
        for node in case.client_facing_nodes() {
            for (name, request) in &cluster.monotonic {
                let reader = plugin::program_support().number_reader(
                    cluster,
                    net,
                    node.as_str().into(),
                    request.clone(),
                    request_timeout,
                );
                spawn_task(self.clone().poll_counter(name.clone(), node.clone(), main_phase_start, reader));
            }
        }
    }

    async fn poll_counter(self, name: String, node: String, start_delay: Duration, mut reader: Box<dyn NumberReader>) {
        let node_index = self.find_node_index(&node).expect("the node exists");
        let start_count = || self.0.borrow().nodes[node_index].start_count;
        sleep(start_delay).await;
        loop {
            let incarnation = start_count();
            let answer = reader.read().await;
            // If the node restarted during the request, the response could be from either process.
            let answer =
                if start_count() == incarnation { answer } else { Err("the node restarted during the request".into()) };
            let reading =
                MonotonicReading { name: name.clone(), node: node.clone(), incarnation, at: log::now(), answer };
            self.0.borrow_mut().readings.push(reading);
            sleep(POLL_INTERVAL).await;
        }
    }
}
