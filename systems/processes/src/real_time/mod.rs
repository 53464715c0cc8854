//! Runs a cluster in real time, for hosts that cannot trace programs. The programs are children of this process. As
//! under virtual time, the caller's network carries every connection between two programs. Runs are not deterministic.
//!
//! | Module | Purpose |
//! |---|---|
//! | `addresses` | Assigns the loopback addresses through which programs reach each other. |
//! | `owner` | Finds the program that opened a connection. |
//! | `streams` | Limits a program's input and log. |
//! | `connections` | Relays data over the connections. |
//! | `child`, `group` | Manage a running program and its process group. |
//!
//! Faults that need the engine are unavailable: clock skew, disk faults, and power loss that discards unsynced data.

mod addresses;
mod child;
mod connections;
mod group;
mod owner;
mod streams;

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, TcpListener};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::{End, Error, Event, Machine, NodeId, Platform, Program, Refusal};
use addresses::Addresses;
use child::Child;
use connections::Connections;
use group::Signal;

/// The interval at which the programs are polled for activity.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A cluster that runs on the host's clock. Its methods mirror the methods of [`Engine`](crate::Engine).
#[derive(Debug)]
pub struct RealTime {
    dir: PathBuf,
    addresses: Addresses,
    /// The ports on which nodes can reach each other.
    ports: BTreeSet<u16>,
    nodes: Vec<Node>,
    proxies: Vec<Proxy>,
    connections: Connections,
    /// Events for the next [`RealTime::run`] that did not originate from the programs.
    pending_events: Vec<Event>,
    /// The host time that corresponds to cluster time zero.
    start_time: Option<Instant>,
    now: Duration,
}

#[derive(Debug)]
struct Node {
    machine: Machine,
    dir: PathBuf,
    child: Option<Child>,
}

/// A listener that accepts connections on behalf of a node's program.
#[derive(Debug)]
struct Proxy {
    listener: TcpListener,
    /// The loopback address of the listener.
    listen_address: SocketAddrV4,
    /// The destination as a cluster address.
    cluster_address: SocketAddrV4,
}

impl RealTime {
    /// Creates an empty cluster that keeps its files under `dir`. Nodes can reach each other on the given ports.
    ///
    /// Returns [`Error::WrongSystem`] unless [`Platform::supports_real_time`] is true.
    pub fn new(dir: &Path, ports: BTreeSet<u16>) -> Result<RealTime, Error> {
        if !Platform::current().supports_real_time() {
            return Err(Error::WrongSystem);
        }
        let addresses = Addresses::claim().map_err(Error::system(
            "binding loopback addresses other than 127.0.0.1 (on macOS, add them with `ifconfig lo0 alias`)",
        ))?;
        Ok(RealTime {
            dir: dir.to_owned(),
            addresses,
            ports,
            nodes: Vec::new(),
            proxies: Vec::new(),
            connections: Connections::default(),
            pending_events: Vec::new(),
            start_time: None,
            now: Duration::ZERO,
        })
    }

    /// Adds an idle node. Its directory is named after the machine.
    pub fn add_node(&mut self, machine: Machine) -> Result<NodeId, Error> {
        let dir = self.dir.join(&machine.name);
        fs::create_dir_all(&dir).map_err(Error::system("creating a node's directory"))?;
        self.addresses.add(machine.address);
        let node = NodeId(self.nodes.len());
        for &port in &self.ports {
            let listen_address = SocketAddrV4::new(self.addresses.proxy_ip(node), port);
            let cluster_address = SocketAddrV4::new(machine.address, port);
            let listener = match TcpListener::bind(listen_address) {
                // If the program needs this privileged port, it reports the error itself.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => continue,
                bind_result => bind_result.map_err(Error::system("opening a node's proxy port"))?,
            };
            listener.set_nonblocking(true).map_err(Error::system("setting up a nonblocking socket"))?;
            self.proxies.push(Proxy { listener, listen_address, cluster_address });
        }
        self.nodes.push(Node { machine, dir, child: None });
        Ok(node)
    }

    /// Replaces the configured node addresses in `text` with the loopback addresses that the nodes actually use.
    pub fn real_addresses(&self, text: &str) -> String {
        self.addresses.substitute(text)
    }

