//! The flags of `netsplit replay` that inspect a run, and their conversion to [`DebugOptions`].

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::real_duration;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_programs::diagnosis::debug_options::{DebugOptions, StopAction};

use crate::cli::{CliError, Result};

/// The value of `--until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    /// A simulated time since the start of the run.
    Time(Duration),
    /// The time at which the run's first finding becomes visible.
    Violation,
    /// The time just before a program crashes.
    Crash,
}

fn parse_until(text: &str) -> Result<Until, String> {
    match text {
        "violation" => Ok(Until::Violation),
        "crash" => Ok(Until::Crash),
        _ => real_duration::parse(text)
            .map(Until::Time)
            .map_err(|_| "expected `violation`, `crash` or a time such as 9.6s".to_owned()),
    }
}

/// The flags that inspect a replay.
#[derive(clap::Args)]
#[group(skip)]
#[command(next_help_heading = "Debugging")]
pub(super) struct DebugFlags {
    /// Write the logs, history and report of the replay to this directory, and each node's files to DIR/nodes
    #[arg(short, long, alias = "output", value_name = "DIR", conflicts_with = "keep")]
    pub(super) out: Option<PathBuf>,
    /// Stop the replay at a simulated time such as `9.6s`, at the `violation`, or at a program's first `crash`
    #[arg(long, value_name = "TIME", value_parser = parse_until, conflicts_with = "keep")]
    pub(super) until: Option<Until>,
    /// Write all network traffic to DIR/capture.pcapng, for Wireshark or tshark
    #[arg(long, requires = "out")]
    pcap: bool,
    /// Write the system calls of this node to DIR/strace-NODE.txt. Repeat the flag for several nodes
    #[arg(long, value_name = "NODE", requires = "out")]
    strace: Vec<String>,
    /// When the replay stops, run the rest of the command line on NODE. This flag must come last [default: a shell on
    /// the node that shows the violation]
    #[arg(long, value_names = ["NODE", "COMMAND"], num_args = 0.., allow_hyphen_values = true, requires = "until")]
    exec: Option<Vec<String>>,
    #[command(flatten)]
    gdb: super::gdb_flags::GdbFlags,
}

impl DebugFlags {
    /// Returns whether any flag is set. Every other flag requires `--out` or `--until`.
    pub(super) fn is_used(&self) -> bool {
        self.out.is_some() || self.until.is_some()
    }

    /// Returns whether `--exec` is set without a node.
    pub(super) fn lacks_exec_node(&self) -> bool {
        self.exec.as_ref().is_some_and(Vec::is_empty)
    }

    /// Checks the flags against `case`, and converts them to options. The caller sets the time of the stop.
    pub(super) fn to_options(&self, case: &Case) -> Result<DebugOptions> {
        let mut options = DebugOptions { out_dir: self.out.clone(), ..DebugOptions::default() };
        if let Some(words) = &self.exec {
            options.stop_action = Some(parse_exec(case, words)?);
        }
        options.traces.captures_packets = self.pcap;
        for node in &self.strace {
            options.traces.strace_nodes.insert(find_program_node(case, "--strace", node)?);
        }
        options.gdb = self.gdb.to_options(case)?;
        Ok(options)
    }
}

/// Parses the values of `--exec`. The default node is the first one that receives requests.
fn parse_exec(case: &Case, words: &[String]) -> Result<StopAction> {
    let default_nodes = [case.client_facing_nodes(), case.nodes.clone()].concat();
    let (name, argv) = words.split_first().unwrap_or((&default_nodes[0], &[]));
    let argv = if argv.first().is_some_and(|word| word == "--") { &argv[1..] } else { argv };
    if let Some(flag) = [name].into_iter().chain(argv.first()).find(|word| word.starts_with('-')) {
        return Err(CliError::usage(format!("--exec takes all remaining arguments; move `{flag}` before --exec")));
    }
    Ok(StopAction::Exec { node: find_program_node(case, "--exec", name)?, argv: argv.to_vec() })
}

/// Returns the node that the value `name` of `flag` refers to. The name of a service refers to its first node. Fails
/// unless the node runs a real program in simulated time.
pub(super) fn find_program_node(case: &Case, flag: &str, name: &str) -> Result<String> {
    let Some(cluster) = case.program_config() else {
        return Err(CliError::usage(format!(
            "{flag} applies only to real programs, but {} is a simulated system; use --out DIR to get its log and files",
            case.system.name
        )));
    };
    if case.is_nondeterministic() {
        return Err(CliError::usage(format!("{flag} is not available for a run in real time")));
    }
    cluster.service_nodes(name, &case.nodes).into_iter().next().ok_or_else(|| {
        CliError::usage(format!("{flag}: there is no node `{name}`; the nodes are {}", case.nodes.join(", ")))
    })
}
