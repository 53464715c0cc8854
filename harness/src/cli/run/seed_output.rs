//! Prints the result of one seed.

use netsplit_core::judge::{Overall, Signature, total_operations};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, to_millis};
use netsplit_core::report::formatting::format_duration;
use netsplit_core::report::{assessment_text, format_count};
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::NONE;
use netsplit_nemesis::hooks::THRESHOLDS;
use serde_json::json;

use super::FinishedRun;
use crate::cli::output::{self, is_verbose, print_important, print_info};
use crate::cli::{name_anomaly, print_evidence};

/// How much the output says about each run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// There is only one run, whose verdict follows in the summary.
    Single,
    /// All runs have the workload and the faults that the header names.
    Range,
    /// The workload or the faults depend on the seed.
    VariedRange,
}

/// Prints the result of one run, as text or as a JSON document.
pub(super) fn print_run(run: &FinishedRun, layout: Layout) {
    let results = &run.results;
    let overall_stats = &results.stats.overall;
    print_text(run, layout);
    if is_verbose() {
        results.evidence().for_each(|(_, evidence)| print_evidence(evidence));
        print_info(&format!("            {}", run.dir.display()));
    }
    let evidence: Vec<_> =
        results.evidence().map(|(checker, evidence)| json!({ "checker": checker, "evidence": evidence })).collect();
    let (case, signatures) = (&run.case, Signature::from_results(&run.case, results));
    let document = json!({
        "system": case.system.name, "workload": case.workload.name, "nemesis": case.nemeses_and_thresholds(), "seed": case.seed,
        "verdict": results.overall, "exit_code": results.overall.exit_code(),
        "guarantees": run.assessment.guarantees(), "assessment": run.assessment,
        "signatures": signatures.iter().map(ToString::to_string).collect::<Vec<_>>(), "findings": evidence,
        "vacuous": results.vacuous, "stuck": results.stuck, "beyond": case.unclaimed_families(),
        "operations": total_operations(overall_stats),
        "ok": overall_stats.ok, "fail": overall_stats.fail, "info": overall_stats.info, "messages": results.messages,
        "faults": results.effects.len(), "faults_hit": results.effects.iter().filter(|effect| effect.is_effective()).count(),
        "simulated_ms": to_millis(results.simulated), "longest_pause_ms": to_millis(run.longest_pause), "digest": results.digest,
        "folder": run.dir, "actions": run.notes.activity.actions, "rules": run.notes.activity.rules, "guesses": run.notes.guesses,
    });
    output::emit_json("run", &document);
}

/// Returns the log lines of the run's nodes.
pub(super) fn format_node_logs(trial: &Trial) -> Vec<String> {
    let lines = trial.recording.log.host_lines().filter(|line| trial.case.nodes.iter().any(|node| node == line.host));
    lines.map(|line| format!("{:>9.3} s {} {}", line.time.as_secs_f64(), line.host, line.text)).collect()
}

fn print_text(run: &FinishedRun, layout: Layout) {
    let FinishedRun { case, results, .. } = run;

    // A line feed in a quoted error would let the program forge a line of this summary.
    let to_line = |text: &String| sanitize(text, usize::MAX);
    if layout == Layout::Single {
        let print = if results.overall == Overall::Valid { print_info } else { print_important };
        print(&format!("{}, {:.1} s simulated", format_activity(run), results.simulated.as_secs_f64()));
        run.notes.details.iter().chain(&describe_failure(run)).for_each(|line| print(&to_line(line)));
        return;
    }

    let subject = match &run.anomaly_name {
        // Scripts look for names such as `stale-read`.
        Some(name) => name.to_lowercase().replace(' ', "-"),
        None if run.assessment.guarantees().is_empty() => "no guarantee was checked".to_owned(),
        None => assessment_text::guarantees(&run.assessment),
    };
    let inputs = match layout {
        Layout::VariedRange => format_scenario(case) + &format_size(case),
        _ => format_activity(run),
    };
    let mut lines = vec![format!("{subject} · {inputs}")];

    // Expensive runs take long enough to be read one by one.
    if is_verbose() || case.settings().has_expensive_runs {
        lines.extend((layout == Layout::VariedRange).then(|| format_activity(run)));
        lines.extend_from_slice(&run.notes.details);
        lines.extend(describe_failure(run));
    } else if results.overall != Overall::Invalid {
        lines.extend(describe_failure(run));
    }

    let lines: Vec<String> = lines.iter().map(to_line).collect();
    output::print_verdict_line(case.seed, results.overall, &lines.join("\n            "));
}

