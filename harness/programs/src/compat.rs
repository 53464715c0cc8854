//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::workloads::line_protocol`.
pub(crate) mod in_cluster_lines {
    pub use crate::workloads::line_protocol::ClientWorkload as Does;
}

/// Old names of items in `crate::servers`.
pub(crate) mod in_cluster_ready_made {
    pub use crate::servers::{BUILT_IN_CLUSTERS as READY_MADE, BuiltInServer as ReadyMade, Citation as Source};
}

/// The released paths of the items for real programs.
pub mod cluster {
    /// The first plan format whose programs do not see the details of the host.
    pub const PORTABLE_FORMAT: u32 = netsplit_core::config::Behavior::HiddenHost.first_format();

    #[expect(deprecated, reason = "the names are released")]
    pub use netsplit_core::config::{Also, Instead};
    pub use netsplit_core::config::{
        ClientVersion, ConsistencyGuarantee, ExtraNodes, MAX_NODES, Mounts, NodeOverride, PROGRAMS_FORMAT,
        ProgramCluster, ProgramDigests, ProgramsNotAllowedError, Timeout, application, clients,
        describe_program_changes, file_digest, find_installed_program, list_recursively, maelstrom, node_program,
        nodes, plugin, request, request_config, template, words,
    };

    pub use crate::config::{ConfigFileError, NO_REPLAY_REASON, read, read_with_warnings};
    pub use crate::requests::route;
    pub use crate::workloads::{self, by_requests, line_protocol};
    pub use crate::{application as applications, servers as built_in};
}
