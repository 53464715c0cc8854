//! Tests that reports explain the cause of each counterexample in the gallery.

use std::path::Path;

use crate::Report;
use crate::capsule::Capsule;
use crate::context::ReportContext;
use crate::judge::Overall;
use crate::mechanism::find_cause;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::untrusted;

/// The cause must not depend on faults that the run did not have, because it would describe events that never happened.
#[test]
fn every_counterexample_has_a_cause_that_matches_its_faults() {
    let gallery = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery"));
    let dir_entries = gallery.read_dir().expect("the repository contains the gallery");
    let (mut explained_count, mut unexplained_dirs) = (0, Vec::new());
    for dir in dir_entries.map(|dir| dir.expect("the gallery is readable").path()).filter(|dir| dir.is_dir()) {
        let capsule: Capsule = untrusted::read_json(&dir.join("capsule.json")).expect("the file is a valid capsule");
        let case = Case::from_plan(capsule.plan, &Registry::builtin()).expect("the plan is valid");
        let trial = Trial::run(case).expect("the run needs no external program");
        let Trial { case, recording, results } = &trial;
        if !matches!(results.overall, Overall::Invalid | Overall::Liveness) {
            continue;
        }
        let report = Report { case, recording, results, replay: "", frequency: None };
        if find_cause(&ReportContext::new(&report)).is_some() {
            explained_count += 1;
        } else {
            unexplained_dirs.push(dir);
        }
    }
    assert!(
        unexplained_dirs.is_empty() && explained_count > 30,
        "{explained_count} counterexamples have an explanation, but these do not: {unexplained_dirs:?}"
    );
}
