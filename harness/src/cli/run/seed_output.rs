//! Prints the result of one seed.

use netsplit_report::AnomalyClass;
use serde_json::json;

use super::FinishedRun;
use crate::cli::output::{self, is_verbose, print_info};
use crate::cli::print_evidence;
use crate::judge::signature::Signature;
use crate::judge::{Overall, total_operations};
use crate::plan::case::Case;
use crate::recording::log;
use crate::report::formatting::format_duration;
use crate::untrusted::sanitize;

/// Prints the result of one run, as text or as a JSON document.
pub(super) fn print_run(run: &FinishedRun, varies_by_seed: bool) {
    let results = &run.results;
    let overall_stats = &results.stats.overall;
    output::print_verdict_line(run.case.seed, results.overall, &format_result(run, varies_by_seed));
    if is_verbose() {
        results.evidence().for_each(|(_, evidence)| print_evidence(evidence));
        print_info(&format!("            {}", run.dir.display()));
    }
    let evidence: Vec<_> =
        results.evidence().map(|(checker, evidence)| json!({ "checker": checker, "evidence": evidence })).collect();
    let (case, signatures) = (&run.case, Signature::from_results(&run.case, results));
    let document = json!({
        "system": case.system.name, "workload": case.workload.name, "nemesis": case.nemesis, "seed": case.seed,
        "verdict": results.overall, "exit_code": results.overall.exit_code(),
        "signatures": signatures.iter().map(ToString::to_string).collect::<Vec<_>>(), "findings": evidence,
        "vacuous": results.vacuous, "stuck": results.stuck, "beyond": case.unclaimed_families(),
        "operations": total_operations(overall_stats),
        "ok": overall_stats.ok, "fail": overall_stats.fail, "info": overall_stats.info, "messages": results.messages,
        "faults": results.effects.len(), "faults_hit": results.effects.iter().filter(|effect| effect.is_effective()).count(),
        "simulated_ms": u64::try_from(results.simulated.as_millis()).unwrap_or(u64::MAX), "digest": results.digest,
        "folder": run.dir, "actions": run.notes.activity.actions, "rules": run.notes.activity.rules, "guesses": run.notes.guesses,
    });
    output::emit_json("run", &document);
}

/// Prints the log lines of the run's nodes.
pub(super) fn print_node_logs(run: &FinishedRun) {
    let text = std::fs::read_to_string(run.dir.join("log.txt")).unwrap_or_default();
    for log::LogLine { time: at, host, text } in
        log::parse_lines(&text).filter(|line| run.case.nodes.iter().any(|node| node == line.host))
    {
        print_info(&format!("{:>9.3} s {host} {text}", at.as_secs_f64()));
    }
}

/// Formats the details of a run's result, such as `2131 operations, 97.2% succeeded, 9 of 9 faults took effect, 34.5 s
/// simulated`. If `varies_by_seed` is set, the text also names the workload and the nemesis.
fn format_result(run: &FinishedRun, varies_by_seed: bool) -> String {
    let results = &run.results;
    let overall_stats = &results.stats.overall;
    let effective_fault_count = results.effects.iter().filter(|effect| effect.is_effective()).count();
    let fault_summary = match results.effects.len() {
        0 => "no faults".to_owned(),
        total => format!("{effective_fault_count} of {total} faults took effect"),
    };
    let availability_permille = overall_stats.availability_permille.unwrap_or(0);
    let refusal_count = run.notes.activity.actions.values().map(|counts| counts.refused + counts.unexpected).sum();
    let refusals = format_refusals(refusal_count, total_operations(overall_stats));
    let mut lines = vec![format!(
        "{} operations, {}.{}% succeeded{refusals}, {fault_summary}, {:.1} s simulated",
        total_operations(overall_stats),
        availability_permille / 10,
        availability_permille % 10,
        results.simulated.as_secs_f64(),
    )];
    lines.extend(
        varies_by_seed.then(|| format!("workload {}, nemesis {}", run.case.plan.workload, run.case.plan.nemesis)),
    );
    lines.extend(run.notes.load_description.iter().cloned());
    lines.extend(describe_seed_settings(&run.case));
    lines.extend(run.notes.activity.lines());
    lines.extend(run.notes.server_errors.clone());
    lines.extend(run.notes.convergence.clone());
    lines.extend(run.notes.recovery_time.clone());
    if let Some((checker, evidence)) = results.evidence().next() {
        let key_suffix = if evidence.key.is_empty() { String::new() } else { format!(" on {}", evidence.key) };
        lines.push(format!("the {checker} checker found an anomaly: {}{key_suffix}", evidence.anomaly));
    }
    lines.extend(run.notes.crash_lines.iter().cloned());
    if let (Overall::Vacuous, Some(reason)) = (results.overall, &results.vacuous) {
        lines.push(if results.was_checked() {
            reason.clone()
        } else {
            format!("the history was not checked: {reason}")
        });
    }
    for stuck_node in &results.stuck {
        lines.push(stuck_node.to_string());
    }
    if !results.stuck.is_empty() {
        lines.push(format!(
            "the nodes had {} to respond after the last fault ended",
            format_duration(run.case.recovery_wait(results.simulated))
        ));
    }
    // A line feed in a quoted error would let the program forge a line of this summary.
    lines.iter().map(|line| sanitize(line, usize::MAX)).collect::<Vec<_>>().join("\n            ")
}

/// Describes the settings that were chosen by the seed and are not visible in the command line.
fn describe_seed_settings(case: &Case) -> Vec<String> {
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
    let unclaimed_faults = case.unclaimed_families();
    if !unclaimed_faults.is_empty() {
        let faults = unclaimed_faults.join(", ");
        lines.push(match AnomalyClass::of_unclaimed_faults(case, &case.families()) {
            class @ AnomalyClass::TradeOff => format!("an anomaly under {faults} is {}", class.description()),
            _ => format!("faults that `{}` does not claim to tolerate: {faults}", case.system.name),
        });
    }
    lines
}

/// Formats the share of refused actions, such as `, 87.7% refused`. Returns an empty string if there are no refusals.
fn format_refusals(refusal_count: u64, operation_count: u64) -> String {
    match (refusal_count * 1000).checked_div(operation_count) {
        Some(permille) if refusal_count > 0 => format!(", {}.{}% refused", permille / 10, permille % 10),
        _ => String::new(),
    }
}
