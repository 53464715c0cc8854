//! The names and commands of the nodes that a config file describes.

use std::path::{Path, PathBuf};

use super::ProgramCluster;
use super::template::NodeContext;
use super::words::Words;

/// The name prefix of the nodes that receive client requests.
pub const CLIENT_FACING_PREFIX: &str = "n";

/// Splits a node name into its prefix and its number. For example, `guard2` becomes `guard` and `2`.
pub fn split_node_name(node: &str) -> (&str, &str) {
    node.split_at(node.trim_end_matches(|character: char| character.is_ascii_digit()).len())
}

impl ProgramCluster {
    /// Returns the names of all nodes, starting with the `client_facing_count` client-facing nodes.
    pub fn node_names(&self, client_facing_count: usize) -> Vec<String> {
        let node_groups = [(CLIENT_FACING_PREFIX, client_facing_count)]
            .into_iter()
            .chain(self.also.iter().map(|(name, service)| (name.as_str(), service.nodes)));
        // Maelstrom numbers its nodes from 0, and many Maelstrom programs hard-code the name of the first node.
        let first_number = usize::from(self.maelstrom.is_none());
        node_groups
            .flat_map(|(name, node_count)| {
                (first_number..first_number + node_count).map(move |number| format!("{name}{number}"))
            })
            .collect()
    }

    /// Returns the nodes in `nodes` that receive client requests.
    pub fn client_facing_nodes(&self, nodes: &[String]) -> Vec<String> {
        nodes.iter().filter(|node| split_node_name(node).0 == CLIENT_FACING_PREFIX).cloned().collect()
    }

    /// Returns every command that the config runs on this machine.
    #[doc(hidden)]
    pub fn all_commands(&self) -> impl Iterator<Item = &Words<NodeContext>> {
        let override_commands = self.node.values().flat_map(|node| node.command.iter().chain(&node.prepare));
        let service_commands =
            self.also.values().flat_map(|service| [&service.command].into_iter().chain(&service.prepare));
        let client_commands = self.client.iter().map(|client| &client.command);
        [&self.command]
            .into_iter()
            .chain(&self.prepare)
            .chain(override_commands)
            .chain(service_commands)
            .chain(client_commands)
    }

    /// Returns the absolute path of the config file's directory. A relative config path is resolved from netsplit's
    /// working directory, even if the path comes from a capsule.
    #[doc(hidden)]
    pub fn config_dir(&self) -> PathBuf {
        let dir = self.file.as_deref().map(Path::new).and_then(Path::parent).unwrap_or(Path::new(""));
        std::path::absolute(dir.join(".")).unwrap_or_else(|_| dir.to_owned())
    }
}
