use std::path::Path;

use crate::Report;
use crate::capsule::Capsule;
use crate::judge::Overall;
use crate::mechanism::cause;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::story::Story;
use crate::untrusted;

/// A story that needs other faults than its run had tells of something that did not happen.
#[test]
fn every_counterexample_comes_about_by_a_way_that_needs_only_its_own_faults() {
    let gallery = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery"));
    let folders = gallery.read_dir().expect("the repository contains the gallery");
    let (mut explained, mut untold) = (0, Vec::new());
    for folder in folders.map(|folder| folder.expect("the gallery is readable").path()).filter(|folder| folder.is_dir())
    {
        let capsule: Capsule = untrusted::json(&folder.join("capsule.json")).expect("the file is a valid capsule");
        let case = Case::of(capsule.plan, &Registry::builtin()).expect("the plan is valid");
        let trial = Trial::of(case).expect("the run needs no external program");
        let Trial { case, recording, results } = &trial;
        if !matches!(results.overall, Overall::Invalid | Overall::Liveness) {
            continue;
        }
        let report = Report { case, recording, results, replay: "", frequency: None };
        if cause(&Story::of(&report)).is_some() {
            explained += 1;
        } else {
            untold.push(folder);
        }
    }
    assert!(
        untold.is_empty() && explained > 30,
        "{explained} counterexamples have an explanation, but these do not: {untold:?}"
    );
}
