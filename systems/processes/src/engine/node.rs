//! A machine of the cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::RngCore;

use crate::engine::clock::Clock;
use crate::engine::direct::DirectCallBudget;
use crate::engine::disk::Disk;
use crate::engine::interleave::Interleaving;
use crate::engine::ipc::Ipc;
use crate::engine::sockets::unix::UnixNames;
use crate::engine::stdio::StdioPipes;
use crate::engine::tasks::ProcessId;
use crate::engine::vfs::FileSystem;
use crate::program::Machine;

/// A machine, which outlives what runs on it.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) machine: Machine,
    pub(crate) dir: PathBuf,
    pub(crate) files: FileSystem,
    pub(crate) unix_names: UnixNames,
    pub(crate) clock: Clock,
    pub(crate) disk: Disk,
    pub(crate) ipc: Ipc,
    /// The file to which the engine lets programs write their errors.
    pub(crate) log_inode: u64,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) start_count: u64,
    /// The process that was started, while it lives.
    pub(crate) main: Option<ProcessId>,
    /// The numbers by which programs knew them.
    pub(crate) exited_pids: BTreeMap<i32, i32>,
    pub(crate) paused: bool,
    /// Something happened that may have made descriptors ready.
    pub(crate) may_be_ready: bool,
    /// One of its threads had a turn since [`Engine::take_ran`](crate::Engine::take_ran) was asked.
    pub(crate) has_run: bool,
    /// The number of its youngest thread.
    pub(crate) last_tid: i32,
    /// The next port that a connection gets which a program opens.
    pub(crate) next_port: u16,
    /// The system calls since time last passed.
    pub(crate) calls_this_instant: u32,
    pub(crate) direct_budget: DirectCallBudget,
    pub(crate) written_bytes: u64,
    pub(crate) lacks: Vec<&'static str>,
    pub(crate) talk: Option<StdioPipes>,
    /// Its threads run in another order than that of their turns.
    pub(crate) interleaving: Option<Interleaving>,
    /// How often each system call was made, by its number.
    pub(crate) call_counts: Vec<u64>,
}

impl Node {
    pub(crate) fn new(machine: Machine, dir: PathBuf, files: FileSystem, clock: Clock, mut rng: ChaCha8Rng) -> Node {
        // Where all nodes count from 1, programs that draw from their number draw the same.
        let last_tid = 100 + (rng.next_u32() % 20_000) as i32;
        Node {
            machine,
            dir,
            files,
            unix_names: UnixNames::default(),
            clock,
            disk: Disk::default(),
            ipc: Ipc::default(),
            log_inode: 0,
            rng,
            start_count: 0,
            main: None,
            exited_pids: BTreeMap::new(),
            paused: false,
            may_be_ready: false,
            has_run: false,
            last_tid,
            next_port: 32768,
            calls_this_instant: 0,
            direct_budget: DirectCallBudget::default(),
            written_bytes: 0,
            lacks: Vec::new(),
            talk: None,
            interleaving: None,
            call_counts: Vec::new(),
        }
    }

    /// The next port for a connection that a program opens.
    pub(crate) fn take_port(&mut self) -> u16 {
        let port = self.next_port;
        self.next_port = if port == 60999 { 32768 } else { port + 1 };
        port
    }
}
