//! Runs the setup command of an image, such as `initdb`, once instead of in every run.
//!
//! The command runs in an engine of its own, with a fixed seed and without other nodes, so its result does not depend
//! on the run. Every run then starts from a copy of the resulting disk. This is also true for the run that prepared the
//! disk, so a run has the same digest whether or not the disk was cached.
//!
//! A command that fails or uses the network runs inside each run instead, where it can reach the other services and
//! where its error is reported.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use std::{fs, thread};

use netsplit_processes::{Engine, Event, InitialEntry, Machine, Program};

use super::engine::ProgramsState;
use super::files::RunDir;
use super::{ProgramError, portability};
use crate::config_types::ProgramCluster;
use crate::config_types::application::service::Service;
use crate::simulate::cache::{CacheEntry, CacheKey, MAX_CACHE_BYTES};

/// The simulated time that a setup command may take. It starts this long before the run, so that no timestamp in the
/// data is in the run's future.
const MAX_SETUP_TIME: Duration = Duration::from_mins(5);

/// The maximum number of names in a mounted directory that are part of a cache key.
const MAX_LISTED_NAMES: usize = 2000;

/// The maximum number of disks in memory.
const MAX_LOADED_DISKS: usize = 32;

/// The disks that this process has used. A run holds the lock of a slot while it prepares the disk, so that parallel
/// runs wait for the result.
static SLOTS: Mutex<BTreeMap<CacheKey, Arc<Mutex<Slot>>>> = Mutex::new(BTreeMap::new());

/// The state of one disk in this process.
#[derive(Default)]
enum Slot {
    #[default]
    Unknown,
    /// The setup command has to run inside each run.
    Unsuitable,
    Loaded(Arc<CacheEntry>),
}

/// The inputs of a setup command, except for the host files that it reads.
struct Recipe<'a> {
    host_name: &'a str,
    program: &'a Program,
    entries: &'a [(PathBuf, InitialEntry)],
    /// The wall-clock time at the start of the run.
    date: Duration,
    /// The host names of the other services. They resolve, so that an attempt to reach them is noticed.
    peer_names: BTreeSet<&'a str>,
    /// The files in the mounted directories. A new initialization script changes the result without having been read.
    mounted_names: Vec<PathBuf>,
}

impl ProgramsState {
    /// Finds or prepares the disks of the nodes that run an image with a setup command.
    pub(super) fn load_prepared_disks(&mut self, cluster: &ProgramCluster) -> Result<(), ProgramError> {
        // A disk does not contain the writes to shared directories.
        let Some(date) = cluster.initial_clock_time().filter(|_| cluster.share.is_empty()) else { return Ok(()) };
        let services = &cluster.application.services;
        let host_names = services.iter().flat_map(|(name, service)| service.aliases.iter().chain([name]));
        let host_names: BTreeSet<&str> = host_names.chain(cluster.also.keys()).map(String::as_str).collect();
        for node in &mut self.nodes {
            let is_cacheable = |service: &&Service| service.image.is_some() && service.shared_volumes.is_empty();
            let service = cluster.service_definition(&node.name).filter(is_cacheable);
            let (Some(service), Some(program)) = (service, &node.prepare_program) else { continue };
            let recipe = Recipe {
                host_name: &node.name,
                program,
                entries: &node.initial_entries,
                date,
                peer_names: host_names.iter().copied().filter(|name| *name != node.name).collect(),
                mounted_names: service.mounts.values().flat_map(|source| list_names(cluster, source)).collect(),
            };
            node.prepared_disk = recipe.load_or_prepare()?;
        }
        Ok(())
    }

    /// Copies a node's prepared disk to its new disk. Returns `false` if the node has no prepared disk.
    pub(super) fn restore_prepared_disk(&mut self, node_index: usize) -> Result<bool, ProgramError> {
        let node = &self.nodes[node_index];
        let Some(disk) = node.prepared_disk.as_ref().map(Arc::clone) else { return Ok(false) };
        self.engine.restore_disk(node.id, &disk.data)?;
        self.provide_python(node_index);
        Ok(true)
    }

    /// Returns the host files that the programs have read so far, including the setup commands of prepared disks.
    pub(super) fn files_read(&self) -> Vec<PathBuf> {
        let disks = self.nodes.iter().filter_map(|node| node.prepared_disk.as_deref());
        let files: BTreeSet<PathBuf> = disks.flat_map(CacheEntry::files_read).chain(self.engine.files_read()).collect();
        files.into_iter().collect()
    }
}

