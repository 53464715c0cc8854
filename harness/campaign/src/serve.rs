//! The process that runs are done in, seen from inside.

use std::io::{self, Write};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use super::canary;
use super::protocol::{self, Reply, Request, Shrink, Shrunk};
use super::record::{self, Numbers};
use super::regressions;
use super::spec::Draw;
use super::worker::COMMAND;
use crate::capsule;
use crate::cluster::ProgramCluster;
use crate::counterexamples;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::shrink::Size;

/// Does the runs of a campaign if one started this process, and ends with it; else nothing. What runs a campaign without
/// `netsplit::main` calls it first in its own `main`, since a campaign starts its own program for its runs.
pub fn serve_if_worker(registry: &Registry) {
    if std::env::args().nth(1).is_some_and(|first| first == COMMAND) {
        serve(registry);
    }
}

/// Answers requests until there are no more; then the process ends, whatever is under way.
pub fn serve(registry: &Registry) -> ! {
    // An interrupt reaches every process of a terminal; this one ends when its parent is done with it. Without a handler the run
    // under way is lost, and the parent says so.
    drop(ctrlc::set_handler(|| ()));
    outlive_termination();
    let (sender, requests) = mpsc::channel();
    std::thread::spawn(move || {
        for line in io::stdin().lines() {
            let Ok(line) = line else { break };
            if let Some(request) = protocol::request(&line)
                && sender.send(request).is_err()
            {
                break;
            }
        }
        // Whoever asked is gone, perhaps in the middle of a run that never ends.
        std::process::exit(0);
    });
    for request in requests {
        let reply = match request {
            Request::Run(draw) => drawn(&draw, registry).and_then(ran),
            Request::Canary(seed) => trial(canary::case(seed)).map(|trial| Reply::Ran(Numbers::of(&trial))),
            Request::Shrink(shrink) => smallest(&shrink, registry).map(Reply::Shrunk),
            Request::Replay(file, jobs) => {
                Ok(Reply::Kept(regressions::replay(&file, registry, jobs, &|| say(&Reply::Alive))))
            }
            Request::ReplayFor(file, signature, jobs) => {
                let alive = || say(&Reply::Alive);
                Ok(Reply::Kept(regressions::replay_for(&file, Some(signature), registry, jobs, &alive)))
            }
        };
        say(&reply.unwrap_or_else(Reply::Failed));
    }
    std::process::exit(0);
}

/// A CI that cancels a job tells every process of it to terminate.
fn outlive_termination() {
    #[cfg(unix)]
    if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_io().build() {
        let _inside = runtime.enter();
        // What is listened for once ends this process no more.
        drop(tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate()));
    }
}

fn say(reply: &Reply) {
    let mut output = io::stdout().lock();
    let written = output.write_all(protocol::line(reply).as_bytes()).and_then(|()| output.flush());
    if written.is_err() {
        std::process::exit(0);
    }
}

fn drawn(draw: &Draw, registry: &Registry) -> Result<Case, String> {
    // Whoever started this process has chosen what it runs.
    draw.cluster.iter().for_each(ProgramCluster::allow);
    draw.case(registry).map_err(|error| error.to_string())
}

fn trial(case: Case) -> Result<Trial, String> {
    Trial::of(case).map_err(|error| error.to_string())
}

/// The numbers of a run. What it found is looked for in the same run without faults, too: what needs none is another bug than one that
/// does, and faults would hide it.
fn ran(case: Case) -> Result<Reply, String> {
    let trial = trial(case)?;
    let mut numbers = Numbers::of(&trial);
    if !numbers.found.is_empty()
        && let Some(calm) = record::without_faults(&trial.case)
    {
        say(&Reply::Alive);
        let shown = self::trial(calm).map(|calm| calm.signatures()).unwrap_or_default();
        for found in &mut numbers.found {
            found.without_faults = shown.contains(&found.signature(trial.case.system.name));
        }
    }
    Ok(Reply::Ran(numbers))
}

fn smallest(request: &Shrink, registry: &Registry) -> Result<Shrunk, String> {
    let case = drawn(&request.draw, registry)?;
    let calm = if request.without_faults { record::without_faults(&case) } else { None };
    let trial = trial(calm.unwrap_or(case))?;
    let before = Size::of(&trial.case);
    let began = now();
    let alive = || {
        say(&Reply::Alive);
        request.most_ms.is_some_and(|most| began.elapsed() >= Duration::from_millis(most))
    };
    let shrunk = counterexamples::smallest(trial, &request.signature, request.most, &alive);
    let shrunk = shrunk.map_err(|error| error.to_string())?;
    let files = shrunk.trial.files(&request.name, None, None);
    let written = files.and_then(|files| capsule::write(&request.folder, &files));
    written.map_err(|error| format!("cannot write {}: {error}", request.folder.display()))?;
    let signature = &request.signature;
    let mut evidence = shrunk.trial.results.evidence();
    let shown = evidence.find(|(checker, one)| *checker == signature.checker && one.anomaly == signature.anomaly);
    let stuck = || shrunk.trial.results.stuck.first().map(ToString::to_string).unwrap_or_default();
    Ok(Shrunk {
        families: record::families(&shrunk.trial.case),
        culprit: record::culprit(&shrunk.trial, signature),
        sizes: (before.into(), Size::of(&shrunk.trial.case).into()),
        is_minimal: shrunk.is_minimal,
        summary: fitted(&shown.map_or_else(stuck, |(_, evidence)| evidence.summary.clone())),
        steps: shown
            .iter()
            .flat_map(|(_, evidence)| &evidence.steps)
            .take(MOST_STEPS)
            .map(|step| fitted(step))
            .collect(),
    })
}

#[expect(clippy::disallowed_methods, reason = "the budget of a campaign is real time")]
fn now() -> Instant {
    Instant::now()
}

/// A line to the campaign has room for so much: what an answer of the system holds may be megabytes, and its run's files have all of it.
const MOST_STEPS: usize = 100;
const LONGEST_TEXT: usize = 1000;

fn fitted(text: &str) -> String {
    match text.char_indices().nth(LONGEST_TEXT) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::worker::LONGEST_LINE_BYTES;

    #[test]
    fn what_was_found_fits_into_a_line_however_long_the_answers_are() {
        let long = "ü".repeat(1 << 20);
        let steps = (0..MOST_STEPS).map(|_| fitted(&long)).collect();
        let size = protocol::Sizes { faults: 1, operations: 1, nodes: 1, length_ms: 1 };
        let (families, sizes) = (std::collections::BTreeSet::new(), (size, size));
        let (culprit, summary) = (None, fitted(&long));
        let shrunk = Shrunk { families, culprit, sizes, is_minimal: true, summary, steps };
        let line = protocol::line(&Reply::Shrunk(shrunk));
        assert!((line.len() as u64) < LONGEST_LINE_BYTES);
        assert!(matches!(protocol::reply(line.trim_start()), Some(Reply::Shrunk(_))));
        let cut = &line.trim_start()[..100];
        assert!(matches!(protocol::reply(cut), Some(Reply::Failed(_))), "a truncated response is an error");
    }
}
