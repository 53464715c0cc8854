//! Tests the part of a report that is visible before the reader expands any section.

use std::path::Path;

use netsplit_runtime::catalog::{Catalog, DeliberateBug};

use super::*;
use crate::judge::attribution::{Attribution, Change, Control, Price};
use crate::judge::claims::is_trade_off;
use crate::report::facts::context::ReportContext;
use crate::report::tests::failing_run::find_failing_run;
use crate::report::tests::shared_runs::{GALLERY, GALLERY_REPORTS, GalleryReport};

const REPO_ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const MAX_WORDS: usize = 600;

fn summary_line(report: &Report<'_>, label: &str) -> String {
    let line = report.summary().into_iter().find(|(line_label, _)| *line_label == label);
    line.unwrap_or_else(|| panic!("the summary has no {label} line")).1
}

/// Counts the visible words before the first collapsed section, including the labels of the timeline.
fn count_words_above_the_fold(page: &str) -> usize {
    let visible_html = &page[page.find("<body").unwrap()..page.find("<details").unwrap()];
    // The content of an SVG `title` is a tooltip.
    let texts = visible_html.split('<').filter(|tag| !tag.starts_with("title")).filter_map(|tag| tag.split_once('>'));
    texts.map(|(_, text)| text.split_whitespace().count()).sum()
}

fn assert_is_short_and_complete(GalleryReport { trial, page, summary_labels, .. }: &GalleryReport) {
    let system_name = trial.case.system.name;
    let mut labels = summary_labels.clone();
    // The code is marked only where one setting makes the difference.
    if !labels.contains(&"Code") {
        // No setting stops a deposed primary from serving reads.
        let has_no_setting = system_name.starts_with("redis-wait") || page.contains("Stale read: redis-failover");
        assert!(DeliberateBug::for_system(system_name).is_none() || has_no_setting, "{system_name}");
        labels.insert(4, "Code");
    }
    assert_eq!(labels, ["Expected", "Observed", "Trigger", "Cause", "Code", "Fix"], "{system_name}");
    let word_count = count_words_above_the_fold(page);
    assert!(word_count <= MAX_WORDS, "{system_name} has {word_count} words before the first fold");
    // The steps of a violation without operations are already in its first chapter.
    let has_operations = trial.results.evidence().any(|(_, evidence)| !evidence.operations.is_empty());
    assert_eq!(page.matches("<h2").count(), 4 + usize::from(has_operations), "{system_name}");
    assert!(page.find("<svg").unwrap() < page.find("<table").unwrap(), "{system_name} must start with the timeline");
}

#[test]
fn every_gallery_report_has_a_short_and_complete_summary() {
    GALLERY_REPORTS.iter().for_each(assert_is_short_and_complete);
}

#[test]
fn an_unshrunk_run_says_how_to_shrink_it_instead_of_naming_a_fix() {
    let (trial, _) = find_failing_run("crdt-sum", "counter", "partition");
    assert!(summary_line(&saved_report(&trial), "Trigger").ends_with("Run `netsplit shrink` to find out."));
    assert!(saved_report(&trial).summary().iter().all(|(label, _)| !["Code", "Fix"].contains(label)));
}

#[test]
fn every_buggy_variant_has_a_location_and_a_fix_that_leads_to_a_correct_implementation() {
    let registry = Registry::builtin();
    for system_name in Catalog::linked().bugs.iter().map(|bug| bug.system) {
        let bug = DeliberateBug::for_system(system_name)
            .unwrap_or_else(|| panic!("{system_name} has no `Flaw` in the catalog"));
        let source = std::fs::read_to_string(Path::new(REPO_ROOT).join(bug.path)).unwrap();
        let lines: Vec<&str> = source.lines().map(str::trim).collect();
        let is_trade_off = is_trade_off(system_name);
        let marker = if is_trade_off { "Trade-off" } else { "Deliberate bug" };
        assert_eq!(lines[bug.line - 2], format!("// {marker} in `{system_name}`."));
        assert!(
            !lines[bug.line - 1].is_empty() && !lines[bug.line - 1].starts_with("//"),
            "{system_name} points to no code"
        );

        let fix_of = |name: &&str| registry.system(name).unwrap().story.failures.first()?.variant;
        let mut chain = std::iter::successors(Some(system_name), fix_of).take(5);
        assert!(chain.any(|name| DeliberateBug::for_system(name).is_none()), "{system_name}");
    }
}

#[test]
fn the_location_is_a_link_only_inside_the_repository() {
    let (_, trial) = GALLERY.iter().find(|(_, trial)| trial.case.system.name == STALE_CACHE.name).unwrap();
    let bug = DeliberateBug::for_system(STALE_CACHE.name).unwrap();
    let url = format!("../../../{}", bug.path);
    let root = Path::new(REPO_ROOT).canonicalize().unwrap();
    let render = |directory: &Path| {
        let files = saved_report(trial).files(directory);
        let text = |name| String::from_utf8_lossy(&files.iter().find(|(own, _)| *own == name).unwrap().1).into_owned();
        (text("report.html"), text("report.md"))
    };
    let (page, markdown) = render(&root.join("results/gallery/example"));
    assert!(page.contains(&format!("href=\"{url}\"")) && markdown.contains(&format!("]({url})")));
    let (page, _) = render(Path::new("/elsewhere/run"));
    assert!(page.contains(bug.path) && !page.contains(&format!("/{}", bug.path)));
}

#[test]
fn report_files_do_not_depend_on_the_line_of_the_bug() {
    let sample = invalid_run("http://a");
    let directory = Path::new(REPO_ROOT).canonicalize().unwrap().join("results");
    let bug = DeliberateBug::for_system(STALE_CACHE.name).unwrap();
    let moved_bug = &*Box::leak(Box::new(DeliberateBug { line: bug.line + 1, ..*bug }));
    let [before, after] = [bug, moved_bug].map(|bug| {
        let attribution = Attribution {
            change: Change::Remedy(&STALE_CACHE.story.failures[0], Some(bug)),
            control: Control { case: sample.case.clone(), is_guaranteed: true, price: Price::Nothing },
        };
        let mut context = ReportContext::of_trial(&sample);
        context.directory = Some(&directory);
        context.attribution = Some(&attribution);
        crate::report::rendering::page::html(&context) + &crate::report::rendering::markdown::render(&context)
    });
    assert!(before.contains(bug.path) && before == after);
}

#[test]
fn expected_line_names_the_guarantee_of_the_failed_checker() {
    let mut sample = invalid_run("http://a");
    for (checker, guarantee) in [("leader", "(mutual exclusion)"), ("swaps", "(atomicity"), ("mine", "mine checker")] {
        sample.results.verdicts[0].checker = checker.into();
        let expected_line = summary_line(&sample.report(), "Expected");
        assert!(expected_line.contains(guarantee) && !expected_line.contains("linearizability"), "{expected_line}");
        assert!(!sample.html().contains("Consistency model:"), "{checker}");
    }
}
