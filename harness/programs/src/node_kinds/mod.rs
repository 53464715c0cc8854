//! Connects this crate to the core by implementing [`ProgramSupport`] and [`NodeKind`].
//!
//! | Module | Nodes |
//! |---|---|
//! | `programs` | Linux programs that a config file describes |
//! | `maelstrom` | Programs that implement the Maelstrom protocol |
//!
//! To add a kind of node, add a file here and a match arm in [`for_cluster`].

mod installed;
mod maelstrom;
mod programs;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::deployment::NodeKind;
use netsplit_diagnosis::records::crashes::format_log_section;
use netsplit_processes::Engine;
use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::net::Net;
use netsplit_runtime::system::System;
use netsplit_workloads::Workload;

use crate::config;
use crate::config_types::{NumberReader, ProgramCluster, ProgramDigests, ProgramSupport, Request};
use crate::requests::Requester;
use crate::view::ClusterView;
use crate::workloads::monotonic::RequestNumberReader;
pub(crate) use installed::InstalledPrograms;
use maelstrom::MaelstromNodes;

/// Returns the kind of a config's nodes.
pub(crate) fn for_cluster(cluster: &ProgramCluster) -> Box<dyn NodeKind + '_> {
    match &cluster.maelstrom {
        None => Box::new(ClusterView(cluster)),
        Some(options) => Box::new(MaelstromNodes { cluster, options }),
    }
}

/// This crate's implementation of [`ProgramSupport`].
pub(crate) struct ProgramSupportImpl;

impl ProgramSupport for ProgramSupportImpl {
    fn parse(&self, text: &str) -> Result<ProgramCluster, (usize, String)> {
        config::parse(text)
    }

    fn read(&self, path: &Path) -> Result<ProgramCluster, String> {
        config::read(path).map_err(|error| error.to_string())
    }

    fn read_external_values(&self, path: &Path) -> Option<BTreeSet<(String, String)>> {
        config::read_external_values(path)
    }

    fn settings_files(&self, cluster: &ProgramCluster) -> Vec<PathBuf> {
        let Some(file) = cluster.file.as_deref().map(Path::new) else { return Vec::new() };
        config::load_compose_project(file).map_or_default(|project| Vec::from_iter(project.input_files))
    }

    fn has_fixed_addresses(&self) -> bool {
        Engine::can_disable_aslr()
    }

    fn describe_crashes(&self, crashes: &[ProgramCrash]) -> String {
        format_log_section(crashes)
    }

    fn is_allowed(&self, cluster: &ProgramCluster) -> bool {
        ClusterView(cluster).check_allowed().is_ok()
    }

    fn update_values(
        &self,
        old_config: &ProgramCluster,
        config: &ProgramCluster,
        seed: u64,
        ops: Vec<&mut netsplit_workloads::Op>,
    ) {
        crate::application::actions::update_values(old_config, config, seed, ops);
    }

    fn system(&self, cluster: &ProgramCluster) -> &'static System {
        ClusterView(cluster).system()
    }

    fn workloads(&self, cluster: &ProgramCluster) -> Vec<&'static Workload> {
        ClusterView(cluster).workloads()
    }

    fn program_digests(&self, cluster: &ProgramCluster) -> ProgramDigests {
        ClusterView(cluster).program_digests()
    }

    fn allow_programs(&self, cluster: &ProgramCluster) {
        ClusterView(cluster).allow();
    }

    fn allow_persistently(&self, cluster: &ProgramCluster) {
        ClusterView(cluster).persist_approval();
    }

    fn number_reader(
        &self,
        cluster: &ProgramCluster,
        net: &Net,
        node: Arc<str>,
        request: Request,
        request_timeout: Duration,
    ) -> Box<dyn NumberReader> {
        Box::new(RequestNumberReader { requester: Requester::new(net, cluster.port, request_timeout), node, request })
    }
}
