//! The `words` workload submits texts as word-count jobs. Every count that is read must be exact.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::word_count::WordCount;
use netsplit_runtime::clients::map_reduce::{job_result, submit};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::ping::u64_to_value;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `words` workload, which checks that word counts are exact and that no job is lost.
pub const WORDS: Workload = Workload {
    name: "words",
    about: "submit texts and read their word counts; checks that counts are exact and no accepted job is lost",
    needs: &[Offer::WordCounts],
    generate,
    setup: |_| Vec::new(),
    finale: final_reads,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |_| vec![Box::new(WordCount)],
    pure: |op| op.f == "read",
};

/// The cost of one job, measured in operations of other workloads. The request rate is divided by this number.
const JOB_COST_IN_OPS: u32 = 7;

/// A read picks one of this many most recently submitted jobs.
const RECENT_JOB_WINDOW: usize = 6;

const VOCABULARY: [&str; 10] = ["the", "net", "split", "node", "link", "and", "of", "map", "word", "again"];

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let reduced_shape = WorkloadShape { rate: shape.rate.div_ceil(JOB_COST_IN_OPS), ..shape.clone() };
    let mut job_count = 0_usize;
    generate_scripts(rng, &reduced_shape, |rng| {
        if job_count == 0 || rng.random() {
            job_count += 1;
            return Op::on(&format!("j{job_count}"), "submit", &[&random_text(rng)]);
        }
        let job_number = rng.random_range(job_count.saturating_sub(RECENT_JOB_WINDOW)..job_count) + 1;
        Op::on(&format!("j{job_number}"), "read", &[])
    })
}

/// Generates a random text that is a few chunks long. Most words occur more than once.
fn random_text(rng: &mut ChaCha8Rng) -> String {
    let words = rng.random_range(10..40);
    let words: Vec<&str> = (0..words).map(|_| *VOCABULARY.choose(rng).expect("the vocabulary is not empty")).collect();
    words.join(" ")
}

/// Returns one read operation for each submitted job.
fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let submissions = scripts.iter().flatten().filter(|planned_op| planned_op.op.f == "submit");
    submissions.map(|planned_op| Op::on(planned_op.op.key(), "read", &[])).collect()
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "submit" => submit(client, node, op.key(), op.arg(0)).await.map(|_| Value::Nil),
        "read" => match job_result(client, node, op.key()).await? {
            None => Ok(Value::Nil),
            Some(counts) => {
                let counts = counts.into_iter().map(|(word, count)| Ok((Value::text(word), u64_to_value(count)?)));
                Ok(Value::map(counts.collect::<Result<Vec<_>, CallError>>()?))
            }
        },
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
