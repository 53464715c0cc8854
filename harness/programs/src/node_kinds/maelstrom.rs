//! Nodes that are programs that use the Maelstrom protocol over stdin and stdout.

use std::rc::Rc;
use std::time::Duration;

use netsplit_checker::{Checker, Evidence, Value};
use netsplit_core::deployment::{
    ClientRun, MIN_RECOVERY_TIME, MessageProtocol, NodeKind, NodeSettings, RunSelection, Timing,
};
use netsplit_core::plan::case::Case;
use netsplit_nemesis::family::Family;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::{Client, ConsistencyGuarantee, Script, Workload, WorkloadShape};
use turmoil::Sim;

use crate::config_types::{ProgramCluster, ProgramsNotAllowedError};
use crate::maelstrom::nemesis::PARTITION;
use crate::maelstrom::session::MaelstromProtocol;
use crate::maelstrom::{Maelstrom, checkers, client, command_line, delivery_trace, services, workloads};
use crate::node_kinds::InstalledPrograms;
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{EarlyEnd, EarlyTermination, NodeFailure, Recording};
use crate::untrusted::shell_quote;

/// Maelstrom nodes, defined by a cluster config and the Maelstrom options.
pub(super) struct MaelstromNodes<'c> {
    pub(super) cluster: &'c ProgramCluster,
    pub(super) options: &'c Maelstrom,
}

impl MaelstromNodes<'_> {
    pub(super) fn programs(&self, case: &Case) -> Result<InstalledPrograms, ProgramsNotAllowedError> {
        let mut installed_programs = self.cluster.installed_programs(case)?;
        if case.tick_ms == Maelstrom::SHORT_TICK_MS {
            // With one processor, Go can take up to 20 ms to notice each input line. With two processors, the run takes
            // twice as much host time. Go therefore gets two processors only when the request rate is high.
            for program in installed_programs.node_programs.values_mut() {
                program.environment.entry("GOMAXPROCS".to_owned()).or_insert_with(|| "2".to_owned());
            }
        }
        let protocol = Rc::new(MaelstromProtocol::new(self.options.clone(), &case.nodes, case.seed));
        Ok(InstalledPrograms { protocol: Some(protocol), ..installed_programs })
    }
}

impl NodeKind for MaelstromNodes<'_> {
    fn settings(&self) -> NodeSettings {
        NodeSettings {
            nemesis_overrides: &[PARTITION],
            fault_gap_permille: self.options.healthy_period_permille(),
            has_tcp_backoff: false,
            diagnoses_config: false,
            checks_exits: false,
            may_have_independent_nodes: true,
            ..self.cluster.settings()
        }
    }

    fn validation_error(&self) -> Option<String> {
        self.cluster.validation_error()
    }

    fn unsupported_reason(&self, family: &str) -> Option<String> {
        if Family::is_implied(family) {
            return Some(format!("`{family}` faults do not apply to Maelstrom nodes; choose another nemesis or fault"));
        }
        self.cluster.unsupported_reason(family)
    }

    fn timing(&self, rate: u32, clients: usize, has_setup: bool) -> Timing {
        let tick_ms = Maelstrom::tick_ms(rate, clients);
        Timing {
            recovery_time: MIN_RECOVERY_TIME,
            request_timeout: self.options.request_timeout(),
            tick_ms,
            // Client links have the minimum latency of one tick.
            client_link_ms: Some(tick_ms),
            node_link_ms: Some(self.options.link_latency_ms()),
            ..self.cluster.timing(rate, clients, has_setup)
        }
    }

    fn generate_scripts(&self, _workload: &Workload, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
        workloads::generate_client_scripts(
            self.options,
            &mut labeled_rng(seed, workloads::for_kind(self.options.workload).name),
            shape,
        )
    }

    fn create_client(&self, _workload: &Workload, run: &ClientRun<'_>, net: Net) -> Box<dyn Client> {
        client::new_client(self.options, &net, run.request_timeout, run.nodes)
    }

    fn checkers(
        &self,
        _workload: &Workload,
        guarantee: ConsistencyGuarantee,
        error_kinds: &ErrorKinds,
    ) -> Vec<Box<dyn Checker>> {
        checkers::build_checkers(self.options, guarantee, error_kinds)
    }

    fn message_protocol(&self) -> Option<&dyn MessageProtocol> {
        Some(self)
    }
}

impl MessageProtocol for MaelstromNodes<'_> {
    fn command_line(&self, selection: &RunSelection<'_>) -> Option<String> {
        let ProgramCluster { file: None, command, nodes, .. } = self.cluster else { return None };
        let words = command.iter().map(|word| shell_quote(&word.expand(|name| format!("{{{name}}}"))));
        Some(command_line::build_command_line(self.options, &words.collect::<Vec<_>>(), *nodes, selection))
    }

    fn start_services(&self, sim: &mut Sim<'_>, seed: u64, net: &dyn Fn(&str) -> Net) {
        // Each service has its own host, which faults never target.
        for name in services::SERVICES {
            let (net, options) = (net(name), self.options.clone());
            sim.host(name, move || services::serve(name, net.clone(), options.clone(), labeled_rng(seed, name)));
        }
    }

    fn node_error(&self, early_exit: &EarlyTermination, timestamp: Duration) -> Option<NodeFailure> {
        let EarlyEnd::Excess(text) = &early_exit.end else { return None };
        let text = format!("was killed: {text}; a node that waits should block on a read or sleep");
        Some(NodeFailure { at: timestamp, node: early_exit.location.clone(), kind: "excess", text })
    }

    fn add_message_details(&self, evidence: &mut Evidence, recording: &Recording) {
        if evidence.anomaly == "lost" {
            evidence.steps.extend(delivery_trace::delivery_steps(evidence, recording).unwrap_or_default());
        }
    }

    fn message_encodings(&self, value: &Value) -> Vec<String> {
        delivery_trace::written_numbers(value)
    }

    fn is_message_echo(&self, log_line: &str) -> bool {
        ["\"type\"", "'type'", ":type=>"].iter().any(|field| log_line.contains(field))
    }
}
