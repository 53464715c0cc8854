//! A second line of defense: the kernel refuses writes outside the node's own directories. See `landlock(7)`.

use std::os::fd::OwnedFd;
use std::path::PathBuf;

use landlock::{
    ABI, AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetError, path_beneath_rules,
};

use super::{FileSystem, MountKind, SYSTEM_DIR};
use crate::engine::files::devices::{HARMLESS_DEVICES, PTS_DIR};

impl FileSystem {
    /// Returns the ruleset for a program of this node, or `None` if the kernel has no usable Landlock.
    pub(crate) fn landlock_ruleset(&self) -> Option<OwnedFd> {
        self.create_ruleset().ok().flatten()
    }

    fn create_ruleset(&self) -> Result<Option<OwnedFd>, RulesetError> {
        let write_access = AccessFs::from_write(ABI::V3);
        let node_dirs =
            [self.cluster_dir.join(&self.node_name), self.cluster_dir.join(SYSTEM_DIR).join(&self.node_name)];
        let shared_dirs = self.mounts.iter().filter(|mount| mount.kind == MountKind::Shared).map(|mount| &mount.target);
        let shared_dirs = shared_dirs.map(PathBuf::as_path).chain(self.private_layers(MountKind::Volume));
        // The rule for `/proc` cannot be narrower, because the directories of the node's processes do not exist yet.
        let special_paths = HARMLESS_DEVICES.into_iter().chain([PTS_DIR, "/proc"]).map(PathBuf::from);
        let ruleset = Ruleset::default()
            // The first version of Landlock (Linux 5.13 to 5.18) forbids every rename from one directory to another.
            .set_compatibility(CompatLevel::HardRequirement)
            .handle_access(AccessFs::Refer)?
            .set_compatibility(CompatLevel::BestEffort)
            .handle_access(write_access)?
            .create()?
            .add_rules(path_beneath_rules(node_dirs.iter().map(PathBuf::as_path).chain(shared_dirs), write_access))?
            .add_rules(path_beneath_rules(special_paths, AccessFs::WriteFile | AccessFs::Truncate))?;
        Ok(ruleset.into())
    }
}