    /// Starts a program.
    pub fn start(&mut self, node: NodeId, program: &Program) -> Result<(), Error> {
        let program = program.clone().map_strings(|text| self.addresses.substitute(text));
        let child = Child::start(&program, &self.nodes[node.0].dir, &self.output(node));
        let child = child.map_err(|error| Error::NotStarted { program: program.path.display().to_string(), error })?;
        self.nodes[node.0].child = Some(child);
        // The program's listening ports cannot be observed, so report all ports. A connection attempt reveals whether a
        // port is open.
        self.pending_events.extend(self.ports.iter().map(|&port| Event::Listens { node, port }));
        Ok(())
    }

    /// Polls the programs, and returns their events since the last call.
    pub fn run(&mut self) -> Result<Vec<Event>, Error> {
        let mut events = std::mem::take(&mut self.pending_events);
        let leader_pids: Vec<u32> = self.nodes.iter().map(|node| node.child.as_ref().map_or(0, Child::pid)).collect();
        for Proxy { listener, listen_address, cluster_address } in &self.proxies {
            while let Ok((stream, SocketAddr::V4(from))) = listener.accept() {
                let owner = owner::find_owner(from, *listen_address, &leader_pids);
                let owner = owner.and_then(|owner| leader_pids.iter().position(|leader| *leader == owner));
                // The process that connected has exited or does not belong to this cluster.
                let Some(node) = owner.map(NodeId) else { continue };
                let from = SocketAddrV4::new(self.nodes[node.0].machine.address, from.port());
                let end = self
                    .connections
                    .add(node, stream, from)
                    .map_err(Error::system("setting up a nonblocking socket"))?;
                events.push(Event::Dials { end, node, from, to: *cluster_address });
            }
        }
        self.connections.poll(&mut events);
        for (node_index, node) in self.nodes.iter_mut().enumerate() {
            let Some(child) = &mut node.child else { continue };
            let node_id = NodeId(node_index);
            events.extend(child.take_stdout().map(|bytes| Event::Printed { node: node_id, bytes }));
            let status = child.exit_status().map_err(Error::system("reading a program's exit status"))?;
            // Checked after the status, so that a program that was killed for its log does not look like a crash.
            if let Some(limit_message) = child.exceeded_limit() {
                return Err(Error::Excess {
                    node: node.machine.name.clone(),
                    program: "the program".into(),
                    excess: limit_message,
                });
            }
            if let Some(status) = status {
                node.child = None;
                events.push(Event::Exited { node: node_id, status });
            }
        }
        Ok(events)
    }

    /// Returns the time since the cluster started.
    pub fn now(&self) -> Duration {
        self.now
    }

    /// Returns the time at which [`RealTime::run`] should be called next.
    pub fn next_timer(&self) -> Option<Duration> {
        Some(self.now + POLL_INTERVAL)
    }

    /// Sleeps until the cluster's time reaches `time`.
    pub fn advance_to(&mut self, time: Duration) {
        let start_time = *self.start_time.get_or_insert_with(Instant::now);
        std::thread::sleep((start_time + time).saturating_duration_since(Instant::now()));
        self.now = self.now.max(time);
    }

    /// Returns the working directory in which a node's programs start.
    pub fn node_dir(&self, node: NodeId) -> &Path {
        &self.nodes[node.0].dir
    }

    /// Returns the file that receives a node's standard output and standard error. The file is next to the node's
    /// directory, so it cannot collide with the programs' own files.
    pub fn output(&self, node: NodeId) -> PathBuf {
        self.nodes[node.0].dir.with_extension("log")
    }

    /// Completes a program's outgoing connection.
    pub fn connected(&mut self, end: End) -> Result<(), Error> {
        self.connections.open(end);
        Ok(())
    }

    /// Fails a program's outgoing connection by resetting it.
    pub fn refuse(&mut self, end: End, _reason: Refusal) {
        self.connections.reset(end);
    }

