//! A trial: one plan, run and judged. The only place where the stages are put together; whoever needs a run, once or a
//! thousand times, asks here.

use std::io;
use std::path::Path;

use crate::capsule::{self, Capsule, Files, Reports};
use crate::cluster::ProgramCluster;
use crate::judge::signature::Signature;
use crate::judge::{Results, check_run};
use crate::plan::case::Case;
use crate::rerun_command::Launcher;
use crate::simulate::{self, Recording, SimulationError, UnfinishedRun};

/// How many of several runs, which differ in their seeds alone, ended like this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frequency {
    /// Runs that ended like this one; at least 1.
    pub alike: u64,
    /// Runs in all.
    pub runs: u64,
}

/// A plan, what its run left behind, and what that shows.
#[derive(Clone, Debug)]
pub struct Trial {
    /// What was run.
    pub case: Case,
    /// What it left behind.
    pub recording: Recording,
    /// What that shows.
    pub results: Results,
}

impl Trial {
    /// Runs and judges a case.
    pub fn run(case: Case) -> Result<Trial, SimulationError> {
        Trial::run_with_log(case).map_err(|unfinished| unfinished.reason)
    }

    /// The same, with the log of a run that did not come to its end.
    #[doc(hidden)]
    pub fn run_with_log(case: Case) -> Result<Trial, UnfinishedRun> {
        let recording = simulate::run_with_log(&case)?;
        let results = check_run(&case, &recording);
        Ok(Trial { case, recording, results })
    }

    /// What was found, each once.
    pub fn signatures(&self) -> Vec<Signature> {
        Signature::all(&self.case, &self.results)
    }

    /// Writes the capsule, the history and the reports to `dir`, which appears when all of it is written, and points
    /// the
    /// `latest` beside it there.
    pub fn write(&self, dir: &Path, redis_version: Option<&str>) -> io::Result<()> {
        capsule::write(dir, &self.files(dir, redis_version, None)?)?;
        self.case.plan.cluster.iter().for_each(ProgramCluster::allow_persistently);
        capsule::point_latest(dir)
    }

    /// What is written of it to `dir`; `frequency` says how many runs like it there are, where that was counted.
    pub fn files(&self, dir: &Path, redis_version: Option<&str>, frequency: Option<Frequency>) -> io::Result<Files> {
        self.render_files(dir, redis_version, frequency, None)
    }

    /// The same, with the command by which that was counted.
    #[doc(hidden)]
    pub fn files_with_frequency(&self, dir: &Path, frequency: Frequency, command: &str) -> io::Result<Files> {
        self.render_files(dir, None, Some(frequency), Some(command))
    }

    fn render_files(
        &self,
        dir: &Path,
        redis_version: Option<&str>,
        frequency: Option<Frequency>,
        frequency_command: Option<&str>,
    ) -> io::Result<Files> {
        let Trial { case, recording, results } = self;
        let capsule = Capsule::new(case, results, redis_version.map(str::to_owned)).with_file_digests(recording);
        let replay = Launcher::for_system(case.system.name).replay_command(&dir.join("capsule.json"));
        let request = ReportRequest { trial: self, directory: dir, replay: &replay, frequency, frequency_command };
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
    /// The command that replays the run.
    pub replay: &'a str,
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