impl Recipe<'_> {
    /// Returns the disk from memory, from the cache or from running the setup command.
    fn load_or_prepare(&self) -> Result<Option<Arc<CacheEntry>>, ProgramError> {
        let Recipe { host_name, program, entries, date, peer_names, mounted_names } = self;
        let key = CacheKey::new(&("disk", host_name, program, entries, date, peer_names, mounted_names));
        let slot = {
            let mut slots = SLOTS.lock().unwrap_or_else(PoisonError::into_inner);
            if slots.len() >= MAX_LOADED_DISKS && !slots.contains_key(&key) {
                slots.clear();
            }
            Arc::clone(slots.entry(key.clone()).or_default())
        };
        let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
        let disk = match &*slot {
            Slot::Unsuitable => None,
            Slot::Loaded(disk) if disk.is_current() => Some(Arc::clone(disk)),
            Slot::Loaded(_) | Slot::Unknown => match CacheEntry::load(&key) {
                Some(disk) => Some(Arc::new(disk)),
                None => self.prepare_on_new_thread()?.inspect(|disk| disk.store(&key)).map(Arc::new),
            },
        };
        *slot = disk.clone().map_or(Slot::Unsuitable, Slot::Loaded);
        Ok(disk)
    }

    /// Calls [`Recipe::prepare`] on another thread, because a thread can drive only one engine.
    fn prepare_on_new_thread(&self) -> Result<Option<CacheEntry>, ProgramError> {
        thread::scope(|scope| {
            scope.spawn(|| self.prepare()).join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Runs the setup command. Returns `None` if the command has to run inside each run.
    fn prepare(&self) -> Result<Option<CacheEntry>, ProgramError> {
        let dir = RunDir::new()?;
        let date = self.date.saturating_sub(MAX_SETUP_TIME);
        let mut engine = portability::new_engine(0, dir.path(), Some(date))?;
        let node = engine.add_node(Machine { name: self.host_name.to_owned(), address: Ipv4Addr::new(10, 0, 0, 1) })?;
        let peer_name = format!("{}-peer", self.host_name);
        let peer = engine.add_node(Machine { name: peer_name, address: Ipv4Addr::new(10, 0, 0, 2) })?;
        for name in &self.peer_names {
            engine.add_host_alias(peer, name);
        }
        let is_created = |(path, entry): &(PathBuf, _)| engine.create_entry(node, self.program, path, entry).is_ok();
        if !self.entries.iter().all(is_created)
            || engine.start(node, self.program).is_err()
            || !Engine::with_batched_runs(|| succeeds_alone(&mut engine))
        {
            return Ok(None);
        }
        engine.kill(node)?;
        Ok(engine.save_disk(node, MAX_CACHE_BYTES)?.map(|archive| CacheEntry::new(archive, engine.files_read())))
    }
}

/// Runs the engine's program. Returns whether it exits with status 0, in time and without using the network.
fn succeeds_alone(engine: &mut Engine) -> bool {
    while let Ok(events) = engine.run() {
        let outcome = events.iter().find_map(|event| match event {
            Event::Exited { status, .. } => Some(*status == 0),
            Event::Dials { .. } | Event::Datagram { .. } => Some(false),
            _ => None,
        });
        match (outcome, engine.next_timer().filter(|time| *time < MAX_SETUP_TIME)) {
            (None, Some(time)) => engine.advance_to(time),
            _ => return outcome == Some(true),
        }
    }
    false
}

/// Lists the files below the mounted directory `source`, breadth first and in sorted order.
fn list_names(cluster: &ProgramCluster, source: &str) -> Vec<PathBuf> {
    // The output of every run may be somewhere in the project directory, so only its own entries are listed.
    let is_recursive = Path::new(source).file_name().is_some();
    let (mut names, mut next_index) = (vec![cluster.config_dir().join(source)], 0);
    while next_index < names.len() && names.len() < MAX_LISTED_NAMES && (is_recursive || next_index == 0) {
        let entries = fs::read_dir(&names[next_index]).into_iter().flatten().flatten();
        names.extend(entries.map(|entry| entry.path()).collect::<BTreeSet<_>>());
        next_index += 1;
    }
    names
}