    /// Opens a connection to a program on this port.
    pub fn dial(&mut self, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal> {
        // Connect from the peer's proxy address, so that the program sees the same address that it uses to reach that
        // peer.
        let peer_index = self.nodes.iter().position(|node| node.machine.address == *from.ip());
        let source_ip =
            peer_index.map_or(Ipv4Addr::LOCALHOST, |peer_index| self.addresses.proxy_ip(NodeId(peer_index)));
        let destination = SocketAddrV4::new(self.addresses.listen_ip(node), port);
        let stream = connections::connect(source_ip, destination).map_err(|_| Refusal::Refused)?;
        let end = self.connections.add(node, stream, from).map_err(|_| Refusal::Refused)?;
        self.connections.open(end);
        Ok(end)
    }

    /// Delivers bytes to a program.
    pub fn deliver(&mut self, end: End, bytes: &[u8]) {
        self.connections.deliver(end, bytes);
    }

    /// Signals to a program that its peer has finished sending.
    pub fn finish(&mut self, end: End) {
        self.connections.finish(end);
    }

    /// Resets a connection.
    pub fn reset(&mut self, end: End) -> Result<(), Error> {
        self.connections.reset(end);
        Ok(())
    }

    /// Acknowledges that the network has consumed this many bytes from a program, which lets the program send more.
    pub fn acknowledge_sent(&mut self, end: End, bytes: usize) {
        self.connections.acknowledge_sent(end, bytes);
    }

    /// Returns the number of delivered bytes that have not been written to the program's socket yet.
    pub fn unread_bytes(&self, end: End) -> usize {
        self.connections.unread_bytes(end)
    }

    /// Always returns `true`, because real-time mode cannot observe whether a program has run. See
    /// [`Engine::take_ran`](crate::Engine::take_ran).
    pub fn take_ran(&mut self, _node: NodeId) -> bool {
        true
    }

    /// Writes to the standard input of a program with [piped standard I/O](Program::piped_stdio).
    pub fn write_input(&mut self, node: NodeId, bytes: &[u8]) {
        if let Some(child) = &mut self.nodes[node.0].child {
            child.write_input(bytes);
        }
    }

    /// Kills a node's program and its whole process group.
    pub fn kill(&mut self, node: NodeId) -> Result<(), Error> {
        self.nodes[node.0].child = None;
        self.connections.remove_node(node);
        Ok(())
    }

    /// Deletes all files of a node, and returns their total size in bytes.
    pub fn replace_disk(&mut self, node: NodeId) -> Result<u64, Error> {
        let dir = &self.nodes[node.0].dir;
        let total_bytes = dir_size(dir);
        let result = fs::remove_dir_all(dir).and_then(|()| fs::create_dir_all(dir));
        result.map_err(Error::system("emptying a node's directory"))?;
        Ok(total_bytes)
    }

    /// Pauses a node's program.
    pub fn pause(&mut self, node: NodeId) {
        self.signal(node, Signal::Stop);
    }

    /// Resumes a paused program.
    pub fn resume(&mut self, node: NodeId) {
        self.signal(node, Signal::Continue);
    }

    fn signal(&self, node: NodeId, signal: Signal) {
        if let Some(child) = &self.nodes[node.0].child {
            child.signal(signal);
        }
    }
}

/// Returns the total size in bytes of the files under a directory. Unreadable entries count as zero.
fn dir_size(dir: &Path) -> u64 {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries
        .map(|entry| {
            entry
                .metadata()
                .map_or(0, |metadata| if metadata.is_dir() { dir_size(&entry.path()) } else { metadata.len() })
        })
        .sum()
}

// These tests bind loopback addresses other than 127.0.0.1, which only Linux provides by default.
#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn captured_output_does_not_collide_with_program_files() {
        let dir = tempfile::tempdir().expect("the temporary directory is created");
        let mut cluster = RealTime::new(dir.path(), BTreeSet::new()).expect("real-time mode starts without ports");
        let machine = Machine { name: "n1".into(), address: Ipv4Addr::new(10, 0, 0, 1) };
        let node = cluster.add_node(machine).expect("the first node is added");
        let program = Program::new("/bin/sh").args(["-c", "echo its own > log; echo printed; sleep 1000"]);
        cluster.start(node, &program).expect("the shell starts");
        let read_output = || fs::read_to_string(cluster.output(node)).unwrap_or_default();
        while read_output().is_empty() {
            std::thread::sleep(POLL_INTERVAL);
        }
        assert_eq!(read_output(), "printed\n");
        assert_eq!(fs::read_to_string(cluster.node_dir(node).join("log")).ok().as_deref(), Some("its own\n"));
    }
}
