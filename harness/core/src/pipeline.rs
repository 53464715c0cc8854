//! Runs a plan, checks the recording and writes the reports. All commands perform their runs with [`Trial`].

use std::io;
use std::path::Path;

use crate::capsule::{self, Capsule, OutputFiles, Reports};
use crate::config::ProgramCluster;
use crate::judge::signature::Signature;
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

    /// Writes the capsule, the history and the reports to `dir`, and points the sibling `latest` link to it. The
    /// directory appears only after all files are written.
    pub fn write(&self, dir: &Path, redis_version: Option<&str>) -> io::Result<()> {
        capsule::write_run_dir(dir, &self.files(dir, redis_version, None)?)?;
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
        self.render_files(dir, redis_version, frequency, None)
    }

    /// Like [`Trial::files`], but the report also shows the `command` that measured the frequency.
    #[doc(hidden)]
    pub fn files_with_frequency(&self, dir: &Path, frequency: Frequency, command: &str) -> io::Result<OutputFiles> {
        self.render_files(dir, None, Some(frequency), Some(command))
    }

    fn render_files(
        &self,
        dir: &Path,
        redis_version: Option<&str>,
        frequency: Option<Frequency>,
        frequency_command: Option<&str>,
    ) -> io::Result<OutputFiles> {
        let Trial { case, recording, results } = self;
        let capsule = Capsule::new(case, results, redis_version.map(str::to_owned)).with_file_digests(recording);

        let request = ReportRequest { trial: self, directory: dir, frequency, frequency_command };
        capsule::output_files(&capsule, recording, results, render_reports(&request)?)
    }
}

/// The function that renders the HTML and Markdown reports of a run. `netsplit-report` registers it at link time.
pub struct ReportRenderer(pub fn(&ReportRequest<'_>) -> Reports);

/// The input of a [`ReportRenderer`].
#[derive(Clone, Copy)]
pub struct ReportRequest<'a> {
    /// The run to describe.
    pub trial: &'a Trial,
    /// The directory in which the reports will be stored.
    pub directory: &'a Path,
    /// How often other seeds had the same result, if that was measured.
    pub frequency: Option<Frequency>,
    /// The command that measured `frequency`.
    pub frequency_command: Option<&'a str>,
}

inventory::collect!(ReportRenderer);

/// Renders the reports of a run. Returns an error if `netsplit-report` is not linked.
fn render_reports(request: &ReportRequest<'_>) -> io::Result<Reports> {
    let renderer = inventory::iter::<ReportRenderer>.into_iter().next();
    let ReportRenderer(render) = renderer.ok_or_else(|| io::Error::other("`netsplit-report` is not linked"))?;
    Ok(render(request))
}
