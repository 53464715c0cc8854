//! The `job` workload triggers a singleton job through random nodes. Only one node at a time may run the job.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::leader::Leader;
use netsplit_runtime::clients::leader::run_job;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;

use crate::op::generate_scripts;
use crate::ping::u64_to_value;
use crate::{Op, OpResult, Workload, http_client, unknown_operation};

/// The `job` workload, which checks that two leaders never act at the same time.
pub const JOB: Workload = Workload {
    name: "job",
    about: "run a singleton job through any node; checks that two leaders never act at the same time",
    needs: &[Offer::Job],
    generate: |rng, shape| generate_scripts(rng, shape, |_| Op::named("act")),
    setup: |_| Vec::new(),
    // After recovery, there must be a leader, and every node must be able to reach it.
    finale: |_| vec![Op::named("act")],
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |_| vec![Box::new(Leader)],
    // An unacknowledged action only consumes a sequence number, and gaps in the sequence are allowed.
    pure: |_| true,
};

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "act" => {
            let action = run_job(client, node).await?;
            Ok(Value::list([u64_to_value(action.token)?, u64_to_value(action.number)?, Value::text(action.by)]))
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
