//! The names and commands of the nodes that a config file describes.

use std::path::{Path, PathBuf};

use super::ProgramCluster;
use super::template::OfNode;
use super::words::Words;

/// The nodes that clients ask have names that begin so.
pub const ASKED: &str = "n";

/// A node's name as that of its program and its number: `guard2` is the second `guard`.
pub fn split(node: &str) -> (&str, &str) {
    node.split_at(node.trim_end_matches(|last: char| last.is_ascii_digit()).len())
}

impl ProgramCluster {
    /// The names of its nodes, with so many that clients ask; these come first.
    pub fn node_names(&self, asked: usize) -> Vec<String> {
        let programs =
            [(ASKED, asked)].into_iter().chain(self.also.iter().map(|(name, also)| (name.as_str(), also.nodes)));
        // Maelstrom counts from 0, and many programs know the first node by its name.
        let first = usize::from(self.maelstrom.is_none());
        programs.flat_map(|(name, nodes)| (first..first + nodes).map(move |number| format!("{name}{number}"))).collect()
    }

    /// Those of `nodes` that clients ask.
    pub fn asked(&self, nodes: &[String]) -> Vec<String> {
        nodes.iter().filter(|node| split(node).0 == ASKED).cloned().collect()
    }

    /// All that it runs on this machine.
    #[doc(hidden)]
    pub fn all_commands(&self) -> impl Iterator<Item = &Words<OfNode>> {
        let of_nodes = self.node.values().flat_map(|node| node.command.iter().chain(&node.prepare));
        let of_others = self.also.values().flat_map(|also| [&also.command].into_iter().chain(&also.prepare));
        let of_clients = self.client.iter().map(|client| &client.command);
        [&self.command].into_iter().chain(&self.prepare).chain(of_nodes).chain(of_others).chain(of_clients)
    }

    /// The folder of its file. A path of the file is relative to where netsplit is run, and so is that of a capsule's.
    #[doc(hidden)]
    pub fn here(&self) -> PathBuf {
        let folder = self.file.as_deref().map(Path::new).and_then(Path::parent).unwrap_or(Path::new(""));
        std::path::absolute(folder.join(".")).unwrap_or_else(|_| folder.to_owned())
    }
}
