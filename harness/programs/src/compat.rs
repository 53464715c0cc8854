//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::cluster::line_protocol`.
pub(crate) mod in_cluster_lines {
    pub use crate::cluster::line_protocol::ClientWorkload as Does;
}

/// Old names of items in `crate::cluster::built_in`.
pub(crate) mod in_cluster_ready_made {
    pub use crate::cluster::built_in::{
        BUILT_IN_CLUSTERS as READY_MADE, BuiltInServer as ReadyMade, Citation as Source,
    };
}
