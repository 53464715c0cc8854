//! `netsplit check-determinism`: is a run really a function of its plan? Every plan is run in two processes, which must agree on
//! everything that happened.

use std::io::{Read, Write};
use std::ops::Range;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Instant;

use netsplit_processes::kept_to_processor;

use super::bar::progress;
use super::config::{PlanArguments, seeds};
use super::output::{self, say};
use super::surroundings::Surroundings;
use super::{Failure, cores, interrupt};
use crate::capsule::transcript::{Difference, transcript};
use crate::cluster::{NO_REPLAY, ProgramCluster};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use netsplit_campaign::jobs::Jobs;
use serde_json::json;

/// The hidden command that one of the two processes is.
pub(super) const RECORD: &str = "record";

/// The largest plan that `record` reads, in bytes.
const LARGEST_PLAN_BYTES: u64 = 64 << 20;

/// Arguments of `meta`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit check-determinism raft --seed 0..20
  netsplit check-determinism ./netsplit.toml")]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    /// A seed, or a range of seeds. For example, `0..50` runs seeds 0 through 49
    #[arg(long, alias = "seeds", default_value = "0", value_parser = seeds)]
    seed: Range<u64>,
}

/// Exit code 0 if all agree; a difference is a failure of the harness, or of a system that brings its own entropy.
pub(super) fn meta(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    interrupt::listen("stopping after the current runs finish");
    let source = arguments.plan.source(registry)?;
    if source.case(arguments.seed.start).map_err(Failure::wrong_use)?.cannot_repeat() {
        return Err(Failure::wrong_use(NO_REPLAY));
    }
    let total = arguments.seed.end - arguments.seed.start;
    let bar = progress(total);
    let (mut same, mut failure) = (0, None);
    let jobs = Jobs { at_a_time: cores(), stop: &interrupt::came, progress: &|_, _| () };
    jobs.in_order(
        arguments.seed.clone(),
        |seed| {
            let case = source.case(seed).map_err(Failure::wrong_use)?;
            twice(&case)
        },
        |seed, ended| {
            bar.inc(1);
            match ended {
                Ok(Ok(lines)) => {
                    bar.suspend(|| {
                        output::tell("meta", &json!({ "seed": seed, "same": true, "lines": lines }));
                        say(&format!(
                            "seed {seed:<6} deterministic: both runs produced the same {lines} events and messages"
                        ));
                    });
                    same += 1;
                }
                Ok(Err(difference)) => {
                    failure.get_or_insert(Failure::harness(format!("seed {seed}: {}", describe(&difference))));
                }
                Err(error) => {
                    failure.get_or_insert(error);
                }
            }
            failure.is_none()
        },
    );
    bar.finish_and_clear();
    match failure {
        Some(failure) => Err(failure),
        None if same < total => Err(interrupt::failure(&(arguments.seed.start + same..arguments.seed.end))),
        None => Ok(0),
    }
}

/// Describes where the two runs of a determinism check first differ.
pub(super) fn describe(difference: &Difference) -> String {
    let lines = difference.describe("first run", "second run");
    format!("not deterministic: two runs first differ at line {}{lines}", difference.line)
}

/// The number of lines on which two processes agree, or their first difference. The second one has other [`Surroundings`].
#[expect(clippy::disallowed_methods, reason = "the second process must start at a different real time")]
pub(super) fn twice(plan: &Plan) -> Result<Result<usize, Difference>, Failure> {
    let plan = serde_json::to_vec(plan).expect("plans serialize to JSON");
    let began = Instant::now();
    let one = transcript_of(kept_to_processor(0, || start(&plan, None))?)?;
    let surroundings = Surroundings::other_than_at(began).map_err(Failure::harness)?;
    let other = transcript_of(kept_to_processor(1, || start(&plan, Some(surroundings.folder())))?)?;
    Ok(Difference::first(&one, &other).map_or_else(|| Ok(one.lines().count()), Err))
}

/// Starts one of the two processes, which has its files in this folder if one is named.
fn start(plan: &[u8], folder: Option<&Path>) -> Result<Child, Failure> {
    let broken = |error| Failure::harness(format!("cannot start a netsplit subprocess: {error}"));
    let program = std::env::current_exe().map_err(broken)?;
    let mut command = Command::new(program);
    command
        .envs(folder.map(|folder| ("TMPDIR", folder)))
        .arg(RECORD)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().map_err(broken)?;
    // The pipe closes here: the child has read all of the plan before it says anything.
    child.stdin.take().expect("stdin is piped").write_all(plan).map_err(broken)?;
    Ok(child)
}

fn transcript_of(child: Child) -> Result<String, Failure> {
    let output = child.wait_with_output().map_err(Failure::harness)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    Err(Failure::harness(format!("a netsplit subprocess failed ({}): {}", output.status, said.trim())))
}

/// One of the two processes: runs the plan on standard input, and says everything that happened.
pub(super) fn record(registry: &Registry) -> Result<u8, Failure> {
    let mut bytes = Vec::new();
    std::io::stdin().take(LARGEST_PLAN_BYTES).read_to_end(&mut bytes).map_err(Failure::harness)?;
    let plan: Plan =
        serde_json::from_slice(&bytes).map_err(|error| Failure::wrong_use(format!("invalid plan: {error}")))?;
    // Whoever started this process has chosen the plan.
    plan.cluster.iter().for_each(ProgramCluster::allow);
    let case = Case::of(plan, registry).map_err(Failure::wrong_use)?;
    let trial = Trial::of(case).map_err(Failure::harness)?;
    let written = std::io::stdout().write_all(transcript(&trial.recording).as_bytes());
    written.map_err(Failure::harness)?;
    Ok(0)
}
