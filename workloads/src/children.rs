//! The `children` workload: clients submit jobs to named processes that may run on any node. At the end, every node is
//! queried for each process's completed jobs and location.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::runs_once::RunsOnce;
use netsplit_runtime::clients::supervisor::{completed_jobs, nodes, start, submit_job};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::load::KeyDistribution;
use crate::op::keys;
use crate::ping::u64_to_value;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `children` workload.
pub const CHILDREN: Workload = Workload {
    name: "children",
    about: "submit jobs to named processes; checks that each process runs on one node and no finished job is lost",
    needs: &[Offer::Children],
    generate,
    setup: |scripts| keys(scripts).iter().map(|child| Op::on(child, "start", &[])).collect(),
    finale: |scripts| {
        keys(scripts).iter().flat_map(|child| ["read", "where"].map(|op_name| Op::on(child, op_name, &[]))).collect()
    },
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| {
        vec![Box::new(guarantee.set_checker()), Box::new(RunsOnce { settled_from: guarantee.settled_from })]
    },
    pure: |op| op.f == "read" || op.f == "where",
};

/// Each child receives jobs for longer than most faults last, so that it gets jobs from both sides of a partition.
const CHILD_ROTATION: KeyDistribution = KeyDistribution::rotating(4, 150);

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    CHILD_ROTATION.generate(rng, shape, |rng, key_index, op_count| {
        let child = format!("c{key_index}");
        match rng.random_range(0..100) {
            0..70 => Op::new("add", [op_count]).with_key(&child),
            70..95 => Op::on(&child, "read", &[]),
            _ => Op::on(&child, "where", &[]),
        }
    })
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "start" => start(client, node, op.key()).await.map(|_| Value::Nil),
        "add" => {
            let job = op.number(0).and_then(|job| u64::try_from(job).ok());
            let job = job.ok_or_else(|| CallError::NotSent("a job is a whole number".to_owned()))?;
            submit_job(client, node, op.key(), job).await.map(|_| op.value())
        }
        "read" => {
            let completed_jobs = completed_jobs(client, node, op.key()).await?;
            Ok(Value::list(completed_jobs.into_iter().map(u64_to_value).collect::<Result<Vec<_>, _>>()?))
        }
        "where" => Ok(Value::list(nodes(client, node, op.key()).await?.into_iter().map(Value::text))),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
