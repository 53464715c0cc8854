//! A machine of the cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::RngCore;

use crate::engine::clock::Clock;
use crate::engine::direct::Grant;
use crate::engine::disk::Disk;
use crate::engine::interleave::Interleaving;
use crate::engine::ipc::Ipc;
use crate::engine::sockets::unix::UnixNames;
use crate::engine::talk::Talk;
use crate::engine::tasks::ProcessId;
use crate::engine::vfs::FileSystem;
use crate::program::Machine;

/// A machine, which outlives what runs on it.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) machine: Machine,
    pub(crate) folder: PathBuf,
    pub(crate) files: FileSystem,
    pub(crate) unix_names: UnixNames,
    pub(crate) clock: Clock,
    pub(crate) disk: Disk,
    pub(crate) ipc: Ipc,
    /// The file to which the engine lets programs write their errors.
    pub(crate) log_inode: u64,
    pub(crate) random: ChaCha8Rng,
    pub(crate) lives: u64,
    /// The process that was started, while it lives.
    pub(crate) main: Option<ProcessId>,
    /// The numbers by which programs knew them.
    pub(crate) old_numbers: BTreeMap<i32, i32>,
    pub(crate) paused: bool,
    /// Something happened that may have made descriptors ready.
    pub(crate) may_be_ready: bool,
    /// One of its threads had a turn since [`Engine::take_ran`](crate::Engine::take_ran) was asked.
    pub(crate) ran: bool,
    /// The number of its youngest thread.
    pub(crate) last_number: i32,
    /// The next port that a connection gets which a program opens.
    pub(crate) next_port: u16,
    /// The system calls since time last passed.
    pub(crate) calls: u32,
    pub(crate) direct: Grant,
    pub(crate) written_bytes: u64,
    pub(crate) lacks: Vec<&'static str>,
    pub(crate) talk: Option<Talk>,
    /// Its threads run in another order than that of their turns.
    pub(crate) interleaving: Option<Interleaving>,
    /// How often each system call was made, by its number.
    pub(crate) counts: Vec<u64>,
}

impl Node {
    pub(crate) fn new(
        machine: Machine,
        folder: PathBuf,
        files: FileSystem,
        clock: Clock,
        mut random: ChaCha8Rng,
    ) -> Node {
        // Where all nodes count from 1, programs that draw from their number draw the same.
        let last_number = 100 + (random.next_u32() % 20_000) as i32;
        Node {
            machine,
            folder,
            files,
            unix_names: UnixNames::default(),
            clock,
            disk: Disk::default(),
            ipc: Ipc::default(),
            log_inode: 0,
            random,
            lives: 0,
            main: None,
            old_numbers: BTreeMap::new(),
            paused: false,
            may_be_ready: false,
            ran: false,
            last_number,
            next_port: 32768,
            calls: 0,
            direct: Grant::default(),
            written_bytes: 0,
            lacks: Vec::new(),
            talk: None,
            interleaving: None,
            counts: Vec::new(),
        }
    }

    /// The next port for a connection that a program opens.
    pub(crate) fn take_port(&mut self) -> u16 {
        let port = self.next_port;
        self.next_port = if port == 60999 { 32768 } else { port + 1 };
        port
    }
}
