//! Tells the engine's caller where the files that a node has written are stored.

use super::{Layer, MountKind};
use crate::NodeId;
use crate::engine::Engine;
use crate::exec::FileLayer;

impl Engine {
    /// Returns the host directories that store the files on a node's disk.
    pub fn file_layers(&self, node: NodeId) -> Vec<FileLayer> {
        let files = &self.nodes[node.0].files;
        let mounts = files.mounts.iter().filter(|mount| mount.kind != MountKind::Memory).filter_map(|mount| {
            Some(FileLayer { name: mount.target.strip_prefix("/").ok()?.into(), host_dir: mount.private_dir.clone()? })
        });
        let is_private = |dir: &&std::path::PathBuf| dir.parent().is_some() && files.private_layer_of(dir).is_some();
        let project_dirs = files.project_dir.iter().filter(is_private).map(|dir| files.real_path(dir, Layer::Private));
        let mut layers: Vec<FileLayer> = mounts.collect();
        for host_dir in project_dirs {
            layers.retain(|layer| layer.host_dir != host_dir);
            layers.push(FileLayer { name: "project".into(), host_dir });
        }
        layers
    }
}
