//! Redis's `appendfsync` setting.
//!
//! Source: the Redis documentation, "Persistence".

use std::time::Duration;

use crate::system::FsyncPolicy;
use crate::system::parameters::{Domain, Parameter, Parameters};

/// The time after which Linux writes dirty pages to disk (`vm.dirty_expire_centisecs`).
const WRITEBACK_INTERVAL: Duration = Duration::from_secs(30);

/// When the append-only file reaches the disk. Unlike [`FsyncPolicy`], this type includes `no`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AppendFsync {
    /// Redis syncs before every reply.
    Always,
    /// Redis syncs once per second.
    EverySecond,
    /// Redis never syncs, and the kernel decides when to write the file.
    No,
}

impl AppendFsync {
    /// The parameter that selects the setting.
    pub const PARAMETER: Parameter = Parameter {
        name: "fsync",
        about: "When Redis syncs its append-only file. A power loss erases up to a second of writes with `everysec`, \
                and up to 30 seconds with `no`.",
        domain: Domain::Choice(&["always", "everysec", "no"]),
        default: "always",
    };

    /// Returns the value of [`AppendFsync::PARAMETER`].
    pub fn from_parameters(parameters: Parameters) -> AppendFsync {
        match parameters.word(&AppendFsync::PARAMETER) {
            Some("everysec") => AppendFsync::EverySecond,
            Some("no") => AppendFsync::No,
            _ => AppendFsync::Always,
        }
    }

    /// Returns the setting of a system's Redis host. A variant with `fsync=no` declares the closest policy, which is
    /// [`FsyncPolicy::EverySecond`].
    pub fn of_host(policy: FsyncPolicy, parameters: Parameters) -> AppendFsync {
        match (policy, AppendFsync::from_parameters(parameters)) {
            (FsyncPolicy::EverySecond, AppendFsync::No) => AppendFsync::No,
            _ => policy.into(),
        }
    }

    /// Returns the value as it is written in `redis.conf`.
    pub fn as_str(self) -> &'static str {
        match self {
            AppendFsync::Always => "always",
            AppendFsync::EverySecond => "everysec",
            AppendFsync::No => "no",
        }
    }

    /// Returns the interval between background syncs, or `None` if every reply waits for a sync.
    pub fn background_interval(self) -> Option<Duration> {
        match self {
            AppendFsync::Always => None,
            AppendFsync::EverySecond => Some(Duration::from_secs(1)),
            AppendFsync::No => Some(WRITEBACK_INTERVAL),
        }
    }
}

impl From<FsyncPolicy> for AppendFsync {
    fn from(policy: FsyncPolicy) -> AppendFsync {
        match policy {
            FsyncPolicy::Always | FsyncPolicy::AlwaysLeavingOpen => AppendFsync::Always,
            FsyncPolicy::EverySecond => AppendFsync::EverySecond,
        }
    }
}
