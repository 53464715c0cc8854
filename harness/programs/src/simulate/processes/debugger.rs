//! Gives the debugging options access to the engine's crashes and to its gdb server.

use std::path::PathBuf;

use netsplit_processes::{Cluster, Engine, NodeId};

use super::engine::Programs;

impl Programs {
    /// Calls `work` with the engine. Returns `None` in real time, where programs are not traced.
    pub(crate) fn with_tracing_engine<T>(&self, work: impl FnOnce(&mut Engine) -> T) -> Option<T> {
        match &mut self.0.borrow_mut().engine {
            Cluster::Virtual(engine) => Some(work(engine)),
            Cluster::Real(_) => None,
        }
    }

    /// Returns the engine's ID for the node called `name`.
    pub(crate) fn engine_node_id(&self, name: &str) -> Option<NodeId> {
        self.0.borrow().nodes.iter().find(|node| node.name == name).map(|node| node.id)
    }

    /// Returns the name of the node that has this ID in the engine.
    pub(crate) fn engine_node_name(&self, id: NodeId) -> String {
        let state = self.0.borrow();
        if let Some(node) = state.nodes.iter().find(|node| node.id == id) {
            return node.name.clone();
        }
        // The machines that run commands have only a directory.
        state.engine.node_dir(id).file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Returns an unused path next to the run's temporary directory. It is removed when this process exits.
    pub(crate) fn temporary_core_dir(&self) -> Option<PathBuf> {
        let state = self.0.borrow();
        Some(state.engine.node_dir(state.nodes.first()?.id).parent()?.with_extension("cores"))
    }
}
