//! Tests that the cause and the fix come from experiments, and that `report.md` stands on its own.

use std::collections::BTreeMap;

use super::shared_runs::{GALLERY_REPORTS, GalleryReport};
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::Report;
use crate::settings::VariantSettings;
use crate::trial::Trial;

#[test]
fn a_summary_blames_only_what_the_run_needs() {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("evidence_plans.json")).unwrap();
    for (name, expected, forbidden) in [
        ("cache-power-loss", "On `redis-cache:fsync=always`", "ttl="),
        ("never-synced", "With `fsync=no`", "once per second"),
        ("double-claim", "On `raft`, the same operations cause no violation, and it refuses #2.", "quorum"),
        ("deleted-everywhere", "until the run ended, n1, n2 and n4 held no value", "never sent"),
        ("idle-partition", "With `gossip=5s`", "by the partition"),
        ("fixed-quorum", "With the default 5 nodes, that variant is only eventually consistent", "another design"),
        ("same-tick", "#3 found no value at n1", "in the log at n1, as follower (term 1)"),
        ("lost-delete", "acknowledged delete #4", "another design"),
    ] {
        let case = Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap();
        let trial = &Trial::run(case).unwrap();
        let summary = Report::new(trial).summary();
        let text: String = summary.into_iter().map(|(_, line)| line).collect();
        assert!(text.contains(expected) && !text.contains(forbidden), "{name}: {text}");
    }
}

#[test]
fn every_control_of_the_gallery_could_have_shown_its_anomaly() {
    for GalleryReport { trial, setting_control, .. } in &*GALLERY_REPORTS {
        let Some(control) = setting_control else { continue };
        let overall = Trial::run(control.clone()).unwrap().results.overall;
        assert_eq!(overall, crate::judge::Overall::Valid, "{} on {}", trial.case.system.name, control.system.name);
    }
}

#[test]
fn a_control_differs_in_one_setting_and_the_markdown_is_short_with_a_figure() {
    let mut control_count = 0;
    for GalleryReport { trial: Trial { case, .. }, markdown_files, setting_control, .. } in &*GALLERY_REPORTS {
        let system = case.system.name;
        let [(_, markdown), (name, figure)] = &markdown_files[..] else { panic!("{system}") };
        let markdown = String::from_utf8_lossy(markdown);
        let word_count = markdown.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
        assert!(markdown.contains(&format!("]({name})")) && figure.starts_with(b"<svg"), "{system}");
        assert!(word_count < 700, "{system} has {word_count} words");

        if let Some(control) = setting_control {
            let [before, after] = [case, control]
                .map(|case| VariantSettings::new(&case.registry, case.system, case.nodes.len()).unwrap().values);
            assert_eq!(before.iter().zip(&after).filter(|(a, b)| a.value != b.value).count(), 1, "{system}");
            control_count += 1;
        }
    }
    assert!(control_count > 5);
}
