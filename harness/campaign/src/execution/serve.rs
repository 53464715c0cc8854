//! The worker side of a campaign: the process that executes the runs.

use std::io::{self, Write};
use std::sync::mpsc;
use std::time::Duration;

use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_core::judge::scenario_coverage::RunCoverage;
use netsplit_core::pipeline::Contents;
use netsplit_programs::config_types::ProgramCluster;

use super::clock::now;
use super::protocol::{self, Reply, Request, Response, ShrinkRequest, ShrinkSummary};
use super::record::{self, RunSummary};
use crate::judge::Signature;
use crate::pipeline;
use crate::pipeline::Trial;
use crate::plan::BadConfig;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::shrink::{ShrinkResult, Size};
use crate::specification::canary;
use crate::specification::spec::RunParams;

/// The result of a request. The parent process receives the error as a message.
type RequestResult<T> = Result<T, Box<dyn std::error::Error>>;
use crate::{capsule, counterexamples, regressions};

/// Serves requests until standard input closes, then exits even if a run is in progress.
pub fn serve(registry: &Registry) -> ! {
    // Ctrl-C reaches every process in the terminal, but a worker should exit only when its parent is done with it. If
    // the handler cannot be installed, the current run is lost and the parent reports that.
    drop(ctrlc::set_handler(|| ()));
    ignore_sigterm();
    let (sender, requests) = mpsc::channel();
    std::thread::spawn(move || {
        let lines = io::stdin().lines().map_while(Result::ok);
        for request in lines.filter_map(|line| protocol::parse_request(&line)) {
            if sender.send(request).is_err() {
                break;
            }
        }
        // The parent is gone. Exit from this thread, because the main thread may be in a run that never ends.
        std::process::exit(0);
    });
    for request in requests {
        send(&respond(request, registry).unwrap_or_else(|error| Reply::Failed(error.to_string()).into()));
    }
    std::process::exit(0);
}

fn respond(request: Request, registry: &Registry) -> RequestResult<Response> {
    let reply = match request {
        Request::Run(run_params) => return run_and_summarize(generate_case(&run_params, registry)?),
        Request::RunUnder(run_params, families) => {
            let case = record::with_only_faults(&generate_case(&run_params, registry)?, &families);
            Reply::Ran(RunSummary::from_trial(&Trial::outline(case.ok_or("the other faults cannot be removed")?)?))
        }
        Request::Canary(seed) => Reply::Ran(RunSummary::from_trial(&Trial::outline(canary::test_case(seed))?)),
        Request::Shrink(shrink_request) => Reply::Shrunk(shrink_run(&shrink_request, registry)?),
        Request::Replay(file, jobs) => Reply::Kept(regressions::replay(&file, registry, jobs, &send_heartbeat)),
        Request::ReplayFor(file, signature, jobs) => {
            Reply::Kept(regressions::replay_for_signature(&file, Some(signature), registry, jobs, &send_heartbeat))
        }
    };
    Ok(reply.into())
}

/// Ignores `SIGTERM`, which CI systems send to every process of a canceled job.
fn ignore_sigterm() {
    #[cfg(unix)]
    if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_io().build() {
        let _guard = runtime.enter();
        // Registering a listener disables the signal's default action for the rest of the process.
        drop(tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate()));
    }
}

fn send_heartbeat() {
    send(&Reply::Alive.into());
}

fn send(response: &Response) {
    let mut output = io::stdout().lock();
    let write_result = output.write_all(protocol::encode_line(response).as_bytes()).and_then(|()| output.flush());
    if write_result.is_err() {
        std::process::exit(0);
    }
}

fn generate_case(run_params: &RunParams, registry: &Registry) -> Result<Case, BadConfig> {
    // The parent process chose these programs, so they are allowed to run.
    run_params.cluster.iter().for_each(ProgramCluster::allow);
    run_params.generate_case(registry)
}

/// Executes a run and returns its summary.
fn run_and_summarize(case: Case) -> RequestResult<Response> {
    let trial = pipeline::run(case).map_err(|run| run.reason)?;
    let assessment = trial.assessment();
    if assessment.porcupine.disagreed > 0 {
        return Err(keep_disputed_run(&trial).into());
    }

    Ok(Response {
        reply: Reply::Ran(RunSummary::from_trial(&trial)),
        assessment: Some(assessment.clone()),
        coverage: RunCoverage::new(&trial.case, &trial.results),
    })
}

