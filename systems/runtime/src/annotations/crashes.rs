//! The crashes of real programs, and their core dumps.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// A process of a real program that was killed by a signal such as `SIGSEGV`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramCrash {
    /// The name of the node.
    pub node: String,
    /// The simulated time of the crash.
    pub time: Duration,
    /// The process ID that programs see.
    pub pid: i32,
    /// The file name of the executable.
    pub program: String,
    /// The Linux number of the signal.
    pub signal: i32,
    /// The address that caused the fault, if the kernel reported an address.
    pub fault_address: Option<u64>,
    /// The core dump or the reason that writing it failed. Repeated crashes have no core dump.
    pub core: Option<Result<Arc<CoreDump>, String>>,
}

impl ProgramCrash {
    /// Returns whether the crash is close enough to the time of a finding to be that finding.
    pub fn coincides_with(&self, time: Duration) -> bool {
        self.time.abs_diff(time) <= Duration::from_millis(100)
    }
}

/// The core dump of a crashed process.
#[derive(Debug, PartialEq, Eq)]
pub struct CoreDump {
    /// The path of the file.
    pub path: PathBuf,
    /// The arguments with which gdb opens the file.
    pub gdb_arguments: Vec<OsString>,
    /// Whether memory was omitted because of the size limit.
    pub is_truncated: bool,
    /// The directory of the file, if the file exists only to produce the backtrace.
    pub temporary_dir: Option<Arc<TemporaryDir>>,
    /// The frames of the backtrace, or the reason that there is no backtrace. It is computed on first use.
    pub backtrace: OnceLock<Result<Vec<String>, String>>,
}

/// A directory that is removed on drop. It does not have to exist.
#[derive(Debug, PartialEq, Eq)]
pub struct TemporaryDir(pub PathBuf);

impl Drop for TemporaryDir {
    fn drop(&mut self) {
        // The directory does not exist if no program has crashed.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
