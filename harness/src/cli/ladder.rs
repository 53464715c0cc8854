//! `netsplit check --ladder`: prints a table of the consistency models that a register history satisfies, and names the
//! strongest.

use std::path::Path;

use netsplit_checker::Verdict;
use netsplit_checker::formats::Format;
use netsplit_checker::judge;
use netsplit_checker::ladder::{Ladder, Rung};
use netsplit_checker::linearizable::Limits;

use super::CliError;
use super::output::{self, print_info};
use crate::judge::overall_verdict;
use serde_json::json;

/// The data model that every consistency level in the ladder applies to.
const MODEL: &str = "register";

/// Checks a history file against every consistency model in the ladder.
///
/// Returns exit code 2 if a model above the strongest proven model is undecided, 1 if every model is violated, and 0
/// otherwise.
pub(super) fn check(path: &Path, init: Option<&str>, format: Option<Format>, limits: Limits) -> Result<u8, CliError> {
    let initial = judge::initial(init).map_err(|error| super::check::model_usage_error(&error))?;
    let history = super::check::read_history(path, format, Some(MODEL))?.history;
    super::check::validate_operations(path, MODEL, &history)?;
    super::check::print_warnings(path, &judge::remarks(MODEL, init, &history));
    let ladder = Ladder::from_history(&judge::as_model(MODEL, &history), &initial, &limits);
    for rung in &ladder.rungs {
        let (verdict_name, reason) = (verdict_json_name(&rung.verdict), explain_verdict(rung));
        print_info(format!("{:<20} {:<12} {reason}", rung.model, overall_verdict(&rung.verdict).label()).trim_end());
        output::emit_json(
            "rung",
            &json!({ "file": path, "model": rung.model, "verdict": verdict_name, "why": reason }),
        );
    }
    print_info("");
    match ladder.strongest() {
        Some(strongest) => print_info(&format!("strongest model that holds: {strongest}")),
        None => print_info("strongest model that holds: none"),
    }
    Ok(match (ladder.strongest(), ladder.unknown().is_empty()) {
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
fn explain_verdict(rung: &Rung) -> String {
    let reason = match &rung.verdict {
        Verdict::Valid { vacuous: None } => String::new(),
        Verdict::Valid { vacuous: Some(reason) } => reason.clone(),
        Verdict::Unknown(cause) => cause.to_string(),
        Verdict::Invalid(violations) => {
            violations.first().map(|violation| violation.summary.clone()).unwrap_or_default()
        }
    };
    match &rung.follows_from {
        Some(implying_model) => {
            format!("because {implying_model} {}", if rung.verdict.is_invalid() { "is violated" } else { "holds" })
        }
        None => reason,
    }
}
