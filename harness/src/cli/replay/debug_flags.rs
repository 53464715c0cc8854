//! The flags of `netsplit replay` that inspect a run, and their conversion to [`DebugOptions`].

use std::path::PathBuf;
use std::time::Duration;

use crate::cli::CliError;
use crate::plan::case::Case;
use crate::real_duration;
use netsplit_core::simulate::debug::{DebugOptions, StopAction};

/// The value of `--until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    /// A simulated time since the start of the run.
    Time(Duration),
    /// The time at which the run's first finding becomes visible.
    Violation,
}

fn parse_until(text: &str) -> Result<Until, String> {
    if text == "violation" {
        return Ok(Until::Violation);
    }
    real_duration::parse(text).map(Until::Time).map_err(|_| "expected `violation` or a time such as 9.6s".to_owned())
}

/// The flags that inspect a replay.
#[derive(clap::Args)]
#[group(skip)]
#[command(next_help_heading = "Debugging")]
pub(super) struct DebugFlags {
    /// Write the logs, history and report of the replay to this directory, and each node's files to DIR/nodes
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
    /// Stop the replay at a simulated time such as `9.6s`, or at the `violation`
    #[arg(long, value_name = "TIME", value_parser = parse_until)]
    pub(super) until: Option<Until>,
    /// When the replay stops, run COMMAND on this node. Without a COMMAND, start a shell
    #[arg(long, value_names = ["NODE", "COMMAND"], num_args = 1.., allow_hyphen_values = true, requires = "until")]
    exec: Vec<String>,
    /// Write all network traffic to DIR/capture.pcapng, for Wireshark or tshark
    #[arg(long, requires = "out")]
    pcap: bool,
    /// Write the system calls of this node to DIR/strace-NODE.txt. Repeat the flag for several nodes
    #[arg(long, value_name = "NODE", requires = "out")]
    strace: Vec<String>,
}

impl DebugFlags {
    /// Returns whether any flag is set. Every other flag requires `--out` or `--until`.
    pub(super) fn is_used(&self) -> bool {
        self.out.is_some() || self.until.is_some()
    }

    /// Checks the flags against `case`, and converts them to options. The caller sets the time of the stop.
    pub(super) fn to_options(&self, case: &Case) -> Result<DebugOptions, CliError> {
        let mut options = DebugOptions { out_dir: self.out.clone(), ..DebugOptions::default() };
        if let Some((node, argv)) = self.exec.split_first() {
            let node = find_program_node(case, "--exec", node)?;
            options.stop_action = Some(StopAction::Exec { node, argv: argv.to_vec() });
        }
        options.traces.captures_packets = self.pcap;
        for node in &self.strace {
            options.traces.strace_nodes.insert(find_program_node(case, "--strace", node)?);
        }
        Ok(options)
    }
}

/// Returns the node that the value `name` of `flag` refers to. Fails unless the node runs a real program in simulated
/// time.
pub(super) fn find_program_node(case: &Case, flag: &str, name: &str) -> Result<String, CliError> {
    if case.plan.cluster.is_none() || case.is_nondeterministic() {
        return Err(CliError::usage(format!("{flag} needs real programs that run in simulated time")));
    }
    let nodes = case.cluster().hosts();
    if nodes.iter().any(|node| node == name) {
        return Ok(name.to_owned());
    }
    Err(CliError::usage(format!("{flag}: there is no node `{name}`; the nodes are {}", nodes.join(", "))))
}
