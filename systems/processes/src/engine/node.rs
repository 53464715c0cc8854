//! The state of one simulated machine.

use std::collections::BTreeMap;
use std::path::PathBuf;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use crate::Machine;
use crate::engine::ProcessId;
use crate::engine::clock::Clock;
use crate::engine::direct_calls::DirectCallBudget;
use crate::engine::disk::Disk;
use crate::engine::exec::Execs;
use crate::engine::interleave::Interleaving;
use crate::engine::ipc::Ipc;
use crate::engine::sockets::unix::UnixNames;
use crate::engine::stdio::StdioPipes;
use crate::engine::vfs::{FileSystem, VolumeCopy};

/// A simulated machine. It outlives the processes that run on it.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) machine: Machine,
    /// The host names that resolve to the node, in addition to the name of its machine.
    pub(crate) aliases: Vec<String>,
    pub(crate) dir: PathBuf,
    pub(crate) files: FileSystem,
    pub(crate) volume_copies: Vec<VolumeCopy>,
    pub(crate) unix_names: UnixNames,
    pub(crate) clock: Clock,
    pub(crate) disk: Disk,
    pub(crate) ipc: Ipc,
    /// The inode of the log file that captures the programs' standard error.
    pub(crate) log_inode: u64,
    pub(crate) rng: ChaCha8Rng,
    /// The number of times that a program has been started on this node.
    pub(crate) start_count: u64,
    /// The node's main process, while it is running.
    pub(crate) main: Option<ProcessId>,
    /// The virtual PID of each exited process, by host PID.
    pub(crate) exited_pids: BTreeMap<i32, i32>,
    pub(crate) is_paused: bool,
    /// The state of a DNS failure: `None` if lookups work, and otherwise whether a lookup has failed.
    pub(crate) has_failed_lookup: Option<bool>,
    /// Whether something has happened that may have made a descriptor ready.
    pub(crate) needs_readiness_check: bool,
    /// Whether any thread has run since the last call to [`Engine::take_ran`](crate::Engine::take_ran).
    pub(crate) has_run: bool,
    /// The most recently assigned virtual thread ID.
    pub(crate) last_tid: i32,
    /// The value of `last_tid` before the first program started.
    pub(crate) initial_tid: i32,
    /// The ephemeral port for the next outgoing connection.
    next_port: u16,
    /// The number of system calls since virtual time last advanced.
    pub(crate) calls_this_instant: u32,
    pub(crate) direct_budget: DirectCallBudget,
    pub(crate) written_bytes: u64,
    /// The unsupported features that have already been reported for this node.
    pub(crate) unsupported_features: Vec<&'static str>,
    /// The pipes to the main program's standard input and output, if the engine's caller uses them.
    pub(crate) stdio_pipes: Option<StdioPipes>,
    /// The additional commands that run on the node.
    pub(crate) execs: Execs,
    /// The inode of the file whose writes the engine captures, once the file exists.
    pub(crate) captured_inode: Option<u64>,
    /// The randomized scheduler, if thread interleaving is enabled.
    pub(crate) interleaving: Option<Interleaving>,
    /// The number of times that each system call was made, indexed by system call number.
    pub(crate) call_counts: Vec<u64>,
}

impl Node {
    pub(crate) fn new(machine: Machine, dir: PathBuf, files: FileSystem, clock: Clock, mut rng: ChaCha8Rng) -> Node {
        // Start at a random ID. Otherwise, programs that seed an RNG from their PID would get the same seed on every
        // node.
        let last_tid = 100 + (rng.next_u32() % 20_000) as i32;
        Node {
            machine,
            aliases: Vec::new(),
            dir,
            files,
            volume_copies: Vec::new(),
            unix_names: UnixNames::default(),
            clock,
            disk: Disk::default(),
            ipc: Ipc::default(),
            log_inode: 0,
            rng,
            start_count: 0,
            main: None,
            exited_pids: BTreeMap::new(),
            is_paused: false,
            has_failed_lookup: None,
            needs_readiness_check: false,
            has_run: false,
            last_tid,
            initial_tid: last_tid,
            next_port: 32768,
            calls_this_instant: 0,
            direct_budget: DirectCallBudget::default(),
            written_bytes: 0,
            unsupported_features: Vec::new(),
            stdio_pipes: None,
            execs: Execs::default(),
            captured_inode: None,
            interleaving: None,
            call_counts: Vec::new(),
        }
    }

    /// Returns whether `inode` is the pipe for the main program's standard output.
    pub(crate) fn is_stdout_pipe(&self, inode: u64) -> bool {
        self.stdio_pipes.as_ref().is_some_and(|pipes| pipes.output_inode == inode)
    }

    /// Returns the node's line in `/etc/hosts`.
    pub(crate) fn hosts_line(&self) -> String {
        let line = format!("{} {}", self.machine.address, self.machine.name);
        self.aliases.iter().fold(line, |line, alias| line + " " + alias) + "\n"
    }

    /// Allocates the ephemeral port for an outgoing connection.
    pub(crate) fn allocate_port(&mut self) -> u16 {
        let port = self.next_port;
        self.next_port = if port == 60999 { 32768 } else { port + 1 };
        port
    }
}
