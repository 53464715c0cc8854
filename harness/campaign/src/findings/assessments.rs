//! The scope of a campaign's verdict for each system.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_core::judge::assessment::{Assessment, CrossChecks};
use netsplit_core::judge::scenario_coverage::ScenarioCoverage;
use netsplit_core::model;
use netsplit_core::report::assessment_text;
use netsplit_core::report::formatting::format_list;
use netsplit_runtime::system::Level;
use serde::Serialize;

use super::outcome::Outcome;
use crate::execution::directory::JOURNAL_FILE;
use crate::execution::journal::{self, JournalError};
use crate::execution::record::AssessedRecord;
use crate::execution::session::Session;
use crate::untrusted::sanitize;

/// The number of guarantees that a table cell names.
const MAX_NAMED_GUARANTEES: usize = 1;

/// The limit on a guarantee's name. A journal may be a download.
const MAX_NAME_CHARS: usize = 60;

/// The sum of the assessments of each system's runs.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Assessments {
    by_system: BTreeMap<String, Assessment>,
    #[serde(skip)]
    pub(crate) scenarios: ScenarioCoverage,
    #[serde(skip)]
    pub(crate) session: Option<Session>,
}

impl Assessments {
    /// Adds up the runs of the campaign in `dir`.
    pub fn read(dir: &Path) -> Result<Assessments, JournalError> {
        let mut by_system: BTreeMap<String, Assessment> = BTreeMap::new();
        let mut scenarios = ScenarioCoverage::default();
        for entry in journal::assessed_records(&dir.join(JOURNAL_FILE))? {
            if let AssessedRecord { record, assessment: Some(assessment), coverage } = entry? {
                scenarios.add(record.seed, &coverage);
                by_system.entry(record.cell.system).or_default().add(&assessment);
            }
        }
        Ok(Assessments { by_system, scenarios, session: Session::read(dir) })
    }

    /// Returns the contents of `results.json`.
    pub fn with_outcome<'a>(&'a self, outcome: &'a Outcome) -> impl Serialize + 'a {
        #[derive(Serialize)]
        struct Results<'a> {
            #[serde(flatten)]
            outcome: &'a Outcome,
            assessments: &'a Assessments,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            skipped: &'a [String],
        }

        Results { outcome, assessments: self, skipped: self.skipped() }
    }

    /// Returns a message for each requested scenario that was skipped.
    pub(crate) fn skipped(&self) -> &[String] {
        self.session.as_ref().map_or(&[], |session| &session.skipped)
    }

    /// Names the guarantees of `system` in a few words. A consistency model comes first.
    pub(crate) fn name_guarantees(&self, system: &str) -> String {
        let mut names = self.by_system.get(system).map_or_default(Assessment::guarantees);
        let is_model = |name: &str| model::parse(name).is_ok();
        names.sort_by_key(|name| !is_model(name));

        let mut names: Vec<String> = names.into_iter().map(|name| sanitize(name, MAX_NAME_CHARS)).collect();
        if names.len() > MAX_NAMED_GUARANTEES + 1 {
            let others = names.split_off(MAX_NAMED_GUARANTEES);
            names.push(format!("{} more", others.len()));
        }
        if names.is_empty() { "not recorded".to_owned() } else { format_list(&names) }
    }

    /// Returns each system of `outcome` that has an assessment, in campaign order.
    pub(crate) fn of_systems<'a>(&'a self, outcome: &'a Outcome) -> impl Iterator<Item = (&'a str, &'a Assessment)> {
        outcome.systems().into_iter().filter_map(|system| Some((system, self.by_system.get(system)?)))
    }

    /// Returns the limits of a pass: the anomaly counts that the table lacks, and the excluded faults.
    pub(crate) fn limits(&self, outcome: &Outcome) -> Vec<String> {
        let mut lines = Vec::new();
        for (system, assessment) in self.of_systems(outcome) {
            let has_lost_writes = assessment.counts.as_ref().is_some_and(|counts| counts.lost_writes > 0);
            let is_in_table = assessment.guarantees().contains(&Level::Linearizable.name());
            if !is_in_table || has_lost_writes || assessment_text::has_unreported_violation(assessment) {
                let rows = assessment_text::anomaly_rows(assessment).into_iter();
                lines.extend(rows.map(|(label, result)| format!("{system}: {label}: {result}")));
            }
            lines.extend(assessment_text::limits(assessment).map(|sentence| format!("{system}: {sentence}")));
        }
        lines
    }

    /// Describes the results of porcupine-rs for all systems, if it checked any run.
    pub(crate) fn describe_cross_checks(&self) -> Option<String> {
        let mut total = CrossChecks::default();
        self.by_system.values().for_each(|assessment| total.add(assessment.porcupine));

        let run_count = self.by_system.values().map(|assessment| assessment.runs).fold(0, u64::saturating_add);
        assessment_text::describe_cross_checks(total, run_count)
    }
}

/// Describes everything that the runs of a system showed, one sentence per line.
pub(crate) fn describe(assessment: &Assessment) -> Vec<String> {
    let mut lines = vec![
        format!("Checked for {}.", assessment_text::guarantees(assessment)),
        format!("Faults: {}.", assessment_text::faults(assessment)),
    ];
    lines.extend(assessment_text::rows(assessment).into_iter().map(|(label, result)| format!("{label}: {result}.")));
    lines.extend(assessment_text::limits(assessment));
    lines
}