/// Names the workload and the faults, as in `register · partition+crash`. The small thresholds count as one nemesis.
pub(in crate::cli) fn format_scenario(case: &Case) -> String {
    let mut names: Vec<&str> = case.nemesis.split(',').collect();
    if !case.thresholds.is_empty() {
        names.retain(|name| *name != NONE.name);
        names.push(THRESHOLDS.name);
    }
    format!("{} · {}", case.plan.workload, names.join("+"))
}

/// Returns text such as ` on 3 nodes`, unless the size is the default. A design's guarantee can depend on its size.
pub(in crate::cli) fn format_size(case: &Case) -> String {
    let node_count = case.nodes.len();
    let is_default = node_count == Config::default_nodes(&case.registry);
    if is_default { String::new() } else { format!(" on {}", format_count(node_count, "node")) }
}

/// Counts the operations and the faults, as in `2131 operations (97% succeeded), 9 faults`.
fn format_activity(run: &FinishedRun) -> String {
    let results = &run.results;
    let operation_count = total_operations(&results.stats.overall);
    let percent = run.success_percent;

    let refusal_count = run.notes.activity.actions.values().map(|counts| counts.refused + counts.unexpected).sum();
    let refusals = format_refusals(refusal_count, operation_count);

    let effective_count = results.effects.iter().filter(|effect| effect.is_effective()).count();
    let faults = match results.effects.len() {
        0 => "no faults".to_owned(),
        total if total == effective_count => format_count(total, "fault"),
        total => format!("{effective_count} of {} took effect", format_count(total, "fault")),
    };
    format!("{operation_count} operations ({percent}% succeeded{refusals}), {faults}")
}

/// Explains why a run is not valid.
pub(super) fn describe_failure(run: &FinishedRun) -> Vec<String> {
    let results = &run.results;
    let mut lines = Vec::new();
    if let Some((checker, evidence)) = results.evidence().next() {
        lines.push(format!("the {checker} checker found an anomaly: {}", name_anomaly(evidence)));
    }
    lines.extend(run.notes.crash_lines.iter().cloned());
    if let (Overall::Vacuous, Some(reason)) = (results.overall, &results.vacuous) {
        lines.push(if results.was_checked() {
            reason.clone()
        } else {
            format!("the history was not checked: {reason}")
        });
    }
    lines.extend(results.stuck.iter().map(ToString::to_string));
    if !results.stuck.is_empty() {
        lines.push(format!(
            "the nodes had {} to respond after the last fault ended",
            format_duration(run.case.recovery_wait(results.simulated))
        ));
    }
    lines
}

/// Describes the settings that were chosen by the seed and are not visible in the command line.
pub(super) fn describe_seed_settings(case: &Case) -> Vec<String> {
    let mut lines = Vec::new();
    if !case.swarm.is_empty() {
        let members =
            case.swarm.iter().map(|member| format!("{} every {} s", member.nemesis, member.mean_interval_secs()));
        lines.push(format!("swarm: {}", members.collect::<Vec<_>>().join(", ")));
    }
    if !case.dead.is_empty() {
        lines.push(format!("{} stayed down after the workload ended", case.dead.join(", ")));
    }
    lines.extend(case.describe_slow_disks().map(|disks| format!("slow disks for the entire run: {disks}")));
    lines
}

/// Formats the share of refused actions, such as `, 87.7% refused`. Returns an empty string if there are no refusals.
fn format_refusals(refusal_count: u64, operation_count: u64) -> String {
    match (refusal_count * 1000).checked_div(operation_count) {
        Some(permille) if refusal_count > 0 => format!(", {}.{}% refused", permille / 10, permille % 10),
        _ => String::new(),
    }
}
