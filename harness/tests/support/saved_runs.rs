//! Starts small runs from the command line, and loads them again.

use std::path::Path;

use netsplit::capsule::Capsule;
use netsplit::checker::Kind;
use netsplit::judge::check_run;
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;

use crate::program::{CommandOutput, netsplit, run_to_completion};

pub(crate) const SMALL: &str = "--nodes 3 --duration 4s --rate 30 --jobs 1 --out .";

pub(crate) fn run_in(dir: &Path, arguments: &str) -> CommandOutput {
    run_to_completion(netsplit().current_dir(dir).args(arguments.split(' ')))
}

pub(crate) fn latest_trial(dir: &Path) -> Trial {
    let (_, case) = Capsule::read(&dir.join("latest/capsule.json"), &Registry::builtin()).expect("a run was saved");
    Trial::run(case).expect("the run is simulated")
}

/// Forges a run of a link shortener in which the final reads return the URL that the setup created, and checks it again.
pub(crate) fn with_updates_undone(Trial { case, mut recording, .. }: Trial) -> Trial {
    for event in &mut recording.history.events {
        let is_final_read = event.time >= case.settled_at() && event.kind == Kind::Ok && &*event.f == "read";
        if is_final_read && let Some(create) = case.setup.iter().find(|op| op.key_value() == event.key) {
            event.value = create.value();
        }
    }
    Trial { results: check_run(&case, &recording), case, recording }
}

/// Returns the text of a row in the summary of a run.
pub(crate) fn row(output: &CommandOutput, label: &str) -> Option<String> {
    output.stdout.lines().find_map(|line| Some(line.strip_prefix("  ")?.strip_prefix(label)?.trim().to_owned()))
}
