//! Builds the output files of a run.

use std::io;
use std::path::Path;

use crate::capsule::{self, Capsule, OutputFiles};
use crate::judge::Results;
use crate::judge::assessment::{Anomaly, Assessment};
use crate::judge::stored::Label;
use crate::optional_step;
use crate::report::{Frequency, Report};
use crate::rerun_command::Launcher;
use crate::trial::Trial;

/// The files from which the other files of a run can be regenerated.
const DATA_FILES: [&str; 3] = ["capsule.json", "results.json", "history.jsonl"];

/// The files that a run gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contents<'a> {
    /// Only the files from which the others can be regenerated.
    Data,
    /// The verdict and all of the evidence for it.
    Evidence,
    /// The evidence and the reports.
    Reports,
    /// The evidence and the reports, which also show how often other seeds had the same result.
    ReportsWith(Frequency<'a>),
}

impl Trial {
    /// Writes the capsule, the history and the reports to `dir`. The directory appears only after all files are written.
    pub fn write(&self, dir: &Path) -> io::Result<()> {
        capsule::write_run_dir(dir, &self.files(dir, Contents::Reports)?)?;
        self.case.deployment.approve_replays();
        Ok(())
    }

    /// Builds the output files for the directory `dir`.
    pub fn files(&self, dir: &Path, contents: Contents<'_>) -> io::Result<OutputFiles> {
        // A report needs the most memory, so it is rendered before the other files exist.
        let reports = match contents {
            Contents::Data | Contents::Evidence => Vec::new(),
            Contents::Reports => self.report_files(dir, None),
            Contents::ReportsWith(frequency) => self.report_files(dir, Some(frequency)),
        };

        let mut files = self.evidence_files()?;
        if contents == Contents::Data {
            files.retain(|(name, _)| DATA_FILES.contains(name));
        }
        files.extend(reports);
        Ok(files)
    }

    fn evidence_files(&self) -> io::Result<OutputFiles> {
        let Trial { case, recording, results, .. } = self;
        let assessment = self.assessment();
        let capsule = Capsule::new(case, results).with_file_digests(recording);
        let history = Label::attach(&recording.history, case, results, assessment);

        let mut lost_writes: Vec<u64> = assessment.losses().flat_map(Anomaly::indexes).collect();
        lost_writes.sort_unstable();
        lost_writes.dedup();

        let results = ResultsFile { results, guarantees: assessment.guarantees(), assessment, lost_writes };
        capsule::serialize_files(&capsule, recording, &history, &results)
    }

    fn report_files(&self, dir: &Path, frequency: Option<Frequency<'_>>) -> OutputFiles {
        let launcher = Launcher::for_system(self.case.system.name);
        let render = || {
            let report = Report::new(self).with_capsule(&launcher, &dir.join("capsule.json"));
            report.with_frequency(frequency).files(dir)
        };
        optional_step::attempt("writing the report", render).unwrap_or_default()
    }
}

/// The contents of `results.json`.
#[derive(serde::Serialize)]
struct ResultsFile<'a> {
    #[serde(flatten)]
    results: &'a Results,
    guarantees: Vec<&'a str>,
    assessment: &'a Assessment,
    /// The history index of each lost write.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lost_writes: Vec<u64>,
}
