//! Starts small runs from the command line, and loads them again.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit::capsule::Capsule;
use netsplit::checker::{Kind, Value};
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit_programs::ProgramRegistry;

use crate::program::{CommandOutput, netsplit, run_to_completion};

pub(crate) const SMALL: &str = "--nodes 3 --duration 4s --rate 30 --jobs 1 --out .";

pub(crate) fn run_in(dir: &Path, arguments: &str) -> CommandOutput {
    run_to_completion(netsplit().current_dir(dir).args(arguments.split(' ')))
}

pub(crate) fn latest_trial(dir: &Path) -> Trial {
    let (_, case) =
        Capsule::read(&dir.join("latest/capsule.json"), &Registry::builtin().with_programs()).expect("a run was saved");
    Trial::run(case).expect("the run is simulated")
}

/// Forges a run of a link shortener in which every accepted create undoes the earlier updates of its link, as far as the
/// final reads show, and checks it again.
pub(crate) fn with_updates_undone(Trial { case, mut recording, .. }: Trial) -> Trial {
    let mut created_urls = BTreeMap::<String, &Value>::new();
    let original = recording.history.clone();
    for (position, event) in original.events().enumerate().filter(|(_, event)| event.kind == Kind::Ok) {
        let key = event.key.to_string();
        match event.f {
            "create" if matches!(event.value, Value::Text(_)) => {
                created_urls.insert(key, event.value);
            }
            "write" => {
                created_urls.remove(&key);
            }
            "read" if event.time >= case.settled_at() => {
                if let Some(url) = created_urls.get(&key) {
                    recording.history.set_value(position, url);
                }
            }
            _ => {}
        }
    }
    Trial::check(case, recording)
}

/// Returns the text of a row in the summary of a run.
pub(crate) fn row(output: &CommandOutput, label: &str) -> Option<String> {
    output.stdout.lines().find_map(|line| Some(line.strip_prefix("  ")?.strip_prefix(label)?.trim().to_owned()))
}
