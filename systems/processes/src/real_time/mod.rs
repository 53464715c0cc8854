//! A cluster in real time, for machines where programs can't be traced. Its programs are children of this process, and every connection
//! between two of them is carried by whoever hosts the network, as under virtual time. Nothing of a run can be repeated.
//!
//! | part | what it is |
//! |---|---|
//! | `addresses` | the loopback addresses by which the programs know one another |
//! | `owner` | which program opened a connection |
//! | `streams` | limits on a program's input and log |
//! | `wires` | the connections |
//! | `child`, `group` | a running program and its process group |
//!
//! What needs the engine is missing: clocks that are turned, disks with troubles, and a power loss that takes what was not synced.

mod addresses;
mod child;
mod group;
mod owner;
mod streams;
mod wires;

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, TcpListener};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::{End, Error, Event, Machine, NodeId, Platform, Program, Refusal};
use addresses::Addresses;
pub use addresses::listen_address;
use child::Child;
use group::Signal;
use wires::Connections;

/// How often it looks what the programs did.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A cluster whose time is that of this machine. Its methods are those of [`Engine`](crate::Engine).
#[derive(Debug)]
pub struct RealTime {
    dir: PathBuf,
    addresses: Addresses,
    /// Those on which nodes may reach one another.
    ports: BTreeSet<u16>,
    nodes: Vec<Node>,
    proxies: Vec<Proxy>,
    wires: Connections,
    /// What happened since the last [`RealTime::run`], but for what the programs did by themselves.
    pending_events: Vec<Event>,
    /// When the time was 0.
    start_time: Option<Instant>,
    now: Duration,
}

#[derive(Debug)]
struct Node {
    machine: Machine,
    dir: PathBuf,
    child: Option<Child>,
}

/// Where others find a node's program.
#[derive(Debug)]
struct Proxy {
    listener: TcpListener,
    /// Here.
    listen_address: SocketAddrV4,
    /// As the cluster knows it.
    cluster_address: SocketAddrV4,
}

impl RealTime {
    /// A cluster without nodes whose files are below `dir`, and whose nodes reach one another on these ports.
    ///
    /// Returns [`Error::WrongSystem`] unless [`Platform::supports_real_time`] is true.
    pub fn new(dir: &Path, ports: BTreeSet<u16>) -> Result<RealTime, Error> {
        if !Platform::current().supports_real_time() {
            return Err(Error::WrongSystem);
        }
        let addresses = Addresses::claim().map_err(Error::system(
            "binding loopback addresses other than 127.0.0.1 (on macOS, add them with `ifconfig lo0 alias`)",
        ))?;
        let (nodes, proxies, wires, events) = Default::default();
        let dir = dir.to_owned();
        Ok(RealTime {
            dir,
            addresses,
            ports,
            nodes,
            proxies,
            wires,
            pending_events: events,
            start_time: None,
            now: Duration::ZERO,
        })
    }

    /// Adds a machine, on which nothing runs yet. Its files are in the folder of its name.
    pub fn add_node(&mut self, machine: Machine) -> Result<NodeId, Error> {
        let dir = self.dir.join(&machine.name);
        fs::create_dir_all(&dir).map_err(Error::system("creating a node's directory"))?;
        self.addresses.add(machine.address);
        let node = NodeId(self.nodes.len());
        for &port in &self.ports {
            let (listen_address, cluster_address) = (self.addresses.proxy_ip(node), machine.address);
            let (listen_address, cluster_address) =
                (SocketAddrV4::new(listen_address, port), SocketAddrV4::new(cluster_address, port));
            let listener = match TcpListener::bind(listen_address) {
                // The program that wants to listen there will say it.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => continue,
                bind_result => bind_result.map_err(Error::system("opening a node's proxy port"))?,
            };
            listener.set_nonblocking(true).map_err(Error::system("setting up a nonblocking socket"))?;
            self.proxies.push(Proxy { listener, listen_address, cluster_address });
        }
        self.nodes.push(Node { machine, dir, child: None });
        Ok(node)
    }

    /// A text for programs, with the addresses that the nodes really have here.
    pub fn real_addresses(&self, text: &str) -> String {
        self.addresses.substitute(text)
    }

    /// Starts a program.
    pub fn start(&mut self, node: NodeId, program: &Program) -> Result<(), Error> {
        let program = program.clone().map_strings(|text| self.addresses.substitute(text));
        let child = Child::start(&program, &self.nodes[node.0].dir, &self.output(node));
        let child = child.map_err(|error| Error::NotStarted { program: program.path.display().to_string(), error })?;
        self.nodes[node.0].child = Some(child);
        // Nobody sees where it listens: who connects finds out.
        self.pending_events.extend(self.ports.iter().map(|&port| Event::Listens { node, port }));
        Ok(())
    }

