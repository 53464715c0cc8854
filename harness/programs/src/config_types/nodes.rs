//! The names and commands of the nodes that a config file describes.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use crate::config_types::ProgramCluster;
use crate::config_types::application::command::UserCommand;
use crate::config_types::application::service::Service;
use crate::config_types::node_program::node_address;
use crate::config_types::template::NodeContext;
use crate::config_types::words::Words;

/// The name prefix of the nodes that receive client requests.
pub const CLIENT_FACING_PREFIX: &str = "n";

/// Splits a node name into its prefix and its number. For example, `guard2` becomes `guard` and `2`.
pub fn split_node_name(node: &str) -> (&str, &str) {
    node.split_at(node.trim_end_matches(|character: char| character.is_ascii_digit()).len())
}

impl ProgramCluster {
    /// Fails if `--nodes` cannot have the value `node_count` for this config.
    pub fn check_node_count(&self, node_count: usize) -> Result<(), String> {
        if node_count != 1 && !self.has_command_nodes() {
            return Err("`--nodes` does not apply to a Compose file; set the `replicas` of a service instead".into());
        }
        Ok(())
    }

    /// Returns whether the config's `command` runs on the nodes n1, n2, and so on. If it does not, all nodes belong to
    /// services, `nodes` is 0 and `command` is an unused placeholder.
    pub fn has_command_nodes(&self) -> bool {
        self.nodes > 0 || self.application.services.is_empty()
    }

    /// Returns the names of all nodes, starting with the `client_facing_count` nodes that run `command`.
    pub fn node_names(&self, client_facing_count: usize) -> Vec<String> {
        let command_node_count = if self.has_command_nodes() { client_facing_count } else { 0 };
        let node_groups = [(CLIENT_FACING_PREFIX, command_node_count)]
            .into_iter()
            .chain(self.also.iter().map(|(name, service)| (name.as_str(), service.nodes)));
        // Maelstrom numbers its nodes from 0, and many Maelstrom programs hard-code the name of the first node.
        let first_number = usize::from(self.maelstrom.is_none());
        node_groups
            .flat_map(|(name, node_count)| {
                (first_number..first_number + node_count).map(move |number| format!("{name}{number}"))
            })
            .chain(self.application.services.iter().flat_map(|(name, service)| service.node_names(name)))
            .collect()
    }

    /// Returns the names of all nodes, with as many `command` nodes as the config specifies.
    pub fn all_nodes(&self) -> Vec<String> {
        self.node_names(self.nodes)
    }

    /// Returns the default value of `--nodes`: the number of nodes that run `command`, or 1 if there is no `command`.
    pub fn default_node_count(&self) -> usize {
        self.nodes.max(1)
    }

    /// Returns the IP address of `node`, which is the fixed address of its service if there is one. Returns `None` if
    /// `node` is not in `nodes`.
    pub fn node_ip(&self, nodes: &[String], node: &str) -> Option<Ipv4Addr> {
        let index = nodes.iter().position(|name| name == node)?;
        let fixed_address = self.service_definition(node).and_then(|service| service.addresses.first());
        let is_free =
            |address: &Ipv4Addr| self.application.services.values().all(|service| !service.addresses.contains(address));
        // If a service has claimed the default address, the node moves to the same position in the next /24 network.
        fixed_address.copied().or_else(|| (0..255).map(|network| node_address(index + 256 * network)).find(is_free))
    }

    /// Returns the nodes in `nodes` that receive client requests.
    pub fn client_facing_nodes(&self, nodes: &[String]) -> Vec<String> {
        let services = self.client_services();
        let is_client_facing = |node: &&String| self.service_name_of(node).is_some_and(|name| services.contains(&name));
        nodes.iter().filter(is_client_facing).cloned().collect()
    }

    /// Returns every command with placeholders that the config runs on this machine. See also
    /// [`ProgramCluster::literal_commands`].
    pub fn all_commands(&self) -> impl Iterator<Item = &Words<NodeContext>> {
        let override_commands = self.node.values().flat_map(|node| node.command.iter().chain(&node.prepare));
        let service_commands =
            self.also.values().flat_map(|service| [&service.command].into_iter().chain(&service.prepare));
        let client_commands = self.client.iter().map(|client| &client.command);
        self.has_command_nodes()
            .then_some(&self.command)
            .into_iter()
            .chain(&self.prepare)
            .chain(override_commands)
            .chain(service_commands)
            .chain(client_commands)
    }

    /// Returns every command without placeholders that the config runs on this machine.
    pub fn literal_commands(&self) -> Vec<Vec<String>> {
        let mut commands = Vec::new();
        commands.extend(self.application.services.values().flat_map(Service::commands).cloned());
        let test_commands = self.application.test_commands.iter().flat_map(|tests| &tests.found);
        commands.extend(test_commands.map(|command| command.argv(Path::new(""))));
        commands.extend(self.application.action_commands());
        let fault_commands = self.application.fault_commands.values();
        let fault_commands = fault_commands.flat_map(|command| [&command.run].into_iter().chain(&command.heal));
        let version_commands = self.application.versions.values().flat_map(|version| &version.command);
        commands.extend(fault_commands.chain(version_commands).map(UserCommand::argv));
        commands.extend(self.application.checks().flat_map(|(_, _, check)| check.commands()).map(UserCommand::argv));
        commands
    }

    /// Returns the absolute path of the config file's directory. A relative config path is resolved from netsplit's
    /// working directory, even if the path comes from a capsule.
    pub fn config_dir(&self) -> PathBuf {
        let dir = self.file.as_deref().map(Path::new).and_then(Path::parent).unwrap_or(Path::new(""));
        std::path::absolute(dir.join(".")).unwrap_or_else(|_| dir.to_owned())
    }
}
