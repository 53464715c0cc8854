//! A common interface to virtual-time and real-time clusters, for the code that relays their connections.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::{
    DiskFault, DiskUse, End, Engine, Error, Event, Gap, GapKind, InitialEntry, Machine, NodeId, Program, RealTime,
    Refusal, Timeouts,
};

/// A cluster of programs that runs either in virtual time or in real time.
#[derive(Debug)]
pub enum Cluster {
    /// Runs in virtual time. Runs are deterministic for a given seed.
    Virtual(Box<Engine>),
    /// Runs in real time. Runs are not reproducible, and disk, clock and power faults are not supported.
    Real(Box<RealTime>),
}

/// Defines methods that forward to either kind of cluster.
macro_rules! forward_to_both_clusters {
    ($($name:ident($this:ty $(, $argument:ident: $kind:ty)*) $(-> $result:ty)?;)*) => {
        $(
            #[doc = concat!("See [`Engine::", stringify!($name), "`].")]
            pub fn $name(self: $this $(, $argument: $kind)*) $(-> $result)? {
                match self {
                    Cluster::Virtual(engine) => engine.$name($($argument),*),
                    Cluster::Real(cluster) => cluster.$name($($argument),*),
                }
            }
        )*
    };
}

/// Defines methods that only work in virtual time. In real time, each method does nothing and returns the given
/// fallback value.
macro_rules! engine_only {
    ($($(#[$doc:meta])* $name:ident($this:ty $(, $argument:ident: $kind:ty)*) $(-> $result:ty)? = $nothing:expr;)*) => {
        $(
            #[doc = concat!("See [`Engine::", stringify!($name), "`]. Does nothing in real time.")]
            $(#[$doc])*
            pub fn $name(self: $this $(, $argument: $kind)*) $(-> $result)? {
                match self {
                    Cluster::Virtual(engine) => engine.$name($($argument),*),
                    Cluster::Real(_) => $nothing,
                }
            }
        )*
    };
}

impl Cluster {
    forward_to_both_clusters! {
        add_node(&mut Cluster, machine: Machine) -> Result<NodeId, Error>;
        start(&mut Cluster, node: NodeId, program: &Program) -> Result<(), Error>;
        run(&mut Cluster) -> Result<Vec<Event>, Error>;
        now(&Cluster) -> Duration;
        next_timer(&Cluster) -> Option<Duration>;
        advance_to(&mut Cluster, time: Duration);
        node_dir(&Cluster, node: NodeId) -> &Path;
        output(&Cluster, node: NodeId) -> PathBuf;
        refuse(&mut Cluster, end: End, why: Refusal);
        dial(&mut Cluster, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal>;
        deliver(&mut Cluster, end: End, bytes: &[u8]);
        finish(&mut Cluster, end: End);
        acknowledge_sent(&mut Cluster, end: End, bytes: usize);
        take_ran(&mut Cluster, node: NodeId) -> bool;
        unread_bytes(&Cluster, end: End) -> usize;
        write_input(&mut Cluster, node: NodeId, bytes: &[u8]);
        replace_disk(&mut Cluster, node: NodeId) -> Result<u64, Error>;
        pause(&mut Cluster, node: NodeId);
        resume(&mut Cluster, node: NodeId);
        connected(&mut Cluster, end: End) -> Result<(), Error>;
        reset(&mut Cluster, end: End) -> Result<(), Error>;
        kill(&mut Cluster, node: NodeId) -> Result<(), Error>;
    }

    engine_only! {
        enable_dns_server(&mut Cluster) = ();
        add_host_alias(&mut Cluster, node: NodeId, alias: &str) = ();
        create_entry(&mut Cluster, node: NodeId, program: &Program, path: &Path, entry: &InitialEntry)
            -> io::Result<()> = Ok(());
        find_program(&mut Cluster, node: NodeId, program: &Program) -> Option<PathBuf> = None;
        enable_flow_control(&mut Cluster, end: End) = ();
        lose_power(&mut Cluster, node: NodeId, torn_permille: u16) -> Result<u64, Error> = Ok(0);
        signal_main(&mut Cluster, node: NodeId, signal: i32) -> Result<bool, Error> = Ok(false);
        kill_child(&mut Cluster, node: NodeId, index: usize) -> Result<Option<String>, Error> = Ok(None);
        is_running(&Cluster, node: NodeId) -> bool = true;
        set_name_resolution(&mut Cluster, node: NodeId, is_enabled: bool) = ();
        take_failed_lookup(&mut Cluster, node: NodeId) -> bool = false;
        set_address(&mut Cluster, node: NodeId, address: std::net::Ipv4Addr) = ();
        save_disk(&Cluster, node: NodeId, max_bytes: u64) -> Result<Option<Vec<u8>>, Error> = Ok(None);
        restore_disk(&mut Cluster, node: NodeId, archive: &[u8]) -> Result<(), Error> = Ok(());
        sync_disk(&mut Cluster, node: NodeId) -> Result<(), Error> = Ok(());
        stall_file_operations(&mut Cluster, node: NodeId, is_enabled: bool) = ();
        reset_container(&mut Cluster, node: NodeId, tmpfs: &[PathBuf], mount_points: &[PathBuf])
            -> Result<(), Error> = Ok(());
        set_disk_fault(&mut Cluster, node: NodeId, fault: DiskFault) = ();
        take_disk_use(&mut Cluster, node: NodeId) -> DiskUse = DiskUse::default();
        flip_bit(&mut Cluster, node: NodeId, at_permille: u16, bit: u8) -> Result<bool, Error> = Ok(false);
        deliver_datagram(&mut Cluster, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool = true;
        datagram_refused(&mut Cluster, node: NodeId, from: SocketAddrV4, to: SocketAddrV4) = ();
        set_clock(&mut Cluster, node: NodeId, ahead_ms: i64) = ();
        interleave(&mut Cluster, node: NodeId, draw: Option<u64>) -> Result<(), Error> = Ok(());
        take_thread_delay_count(&mut Cluster, node: NodeId) -> u64 = 0;
        take_calls(&mut Cluster, node: NodeId) -> Vec<(&'static str, u64)> = Vec::new();
        is_open(&Cluster, end: End) -> bool = true;
        timers_set(&Cluster) -> BTreeMap<Duration, u64> = BTreeMap::new();
        files_read(&Cluster) -> Vec<PathBuf> = Vec::new();
        add_volume_copy(&mut Cluster, node: NodeId, volume: u32, path: &Path) = ();
        record_gap(&mut Cluster, node: NodeId, kind: GapKind, subject: String) = ();
        gaps(&Cluster, since: Duration) -> Result<Vec<Gap>, Error> = Ok(Vec::new());
        /// The timeouts are then unknown, so this returns the default.
        timeouts(&Self, end: End) -> Timeouts = Timeouts::default();
        /// Power loss is then not supported, so this returns `false`.
        is_off(&Self, node: NodeId) -> bool = false;
    }

    /// See [`Engine::expire`]. In real time, this resets the connection.
    pub fn expire(&mut self, end: End) -> Result<(), Error> {
        match self {
            Cluster::Virtual(engine) => engine.expire(end),
            Cluster::Real(cluster) => cluster.reset(end),
        }
    }

    /// Replaces the simulated node addresses in `text` with the real ones. In virtual time, `text` is returned
    /// unchanged.
    pub fn real_addresses(&self, text: &str) -> String {
        match self {
            Cluster::Virtual(_) => text.to_owned(),
            Cluster::Real(cluster) => cluster.real_addresses(text),
        }
    }
}
