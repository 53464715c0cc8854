//! Builds the program of a service's node.

use netsplit_core::cluster::Mounts;
use netsplit_core::cluster::application::service::Service;
use netsplit_core::cluster::node_program::NodeProgram;

use crate::application::images;
use crate::cluster::ClusterView;

impl ClusterView<'_> {
    /// Returns the commands and the environment of a service. The simulation creates the service's files itself,
    /// because they are not confined to the node's directory.
    pub(crate) fn service_program(&self, service: &Service, mounts: &Mounts) -> NodeProgram {
        let mut environment = service.environment.clone();
        environment.insert("PATH".to_owned(), self.service_search_path(service, images::program_dirs(service), mounts));
        NodeProgram {
            command: service.command.clone(),
            prepare: service.prepare.clone(),
            environment,
            ..NodeProgram::default()
        }
    }
}
