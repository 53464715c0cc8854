//! Runs a plan, checks the recording and writes the reports. All commands perform their runs with [`Trial`].

use std::io;
use std::path::Path;

use crate::capsule::{self, Capsule, OutputFiles};
use crate::config::ProgramCluster;
use crate::judge::assessment::{Anomaly, Assessment};
use crate::judge::signature::Signature;
use crate::judge::stored::Label;
use crate::judge::{Results, check_run};
use crate::plan::case::Case;
use crate::simulate::{self, Recording, SimulationError, UnfinishedRun};

/// How often the same result occurred in runs that differ only in their seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frequency {
    /// The number of runs with the same result, which is at least 1.
    pub alike: u64,
    /// The total number of runs.
    pub runs: u64,
}

/// A completed run: its plan, its recording and its results.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The validated plan that was executed.
    pub case: Case,
    /// The data recorded during the run.
    pub recording: Recording,
    /// The results of checking the recording.
    pub results: Results,
}

impl Trial {
    /// Runs `case` and checks the recording.
    pub fn run(case: Case) -> Result<Trial, SimulationError> {
        Trial::run_with_log(case).map_err(|unfinished_run| unfinished_run.reason)
    }

    /// Like [`Trial::run`], but the error includes the log of a run that did not finish.
    #[doc(hidden)]
    pub fn run_with_log(case: Case) -> Result<Trial, UnfinishedRun> {
        let recording = simulate::run_with_log(&case)?;
        let results = check_run(&case, &recording);
        Ok(Trial { case, recording, results })
    }

    /// Returns the distinct signatures of the findings.
    pub fn signatures(&self) -> Vec<Signature> {
        Signature::from_results(&self.case, &self.results)
    }

    /// Returns the scope of the verdict. This runs further checkers, including porcupine-rs.
    #[doc(hidden)]
    pub fn assess(&self) -> Assessment {
        Assessment::of_run(&self.case, &self.recording, &self.results)
    }

    /// Writes the capsule, the history and the reports to `dir`, and points the sibling `latest` link to it. The
    /// directory appears only after all files are written.
    pub fn write(&self, dir: &Path, redis_version: Option<&str>) -> io::Result<()> {
        self.save(dir, &self.files(dir, redis_version, None)?)
    }

    /// Like [`Trial::write`], but writes the given files.
    #[doc(hidden)]
    pub fn save(&self, dir: &Path, files: &OutputFiles) -> io::Result<()> {
        capsule::write_run_dir(dir, files)?;
        self.case.plan.cluster.iter().for_each(ProgramCluster::allow_persistently);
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
        let assessment = self.assess();
        let reports = ReportRequest { frequency, ..ReportRequest::new(self, &assessment, dir) }.render()?;
        self.files_with_reports(&assessment, reports, redis_version)
    }

    /// Like [`Trial::files`], but the report also shows the `command` that measured the frequency.
    #[doc(hidden)]
    pub fn files_with_frequency(&self, dir: &Path, frequency: Frequency, command: &str) -> io::Result<OutputFiles> {
        let assessment = self.assess();
        let mut request = ReportRequest::new(self, &assessment, dir);
        request.frequency = Some(frequency);
        request.frequency_command = Some(command);
        self.files_with_reports(&assessment, request.render()?, None)
    }

    /// Builds the output files from parts that the caller already has.
    #[doc(hidden)]
    pub fn files_with_reports(
        &self,
        assessment: &Assessment,
        reports: OutputFiles,
        redis_version: Option<&str>,
    ) -> io::Result<OutputFiles> {
        let Trial { case, recording, results } = self;
        let capsule = Capsule::new(case, results, redis_version.map(str::to_owned)).with_file_digests(recording);

        let history = Label::attach(&recording.history, case, results);

        let mut lost_writes: Vec<u64> = assessment.losses().flat_map(Anomaly::indexes).collect();
        lost_writes.sort_unstable();
        lost_writes.dedup();
        let results = ResultsFile { results, guarantees: assessment.guarantees(), assessment, lost_writes };
        capsule::serialize_files(&capsule, recording, &history, &results, reports)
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

/// The function that renders the HTML and Markdown reports of a run. `netsplit-report` registers it at link time.
pub struct ReportRenderer(pub fn(&ReportRequest<'_>) -> OutputFiles);

/// The input of a [`ReportRenderer`].
#[derive(Clone, Copy)]
pub struct ReportRequest<'a> {
    /// The run to describe.
    pub trial: &'a Trial,
    /// The scope of the run's verdict.
    pub assessment: &'a Assessment,
    /// The directory in which the reports will be stored.
    pub directory: &'a Path,
    /// How often other seeds had the same result, if that was measured.
    pub frequency: Option<Frequency>,
    /// The command that measured `frequency`.
    pub frequency_command: Option<&'a str>,
}

inventory::collect!(ReportRenderer);

impl<'a> ReportRequest<'a> {
    /// Describes a run whose frequency was not measured.
    pub fn new(trial: &'a Trial, assessment: &'a Assessment, directory: &'a Path) -> ReportRequest<'a> {
        ReportRequest { trial, assessment, directory, frequency: None, frequency_command: None }
    }

    /// Renders the reports. Returns an error if `netsplit-report` is not linked.
    pub fn render(&self) -> io::Result<OutputFiles> {
        let renderer = inventory::iter::<ReportRenderer>.into_iter().next();
        let ReportRenderer(render) = renderer.ok_or_else(|| io::Error::other("`netsplit-report` is not linked"))?;
        Ok(render(self))
    }
}
