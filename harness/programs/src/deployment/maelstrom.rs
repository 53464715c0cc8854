//! The deployment for programs that use the Maelstrom protocol over stdin and stdout.

use std::rc::Rc;
use std::time::Duration;

use netsplit_checker::{Checker, Evidence, Value};
use netsplit_runtime::net::Net;
use netsplit_runtime::node::dice::labeled_rng;
use netsplit_workloads::{Client, ConsistencyGuarantee, Script, Shape, Workload};
use turmoil::Sim;

use super::programs::ProgramDeployment;
use crate::cluster::{ClusterView, ProgramCluster, ProgramsNotAllowedError};
use crate::maelstrom::nemesis::PARTITION;
use crate::maelstrom::session::MaelstromProtocol;
use crate::maelstrom::{Maelstrom, checkers, client, command_line, delivery_trace, services, workloads};
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{EarlyEnd, Mistake, Panicked, Recording};
use crate::untrusted::shell_quote;
use netsplit_core::deployment::{
    Deployment, InstalledPrograms, MIN_RECOVERY_TIME, MessageProtocol, RunParams, RunSelection, Settings, Timing,
};

/// A deployment of Maelstrom nodes, defined by a cluster config and the Maelstrom options.
pub(super) struct MaelstromDeployment<'c> {
    pub(super) cluster: &'c ProgramCluster,
    pub(super) options: &'c Maelstrom,
}

impl MaelstromDeployment<'_> {
    /// Returns the general program deployment, which provides the behavior that is not specific to Maelstrom.
    fn base_deployment(&self) -> ProgramDeployment<'_> {
        ProgramDeployment(ClusterView(self.cluster))
    }
}

impl Deployment for MaelstromDeployment<'_> {
    fn settings(&self) -> Settings {
        Settings {
            nemesis_overrides: &[PARTITION],
            calm_permille: self.options.calm_permille(),
            uses_server_fault_mix: false,
            has_tcp_backoff: false,
            diagnoses_config: false,
            checks_exits: false,
            // The nodes are not required to communicate with each other, so a partition may have no effect.
            requires_effective_fault: false,
            ..self.base_deployment().settings()
        }
    }

    fn flaw(&self) -> Option<String> {
        self.base_deployment().flaw()
    }

    fn spared(&self, family: &str) -> Option<String> {
        self.base_deployment().spared(family)
    }

    fn timing(&self, rate: u32, clients: usize, has_setup: bool) -> Timing {
        let tick_ms = Maelstrom::tick_ms(rate, clients);
        Timing {
            recovery: MIN_RECOVERY_TIME,
            deadline: self.options.deadline(),
            tick_ms,
            // Client links have the minimum latency of one tick.
            client_link_ms: Some(tick_ms),
            node_link_ms: Some(self.options.link_ms()),
            ..self.base_deployment().timing(rate, clients, has_setup)
        }
    }

    fn scripts(&self, _workload: &Workload, seed: u64, shape: &Shape) -> Vec<Script> {
        workloads::scripts(self.options, &mut labeled_rng(seed, workloads::for_kind(self.options.workload).name), shape)
    }

    fn client(
        &self,
        _workload: &Workload,
        _nodes: &[String],
        _plan_format: u32,
        net: Net,
        deadline: Duration,
    ) -> Box<dyn Client> {
        client::client(self.options, &net, deadline)
    }

    fn checkers(
        &self,
        _workload: &Workload,
        promise: ConsistencyGuarantee,
        errors: &ErrorKinds,
    ) -> Vec<Box<dyn Checker>> {
        checkers::checkers(self.options, promise, errors)
    }

    fn programs(&self, run: &RunParams<'_>) -> Result<Option<InstalledPrograms>, ProgramsNotAllowedError> {
        let Some(mut installed) = self.base_deployment().programs(run)? else { return Ok(None) };
        if run.tick_ms == Maelstrom::SHORT_TICK_MS {
            // With one processor, Go can take up to 20 ms to notice each input line. With two processors, the run takes
            // twice as much host time. Go therefore gets two processors only when the request rate is high.
            for program in installed.nodes.values_mut() {
                program.environment.entry("GOMAXPROCS".to_owned()).or_insert_with(|| "2".to_owned());
            }
        }
        let protocol = Rc::new(MaelstromProtocol::new(self.options.clone(), run.nodes, run.seed));
        Ok(Some(InstalledPrograms { protocol: Some(protocol), ..installed }))
    }

    fn message_protocol(&self) -> Option<&dyn MessageProtocol> {
        Some(self)
    }
}

impl MessageProtocol for MaelstromDeployment<'_> {
    fn command(&self, runs: &RunSelection<'_>) -> Option<String> {
        let ProgramCluster { file: None, command, nodes, .. } = self.cluster else { return None };
        let words = command.iter().map(|word| shell_quote(&word.fill(|name| format!("{{{name}}}"))));
        let RunSelection { size, nemesis, seeds } = runs;
        Some(command_line::build(self.options, &words.collect::<Vec<_>>(), *nodes, *size, (nemesis, seeds)))
    }

    fn start_services(&self, sim: &mut Sim<'_>, seed: u64, net: &dyn Fn(&str) -> Net) {
        services::start(sim, self.options, seed, net);
    }

    fn mistake(&self, early_exit: &Panicked, at: Duration) -> Option<Mistake> {
        let EarlyEnd::Excess(text) = &early_exit.end else { return None };
        let text = format!("was killed: {text}; a node that waits should block on a read or sleep");
        Some(Mistake { at, node: early_exit.location.clone(), kind: "excess", text })
    }

    fn explain(&self, evidence: &mut Evidence, recording: &Recording) {
        delivery_trace::explain_lost_element(evidence, recording);
    }

    fn in_messages(&self, value: &Value) -> Vec<String> {
        delivery_trace::written_numbers(value)
    }

    fn is_message(&self, log_line: &str) -> bool {
        ["\"type\"", "'type'", ":type=>"].iter().any(|field| log_line.contains(field))
    }
}
