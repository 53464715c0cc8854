//! Shrinks one example of each anomaly of a comparison, and writes its report.

use std::path::Path;

use netsplit_campaign::jobs::Jobs;
use netsplit_compare::experiment::example::{Example, dir_name};
use netsplit_compare::metrics::anomaly::AnomalyStatus;
use netsplit_compare::side_by_side::{ListedAnomaly, describe_example};
use netsplit_compare::study::{Requirement, reported_anomalies};
use netsplit_compare::table::{Occurrence, Profile};
use netsplit_core::rerun_command::Launcher;
use netsplit_core::untrusted::shell_quote;
use serde_json::json;

use super::jobs_error;
use super::progress::with_progress_bar;
use crate::cli::{Result, interrupt, output, write_error};

/// An anomaly and its shrunk run.
pub(super) struct ShrunkAnomaly<'a> {
    profile: &'a Profile,
    occurrence: Occurrence<'a>,
    example: Example,
}

/// Shrinks one occurrence of each anomaly of each system.
pub(super) fn shrink_all<'a>(
    profiles: &'a [Profile],
    requirements: &[Requirement],
    jobs: usize,
) -> Result<Vec<ShrunkAnomaly<'a>>> {
    let anomalies: Vec<(&Profile, Occurrence<'_>)> = profiles
        .iter()
        .flat_map(|profile| reported_anomalies(profile, requirements).into_iter().map(move |first| (profile, first)))
        .collect();
    if anomalies.is_empty() {
        return Ok(Vec::new());
    }
    let result = with_progress_bar("Shrinking one example of each anomaly", jobs, |jobs| {
        // A reader such as `head` can have left with the result, and the files must still be written.
        let jobs = Jobs { stop: &interrupt::has_received_signal, ..*jobs };
        jobs.try_map(&anomalies, |&(profile, occurrence)| {
            Ok(ShrunkAnomaly {
                profile,
                occurrence,
                example: Example::new(profile, occurrence, &interrupt::has_received_signal)?,
            })
        })
    });
    result.map_err(|error| jobs_error(error, "shrinking"))
}

/// Returns whether the existing `path` may be needed for an example of one of the systems with these labels.
pub(super) fn may_write(path: &Path, labels: &[&str]) -> bool {
    let has_prefix = |label: &&str| {
        path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(dir_name(label, "").as_bytes()))
    };
    labels.iter().any(has_prefix) && path.extension().is_none()
}

/// Writes the files of each anomaly. With `--format json`, this also prints each anomaly.
pub(super) fn write_all(shrunk_anomalies: &[ShrunkAnomaly<'_>], out_dir: &Path) -> Result<Vec<ListedAnomaly>> {
    let mut base_names: Vec<String> = Vec::new();
    let mut listed_anomalies = Vec::new();
    for ShrunkAnomaly { profile, occurrence, example } in shrunk_anomalies {
        let anomaly = occurrence.anomaly;
        // Different labels can have the same file name, and an anomaly can occur with several statuses.
        let base_name = dir_name(profile.label(), &anomaly.name);
        let repeat_count = base_names.iter().filter(|earlier| base_name.eq_ignore_ascii_case(earlier)).count();
        let name = if repeat_count == 0 { base_name.clone() } else { format!("{base_name}_{}", repeat_count + 1) };
        base_names.push(base_name);

        let dir = out_dir.join(&name);
        let command = write_example(example, &dir)?;
        let signatures = example.trial.signatures();
        let signature =
            signatures.first().filter(|_| anomaly.status != AnomalyStatus::Allowed).map(ToString::to_string);
        output::emit_json(
            "anomaly",
            &json!({
                "system": profile.label(), "anomaly": anomaly.name, "status": anomaly.status, "command": command,
                "signature": signature, "report": dir.join("report.html").to_string_lossy(),
            }),
        );
        listed_anomalies.push(ListedAnomaly {
            system: profile.label().to_owned(),
            anomaly: anomaly.clone(),
            description: describe_example(profile, *occurrence, example),
            command,
            report: format!("{name}/report.html"),
        });
    }
    Ok(listed_anomalies)
}

/// Writes the run of an example to `dir`, and returns the command that shows the anomaly.
fn write_example(Example { trial, .. }: &Example, dir: &Path) -> Result<String> {
    trial.write(dir).map_err(|error| write_error(dir, &error))?;

    Ok(Launcher::for_system(trial.case.system.name)
        .command(&format!("explain {}", shell_quote(&dir.to_string_lossy()))))
}
