//! Support for real-time mode: determines which faults can be injected and which ports the nodes use.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::family::Family;

use crate::config_types::{NodeProgram, ProgramCluster};

/// Returns whether a fault family needs the engine, which controls clocks, disks, processes and host names.
fn needs_engine(family: Family) -> bool {
    matches!(
        family,
        Family::PowerLoss
            | Family::Skew
            | Family::DiskFull
            | Family::FailedSync
            | Family::LyingSync
            | Family::SlowDisk
            | Family::BitFlip
            | Family::Interleave
            | Family::Stop
            | Family::Restore
            | Family::KillChild
            | Family::Command
            | Family::Upgrade
            | Family::Dns
            | Family::NewAddress
    )
}

impl ProgramCluster {
    /// Returns whether faults of this family can be injected. Real-time mode does not support the faults that need the
    /// engine.
    pub(crate) fn supports_fault_family(&self, family: &str) -> bool {
        !self.real_time || !Family::from_name(family).is_some_and(needs_engine)
    }

    /// Returns the ports on which the nodes may connect to each other.
    ///
    /// The result includes the configured ports, and every number that could be a port in the nodes' commands,
    /// environment variables and files.
    pub(crate) fn candidate_ports(&self, programs: &BTreeMap<String, NodeProgram>) -> BTreeSet<u16> {
        let config_strings = programs.values().flat_map(|program| {
            let NodeProgram { command, environment, files, .. } = program;
            command.iter().chain(environment.values()).chain(files.values())
        });
        let tokens = config_strings.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.'));
        // A single-digit number is unlikely to be a port.
        let ports_in_config = tokens.filter(|token| token.len() > 1).filter_map(|token| token.parse().ok());
        let request_ports = self.requests().filter_map(|request| request.port);
        ports_in_config.chain([self.port]).chain(request_ports).filter(|port| *port > 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::file::parse;
    use crate::config_types::RunContext;

    #[test]
    fn finds_ports_in_the_config_but_ignores_addresses() {
        let cluster = parse("command = \"serve --raft {address}:7000 --id 3\"\nport = 8080\n[registers]\nread = { get = \"/\" }\nwrite = { put = \"/\" }")
            .expect("the config is valid");
        let nodes = cluster.node_names(2);
        let programs =
            cluster.programs_for_run(RunContext { nodes: &nodes, seed: 0, config_dir: &cluster.config_dir() });
        assert_eq!(cluster.candidate_ports(&programs), BTreeSet::from([7000, 8080]));
    }
}
