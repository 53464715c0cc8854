//! `netsplit check --ladder`: prints a table of the consistency models that a register history satisfies, and names the
//! strongest.

use netsplit_checker::Verdict;
use netsplit_checker::judge;
use netsplit_checker::registers::hierarchy::ModelVerdict;
use netsplit_core::judge::overall_verdict;
use serde_json::json;

use super::Result;
use super::check::{CheckRequest, Notes, model_usage_error, read_history, validate_operations};
use super::check_result::CheckResult;
use super::evidence::require_evidence;
use super::output::{self, print_info};

/// The data type that every consistency model in the table applies to.
const DATA_MODEL: &str = "register";

/// Checks a history file against every consistency model for registers.
///
/// Returns exit code 2 if a model above the strongest proven model is undecided, 1 if every model is violated, and 0
/// otherwise.
pub(super) fn check(request: CheckRequest<'_>, notes: &mut Notes) -> Result<u8> {
    let path = request.path;
    judge::validate_model(DATA_MODEL, request.init()).map_err(|error| model_usage_error(&error))?;
    let readings = read_history(request, Some(DATA_MODEL))?;
    validate_operations(path, DATA_MODEL, &readings.first().history)?;

    let result = CheckResult::decide(request, &readings, DATA_MODEL, notes, |interpretation| {
        let mut ladder = interpretation.ladder(&request.options.limits);
        let untested = require_evidence(interpretation, ladder.rungs.iter_mut().map(|rung| &mut rung.verdict));
        Ok((ladder, untested))
    })?;
    let CheckResult { verdicts: model_results, untested, .. } = result;

    for model_result in &model_results.rungs {
        let (verdict_name, reason) = (verdict_json_name(&model_result.verdict), explain_verdict(model_result));
        print_info(
            format!("{:<20} {:<12} {reason}", model_result.model, overall_verdict(&model_result.verdict).label())
                .trim_end(),
        );
        output::emit_json(
            "rung",
            &json!({ "file": path, "model": model_result.model, "verdict": verdict_name, "why": reason }),
        );
    }
    print_info("");
    print_info(&format!("strongest model that holds: {}", model_results.strongest_model().unwrap_or("none")));
    super::summary::warn_of_omissions(&untested);

    Ok(match (model_results.strongest_model(), model_results.undecided_models().is_empty()) {
        (_, false) => 2,
        (Some(_), true) => 0,
        (None, true) => 1,
    })
}

/// Returns the name of `verdict` in JSON output.
fn verdict_json_name(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Valid { vacuous: None } => "holds",
        Verdict::Valid { vacuous: Some(_) } => "vacuous",
        Verdict::Unknown(_) => "unknown",
        Verdict::Invalid(_) => "broken",
    }
}

/// Returns a one-line explanation of the verdict for one model.
fn explain_verdict(model_result: &ModelVerdict) -> String {
    let reason = match &model_result.verdict {
        Verdict::Valid { vacuous: None } => String::new(),
        Verdict::Valid { vacuous: Some(reason) } => reason.clone(),
        Verdict::Unknown(cause) => cause.to_string(),
        Verdict::Invalid(violations) => violations.first().map_or_default(|violation| violation.summary.clone()),
    };
    match &model_result.follows_from {
        Some(implying_model) if model_result.verdict == Verdict::VALID || model_result.verdict.is_invalid() => {
            format!(
                "because {implying_model} {}",
                if model_result.verdict.is_invalid() { "is violated" } else { "holds" }
            )
        }
        _ => reason,
    }
}
