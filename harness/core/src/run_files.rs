//! Builds the output files of a run.

use std::io;
use std::path::Path;

use crate::capsule::{self, Capsule, OutputFiles};
use crate::judge::Results;
use crate::judge::assessment::{Anomaly, Assessment};
use crate::judge::stored::Label;
use crate::optional_step;
use crate::report::{self, SavedRun};
use crate::rerun_command::Launcher;
use crate::trial::{Frequency, Trial};

/// The files from which the other files of a run can be regenerated.
const DATA_FILES: [&str; 3] = ["capsule.json", "results.json", "history.jsonl"];

impl Trial {
    /// Writes the capsule, the history and the reports to `dir`, and points the sibling `latest` link to it. The
    /// directory appears only after all files are written.
    pub fn write(&self, dir: &Path, redis_version: Option<&str>) -> io::Result<()> {
        self.save(dir, &self.files(dir, redis_version, None)?)
    }

    /// Like [`Trial::write`], but writes the given files.
    #[doc(hidden)]
    pub fn save(&self, dir: &Path, files: &OutputFiles) -> io::Result<()> {
        capsule::write_run_dir(dir, files)?;
        self.case.deployment.approve_replays();
        capsule::update_latest_link(dir)
    }

    /// Builds the output files for the directory `dir`. `frequency` is how often other seeds had the same result, if
    /// that was measured.
    pub fn files(
        &self,
        dir: &Path,
        redis_version: Option<&str>,
        frequency: Option<Frequency>,
    ) -> io::Result<OutputFiles> {
        ReportRequest { frequency, ..ReportRequest::new(self, &self.assess(), dir) }.files(redis_version)
    }

    /// Like [`Trial::files`], but the report also shows the `command` that measured the frequency.
    #[doc(hidden)]
    pub fn files_with_frequency(&self, dir: &Path, frequency: Frequency, command: &str) -> io::Result<OutputFiles> {
        let assessment = self.assess();
        let request = ReportRequest::new(self, &assessment, dir);
        ReportRequest { frequency: Some(frequency), frequency_command: Some(command), ..request }.files(None)
    }
}

/// The input of the reports that are stored with a run.
#[derive(Clone, Copy)]
pub struct ReportRequest<'a> {
    /// The run to describe.
    pub trial: &'a Trial,
    /// What the run's verdict means.
    pub assessment: &'a Assessment,
    /// The directory in which the reports will be stored.
    pub directory: &'a Path,
    /// How often other seeds had the same result, if that was measured.
    pub frequency: Option<Frequency>,
    /// The command that measured `frequency`.
    pub frequency_command: Option<&'a str>,
}

impl<'a> ReportRequest<'a> {
    /// Describes a run whose frequency was not measured.
    pub fn new(trial: &'a Trial, assessment: &'a Assessment, directory: &'a Path) -> ReportRequest<'a> {
        ReportRequest { trial, assessment, directory, frequency: None, frequency_command: None }
    }

    /// Returns all files of the run, including the reports.
    pub fn files(&self, redis_version: Option<&str>) -> io::Result<OutputFiles> {
        let reports = optional_step::attempt("writing the report", || self.render());
        serialize(self.trial, self.assessment, reports.unwrap_or_default(), redis_version)
    }

    fn render(&self) -> OutputFiles {
        let capsule = self.directory.join("capsule.json");
        let run = SavedRun::new(self.trial, &Launcher::for_system(self.trial.case.system.name), &capsule);

        let mut context = run.context();
        context.given_assessment = Some(self.assessment);
        context.directory = Some(self.directory);
        context.frequency = self.frequency;
        context.frequency_command = self.frequency_command;
        report::files(&context)
    }
}

/// Returns only the [`DATA_FILES`] of a run.
pub(crate) fn data_files(
    trial: &Trial,
    assessment: &Assessment,
    redis_version: Option<&str>,
) -> io::Result<OutputFiles> {
    let mut files = files_without_reports(trial, assessment, redis_version)?;
    files.retain(|(name, _)| DATA_FILES.contains(name));
    Ok(files)
}

/// Returns the verdict and all of the evidence for it.
pub(crate) fn files_without_reports(
    trial: &Trial,
    assessment: &Assessment,
    redis_version: Option<&str>,
) -> io::Result<OutputFiles> {
    serialize(trial, assessment, Vec::new(), redis_version)
}

fn serialize(
    Trial { case, recording, results }: &Trial,
    assessment: &Assessment,
    reports: OutputFiles,
    redis_version: Option<&str>,
) -> io::Result<OutputFiles> {
    let capsule = Capsule::new(case, results, redis_version.map(str::to_owned)).with_file_digests(recording);
    let history = Label::attach(&recording.history, case, results, assessment);

    let mut lost_writes: Vec<u64> = assessment.losses().flat_map(Anomaly::indexes).collect();
    lost_writes.sort_unstable();
    lost_writes.dedup();

    let results = ResultsFile { results, guarantees: assessment.guarantees(), assessment, lost_writes };
    capsule::serialize_files(&capsule, recording, &history, &results, reports)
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