/// Writes a run on which the two checkers disagree, and returns the error that names its directory. A worker does not
/// know the campaign's directory.
fn keep_disputed_run(trial: &Trial) -> String {
    let dir =
        std::env::temp_dir().join(format!("netsplit-{}-{}", std::process::id(), capsule::run_dir_name(&trial.case)));
    match trial.write(&dir) {
        Ok(()) => format!("{DISAGREEMENT} with the files in {}", dir.display()),
        Err(error) => format!("{DISAGREEMENT}; cannot write {}: {error}", dir.display()),
    }
}

fn shrink_run(request: &ShrinkRequest, registry: &Registry) -> RequestResult<ShrinkSummary> {
    let case = generate_case(&request.draw, registry)?;
    let signature @ Signature { checker, anomaly, .. } = &request.signature;
    let has_failed =
        |trial: &Trial| trial.signatures().iter().any(|own| (&own.checker, &own.anomaly) == (checker, anomaly));

    let reduced_trial = record::with_only_faults(&case, &request.families).and_then(|case| Trial::run(case).ok());
    let trial = reduced_trial.filter(has_failed).map_or_else(|| Trial::run(case), Ok)?;
    // A recording of a passing run would make the finding look fixed.
    if !has_failed(&trial) && !trial.case.is_nondeterministic() {
        return Err("the run did not fail again".into());
    }

    let original_size = Size::from_plan(&trial.case);
    let start_time = now();
    let heartbeat_and_check_timeout = || {
        send_heartbeat();
        request.most_ms.is_some_and(|timeout_ms| start_time.elapsed() >= Duration::from_millis(timeout_ms))
    };
    let ShrinkResult { trial, is_minimal, .. } =
        counterexamples::shrink_bounded(trial, signature, request.most, &heartbeat_and_check_timeout)?;

    let write_result =
        trial.files(&request.name, Contents::Reports).and_then(|files| capsule::write_run_dir(&request.folder, &files));
    write_result.map_err(|error| format!("cannot write {}: {error}", request.folder.display()))?;
    let evidence = trial.results.evidence_of(signature);
    let liveness_summary = || trial.results.stuck.first().map_or_default(ToString::to_string);
    Ok(ShrinkSummary {
        families: record::fault_families(&trial.case),
        culprit: record::culprit_function(&trial, signature),
        sizes: (original_size.into(), Size::from_plan(&trial.case).into()),
        is_minimal,
        summary: truncate_text(&evidence.map_or_else(liveness_summary, |evidence| evidence.summary.clone())),
        steps: evidence
            .iter()
            .flat_map(|evidence| &evidence.steps)
            .take(MAX_STEPS)
            .map(|step| truncate_text(step))
            .collect(),
    })
}

/// Limits that keep a response within one protocol line. A response from the system under test can be megabytes long,
/// and the run's files contain the full text.
const MAX_STEPS: usize = 100;
const MAX_TEXT_CHARS: usize = 1000;

fn truncate_text(text: &str) -> String {
    netsplit_core::text::truncate(text, MAX_TEXT_CHARS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execution::worker::MAX_LINE_BYTES;

    #[test]
    fn shrink_summary_fits_in_one_line_despite_long_responses() {
        let long_text = "ü".repeat(1 << 20);
        let steps = (0..MAX_STEPS).map(|_| truncate_text(&long_text)).collect();
        let size = protocol::PlanSize { faults: 1, operations: 1, nodes: 1, length_ms: 1 };
        let (families, sizes) = (std::collections::BTreeSet::new(), (size, size));
        let (culprit, summary) = (None, truncate_text(&long_text));
        let shrunk = ShrinkSummary { families, culprit, sizes, is_minimal: true, summary, steps };
        let line = protocol::encode_line(&Response::from(Reply::Shrunk(shrunk)));
        assert!((line.len() as u64) < MAX_LINE_BYTES);
        assert!(matches!(protocol::parse_reply(line.trim_start()), Some(Response { reply: Reply::Shrunk(_), .. })));
        let truncated = &line.trim_start()[..100];
        assert!(
            matches!(protocol::parse_reply(truncated), Some(Response { reply: Reply::Failed(_), .. })),
            "a truncated response is an error"
        );
    }
}
