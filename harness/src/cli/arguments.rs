//! The arguments that several commands share.

use std::ffi::OsStr;
use std::ops::Range;
use std::path::Path;

use clap::Arg;
use netsplit_core::plan::seeds;
use netsplit_core::system_name::SystemName;

use super::{CliError, Result, config, cpu_count, warn};

/// The end of the seeds of a measurement. It derives a thousand plans from each seed.
const MAX_MEASURED_SEED: u64 = 10_u64.pow(16);

/// A list of systems.
#[derive(Clone, Default, clap::Args)]
#[group(skip)]
pub(super) struct SystemArguments {
    /// Systems from `netsplit list`, with optional parameters as in `quorum:r=1:w=3`, or the path to a config file
    #[arg(value_name = "SYSTEM", help_heading = None)]
    names: Vec<String>,
}

impl SystemArguments {
    /// Returns the arguments as they were given.
    pub(super) fn lists(&self) -> Vec<String> {
        self.names.clone()
    }

    /// Returns the names and the paths.
    pub(super) fn names(&self) -> Vec<String> {
        split_systems(&self.names)
    }
}

impl From<Vec<String>> for SystemArguments {
    fn from(names: Vec<String>) -> SystemArguments {
        SystemArguments { names }
    }
}

/// Splits lists such as `raft,crdt`. A stray parameter stays with the name before it, so that the error shows both.
pub(super) fn split_systems(lists: &[String]) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for list in lists {
        if config::config_path(list).is_some() {
            names.push(list.clone());
            continue;
        }
        for name in list.split(',').map(str::trim) {
            match names.last_mut() {
                Some(previous) if starts_with_parameter(name) => *previous = format!("{previous} {name}"),
                _ => names.push(name.to_owned()),
            }
        }
    }
    names
}

/// The seeds of a command.
#[derive(Clone, Default, clap::Args)]
#[group(skip)]
pub(super) struct SeedArguments {
    /// Seeds to run, such as `0..50`. The end is exclusive
    #[arg(long, value_name = "RANGE", value_parser = seeds::parse)]
    seeds: Option<Range<u64>>,
    /// Run only this seed
    #[arg(long, value_name = "N", value_parser = seeds::parse, conflicts_with = "seeds")]
    seed: Option<Range<u64>>,
}

impl SeedArguments {
    /// Returns the seeds, if any are given.
    pub(super) fn given(&self) -> Option<Range<u64>> {
        self.seeds.clone().or_else(|| self.seed.clone())
    }

    /// Returns the given seeds, or else seed 0.
    pub(super) fn or_first(&self) -> Range<u64> {
        self.given().unwrap_or(0..1)
    }

    /// Fails unless there are from 1 to `max_count` seeds that a measurement can use.
    pub(super) fn validate(&self, max_count: u64) -> Result<()> {
        let Range { start, end } = self.or_first();
        if !(1..=max_count).contains(&(end - start)) {
            return Err(CliError::usage(format!("--seeds must select from 1 to {max_count} seeds, as in `0..10`")));
        }
        if end > MAX_MEASURED_SEED {
            return Err(CliError::usage(format!("this command needs seeds below {MAX_MEASURED_SEED}")));
        }
        Ok(())
    }
}

impl From<Range<u64>> for SeedArguments {
    fn from(range: Range<u64>) -> SeedArguments {
        SeedArguments { seeds: Some(range), seed: None }
    }
}

/// The number of parallel runs.
#[derive(Clone, Copy, clap::Args)]
#[group(skip)]
pub(super) struct JobsArgument {
    /// Number of parallel runs [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
}

impl JobsArgument {
    pub(super) fn count(self) -> usize {
        self.count_or(cpu_count())
    }

    pub(super) fn count_or(self, default: usize) -> usize {
        self.jobs.map_or(default, usize::from)
    }
}

/// Whether a batch ends at its first failure.
#[derive(Clone, Copy, clap::Args)]
#[group(skip)]
pub(super) struct FailFastArgument {
    /// Start no further run after a failure
    #[arg(id = "fail_fast", long = "fail-fast")]
    pub(super) is_set: bool,
}

/// Whether to show the command's page in a browser.
#[derive(Clone, Copy, Debug, clap::Args)]
#[group(skip)]
pub(super) struct OpenArgument {
    /// Open the result in a browser. The environment variable `BROWSER` selects the program
    #[arg(long)]
    open: bool,
}

impl OpenArgument {
    pub(super) fn show_file(self, page: &Path) {
        self.show(std::path::absolute(page).as_deref().unwrap_or(page));
    }

    /// Opens an address. A missing browser does not change the exit code.
    pub(super) fn show(self, address: impl AsRef<OsStr>) {
        if self.open
            && let Err(error) = opener::open_browser(&address)
        {
            warn(&format!("warning: cannot open {}: {error}; set BROWSER to your browser", address.as_ref().display()));
        }
    }
}

/// Returns a function that adds a command's own default to the help of a shared argument.
pub(super) fn with_default(default: &'static str) -> impl FnOnce(Arg) -> Arg {
    move |argument| {
        let help = format!("{} [default: {default}]", argument.get_help().expect("every argument has help"));
        argument.help(help)
    }
}

/// Returns whether `text` starts with an assignment instead of a system, because a wrong separator has split a name.
pub(super) fn starts_with_parameter(text: &str) -> bool {
    SystemName::parse(text).base.contains('=')
}