    /// What the programs did since the last time.
    pub fn run(&mut self) -> Result<Vec<Event>, Error> {
        let mut events = std::mem::take(&mut self.pending_events);
        let leaders: Vec<u32> = self.nodes.iter().map(|node| node.child.as_ref().map_or(0, Child::pid)).collect();
        for Proxy { listener, listen_address: index, cluster_address: to } in &self.proxies {
            while let Ok((stream, SocketAddr::V4(from))) = listener.accept() {
                let owner = owner::find_owner(from, *index, &leaders);
                let owner = owner.and_then(|owner| leaders.iter().position(|leader| *leader == owner));
                // Whoever it was has gone, or is not of this cluster.
                let Some(node) = owner.map(NodeId) else { continue };
                let from = SocketAddrV4::new(self.nodes[node.0].machine.address, from.port());
                let end =
                    self.wires.add(node, stream, from).map_err(Error::system("setting up a nonblocking socket"))?;
                events.push(Event::Dials { end, node, from, to: *to });
            }
        }
        self.wires.poll(&mut events);
        for (index, node) in self.nodes.iter_mut().enumerate() {
            let Some(child) = &mut node.child else { continue };
            let id = NodeId(index);
            events.extend(child.take_stdout().map(|bytes| Event::Printed { node: id, bytes }));
            let status = child.status().map_err(Error::system("reading a program's exit status"))?;
            // Checked after the status, so that a program that was killed for its log does not look like a crash.
            if let Some(excess) = child.exceeded_limit() {
                return Err(Error::Excess { node: node.machine.name.clone(), program: "the program".into(), excess });
            }
            if let Some(status) = status {
                node.child = None;
                events.push(Event::Exited { node: id, status });
            }
        }
        Ok(events)
    }

    /// The time since the cluster began.
    pub fn now(&self) -> Duration {
        self.now
    }

    /// When it is to be asked again what the programs did.
    pub fn next_timer(&self) -> Option<Duration> {
        Some(self.now + POLL_INTERVAL)
    }

    /// Waits until that time.
    pub fn advance_to(&mut self, time: Duration) {
        let start_time = *self.start_time.get_or_insert_with(Instant::now);
        std::thread::sleep((start_time + time).saturating_duration_since(Instant::now()));
        self.now = self.now.max(time);
    }

    /// The folder in which a node's programs start.
    pub fn node_dir(&self, node: NodeId) -> &Path {
        &self.nodes[node.0].dir
    }

    /// The file to which a node's programs write their output and their errors. It stands beside their folder, where they have their own.
    pub fn output(&self, node: NodeId) -> PathBuf {
        self.nodes[node.0].dir.with_extension("log")
    }

    /// The connection that a program opened stands.
    pub fn connected(&mut self, end: End) -> Result<(), Error> {
        self.wires.open(end);
        Ok(())
    }

    /// It does not come about.
    pub fn refuse(&mut self, end: End, _reason: Refusal) {
        self.wires.reset(end);
    }

    /// Opens a connection to a program on this port.
    pub fn dial(&mut self, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal> {
        // A program sees a peer come from where it would look for it.
        let peer = self.nodes.iter().position(|node| node.machine.address == *from.ip());
        let source = peer.map_or(Ipv4Addr::LOCALHOST, |peer| self.addresses.proxy_ip(NodeId(peer)));
        let to = SocketAddrV4::new(self.addresses.listen_ip(node), port);
        let stream = wires::connect(source, to).map_err(|_| Refusal::Refused)?;
        let end = self.wires.add(node, stream, from).map_err(|_| Refusal::Refused)?;
        self.wires.open(end);
        Ok(end)
    }

    /// Bytes for a program.
    pub fn deliver(&mut self, end: End, bytes: &[u8]) {
        self.wires.deliver(end, bytes);
    }

    /// No more bytes will come.
    pub fn finish(&mut self, end: End) {
        self.wires.finish(end);
    }

    /// The connection is gone.
    pub fn reset(&mut self, end: End) -> Result<(), Error> {
        self.wires.reset(end);
        Ok(())
    }

    /// The network has taken so many of the bytes that a program sent: it may send more.
    pub fn acknowledge_sent(&mut self, end: End, bytes: usize) {
        self.wires.acknowledge_sent(end, bytes);
    }

    /// How much a program has yet to read.
    pub fn unread_bytes(&self, end: End) -> usize {
        self.wires.unread_bytes(end)
    }

    /// See [`Engine::take_ran`](crate::Engine::take_ran): nobody watches what a program does here, so it may always have done something.
    pub fn take_ran(&mut self, _node: NodeId) -> bool {
        true
    }

    /// Adds to the standard input of a program that [talks](Program::talks).
    pub fn write_input(&mut self, node: NodeId, bytes: &[u8]) {
        if let Some(child) = &mut self.nodes[node.0].child {
            child.write_input(bytes);
        }
    }

    /// Kills the program of a node, with all that it started.
    pub fn kill(&mut self, node: NodeId) -> Result<(), Error> {
        self.nodes[node.0].child = None;
        self.wires.remove_node(node);
        Ok(())
    }

    /// Removes all files of a node. Says how many bytes they had.
    pub fn replace_disk(&mut self, node: NodeId) -> Result<u64, Error> {
        let dir = &self.nodes[node.0].dir;
        let bytes = dir_size(dir);
        let result = fs::remove_dir_all(dir).and_then(|()| fs::create_dir_all(dir));
        result.map_err(Error::system("emptying a node's directory"))?;
        Ok(bytes)
    }

    /// Lets the program of a node stand still.
    pub fn pause(&mut self, node: NodeId) {
        self.signal(node, Signal::Stop);
    }

    /// Lets it go on.
    pub fn resume(&mut self, node: NodeId) {
        self.signal(node, Signal::Continue);
    }

    fn signal(&self, node: NodeId, signal: Signal) {
        if let Some(child) = &self.nodes[node.0].child {
            child.signal(signal);
        }
    }
}

/// How many bytes the files below a folder have; what can't be looked at has none.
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
