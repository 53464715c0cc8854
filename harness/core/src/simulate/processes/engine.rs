//! The programs of a run: which they are, and how they go on with simulated time.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_nemesis::inject::Machine;
use netsplit_processes::{Bounds, Carrier, Cluster, End, Engine, Error, Event, Program, RealTime, Refusal};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::NoPrograms;
use super::client::Answers;
use super::connection::{Connection, Sent};
use super::files::{self, Copies, RunFolder};
use super::floods::{self, StdoutMeter};
use super::host::Order;
use super::links::SimulatedLinks;
use super::log::LogFile;
use super::machine::Settings;
use super::pace::Pace;
use super::support;
use crate::cluster::Mounts;
use crate::cluster::node_program::{NodeProgram, client_address, node_address};
use crate::deployment::{Installed, Size};
use crate::dialogue::Protocol;
use crate::plan::case::Case;
use crate::plan::{CLIENTS, RedisKind, SYNC_TAKES};
use crate::program_output::{MAX_BYTES_PER_SECOND, RateLimit};
use crate::recording::Reading;
use crate::recording::log::of_host;

/// The programs of a run; clones are the same.
#[derive(Clone)]
pub(crate) struct Programs(pub(super) Rc<RefCell<State>>);

/// The fields are dropped in this order: the programs end before their folder is removed.
pub(super) struct State {
    pub(super) engine: Cluster,
    pub(super) nodes: Vec<Node>,
    /// The connections of the simulation's own clients, by the program's end.
    pub(super) connections: BTreeMap<End, Connection>,
    /// What programs send to one another.
    pub(super) carrier: Carrier,
    pub(super) links: SimulatedLinks,
    /// How the programs speak by their standard input and output, if they do.
    pub(super) protocol: Option<Rc<dyn Protocol>>,
    /// The port that clients ask.
    pub(super) port: u16,
    /// What clients that are programs have answered.
    pub(super) answers: Answers,
    /// What nodes have answered to the requests of `[monotonic]`.
    pub(super) readings: Vec<Reading>,
    copies: Copies,
    /// See [`crate::recording::Recording::statuses`].
    pub(super) statuses: BTreeMap<String, Vec<(Duration, i32)>>,
    /// Why the run can't go on.
    error: Option<NoPrograms>,
    pub(super) pace: Pace,
    /// Limits the output of all programs that netsplit has to buffer.
    pub(super) buffered_bytes: RateLimit,
    _folder: RunFolder,
}

/// A node with its program.
pub(super) struct Node {
    /// That of its host; all programs that are clients share one.
    pub(super) name: String,
    pub(super) address: Ipv4Addr,
    pub(super) id: netsplit_processes::NodeId,
    pub(super) program: Program,
    /// What runs to its end before the first start.
    prepare: Option<Program>,
    pub(super) is_preparing: bool,
    files: BTreeMap<String, String>,
    /// Its folder is as it was made: the files are missing.
    pub(super) is_new: bool,
    /// How often its host has started a process.
    pub(super) starts: u64,
    /// To the present process of its host.
    orders: Option<UnboundedSender<Order>>,
    /// To whoever reads what its program prints.
    pub(super) printed: Option<UnboundedSender<Vec<u8>>>,
    /// Those that its program has listened on since it was started.
    pub(super) ports: BTreeSet<u16>,
    pub(super) log: LogFile,
    pub(super) stdout: StdoutMeter,
    pub(super) machine: Settings,
}

impl Programs {
    /// The programs of `case`, none of them started; `None` if its nodes are none.
    pub(crate) fn of(case: &Case, machines: &BTreeMap<String, Machine>) -> Result<Option<Programs>, NoPrograms> {
        let size = Size {
            workload: case.workload,
            nodes: &case.nodes,
            clients: case.scripts.len(),
            seed: case.seed,
            tick_ms: case.tick_ms,
            plan_format: case.format,
            redis: case.system.redis.filter(|_| case.redis == RedisKind::Server),
        };
        let Some(installed) = case.deployment().programs(&size)? else { return Ok(None) };
        let Installed { nodes: mut programs, clients, port, in_real_time, clocks_begin, protocol, mounts } = installed;
        if in_real_time.is_some() { support::require_real_time() } else { support::require_engine() }?;
        let folder = RunFolder::new()?;
        let mut engine = if let Some(ports) = in_real_time {
            Cluster::Real(RealTime::new(folder.path(), ports)?.into())
        } else {
            let mut engine = Engine::new(case.seed, folder.path(), Bounds::default())?;
            if let Some(since_epoch) = clocks_begin {
                engine.set_date(since_epoch);
            }
            Cluster::Virtual(engine.into())
        };
        let (mut nodes, start) = (Vec::new(), Duration::from_millis(case.start_ms));
        for (at, name) in case.cluster().hosts().iter().enumerate() {
            let Some(program) = programs.remove(name) else { continue };
            let machine = Settings::new(machines[name].clone(), case.sync_takes(name), start);
            let node = Node::new(&mut engine, (name, name, node_address(at)), program, &mounts, machine)?;
            nodes.push(if protocol.is_some() { node.talking() } else { node });
        }
        for (number, command) in clients.into_iter().enumerate() {
            let names = (CLIENTS, &*format!("{CLIENTS}{}", number + 1), client_address(number));
            let (program, machine) = (NodeProgram { command, ..NodeProgram::default() }, Machine::default());
            nodes.push(
                Node::new(&mut engine, names, program, &mounts, Settings::new(machine, SYNC_TAKES, start))?.talking(),
            );
        }
        let (mut carrier, mut links) = (Carrier::default(), SimulatedLinks::of(case));
        for node in &nodes {
            carrier.add_host(node.address, node.id);
            links.add_host(node.address, &node.name);
            if node.name == CLIENTS {
                carrier.favour(node.address);
            }
        }
        let (answers, error) = (Answers::default(), None);
        let state = State {
            engine,
            nodes,
            connections: BTreeMap::new(),
            carrier,
            links,
            protocol,
            port,
            answers,
            readings: Vec::new(),
            statuses: BTreeMap::new(),
            copies: case.plan.cluster.as_ref().map(Copies::of).unwrap_or_default(),
            error,
            pace: Pace::new(),
            buffered_bytes: RateLimit::new(MAX_BYTES_PER_SECOND),
            _folder: folder,
        };
        Ok(Some(Programs(Rc::new(RefCell::new(state)))))
    }

    /// The number of a node.
    pub(crate) fn find(&self, name: &str) -> Option<usize> {
        self.0.borrow().nodes.iter().position(|node| node.name == name)
    }

    /// Adds to the standard input of a node's program.
    pub(crate) fn write_input(&self, node: usize, bytes: &[u8]) {
        let State { engine, nodes, .. } = &mut *self.0.borrow_mut();
        engine.write_input(nodes[node].id, bytes);
    }

    /// Lets the programs run until `time`, after the hosts have. An `Err` ends the run: [`Programs::take_error`] has the reason.
    pub(crate) fn go_on(&self, time: Duration) -> Result<(), String> {
        let mut state = self.0.borrow_mut();
        if state.error.is_none()
            && let Err(error) = Engine::in_a_row(|| state.go_on(time))
        {
            // What the programs said last may tell why.
            state.nodes.iter_mut().for_each(|node| node.log.follow(&node.name));
            state.error = Some(floods::blame(error));
        }
        state.error.as_ref().map_or(Ok(()), |error| Err(error.to_string()))
    }

    /// The files of this machine that they have read so far.
    pub(crate) fn files_read(&self) -> Vec<PathBuf> {
        self.0.borrow().engine.files_read()
    }

    /// When and how they have ended by themselves.
    pub(crate) fn statuses(&self) -> BTreeMap<String, Vec<(Duration, i32)>> {
        self.0.borrow().statuses.clone()
    }

    /// How often they have set a timer to each round time.
    pub(crate) fn timers(&self) -> BTreeMap<Duration, u64> {
        self.0.borrow().engine.timers_set()
    }

    /// Why the run could not go on, if that was the reason for its end.
    pub(crate) fn take_error(&self) -> Option<NoPrograms> {
        self.0.borrow_mut().error.take()
    }
}

impl Node {
    /// A node by the name of its host, that of its folder, and its address.
    fn new(
        engine: &mut Cluster,
        (name, folder, address): (&str, &str, Ipv4Addr),
        program: NodeProgram,
        mounts: &Mounts,
        machine: Settings,
    ) -> Result<Node, NoPrograms> {
        let id = engine.add_node(netsplit_processes::Machine { name: folder.to_owned(), address })?;
        let NodeProgram { command, prepare, mut environment, files } = program;
        if let Some(path) = command.first().and_then(|program| files::path_beside(program, mounts)) {
            environment.entry("PATH".to_owned()).or_insert(path);
        }
        let program =
            ready_to_start(&command, &environment, mounts)?.ok_or_else(|| NoPrograms::Missing(name.to_owned()))?;
        Ok(Node {
            name: name.to_owned(),
            address,
            id,
            program,
            prepare: ready_to_start(&prepare, &environment, mounts)?,
            is_preparing: false,
            files,
            is_new: true,
            starts: 0,
            orders: None,
            printed: None,
            ports: BTreeSet::new(),
            log: LogFile::new(engine.output(id)),
            stdout: StdoutMeter::new(),
            machine,
        })
    }

    /// With a program that is spoken with by its standard input and output.
    fn talking(self) -> Node {
        Node { program: self.program.talks(), ..self }
    }
}

/// The program of a command, with its variables; `None` for an empty one.
fn ready_to_start(
    command: &[String],
    environment: &BTreeMap<String, String>,
    mounts: &Mounts,
) -> Result<Option<Program>, NoPrograms> {
    let Some((path, arguments)) = command.split_first() else { return Ok(None) };
    let program = mounts.program(files::installed(path)?).args(arguments);
    Ok(Some(environment.iter().fold(program, |program, (name, value)| program.env(name, value))))
}

impl State {
    /// Starts the program of a node, whose host does what the orders say.
    pub(super) fn start(&mut self, node: usize) -> UnboundedReceiver<Order> {
        let (orders, to_do) = unbounded_channel();
        if let Err(error) = self.try_start(node) {
            self.fail(error);
        }
        self.nodes[node].orders = Some(orders);
        self.nodes[node].starts += 1;
        self.nodes[node].stdout = StdoutMeter::new();
        to_do
    }

    fn try_start(&mut self, node: usize) -> Result<(), NoPrograms> {
        let Node { name, id, program, prepare, is_preparing, files, is_new, ports, .. } = &mut self.nodes[node];
        ports.clear();
        if std::mem::take(is_preparing) {
            // It did not come to its end, and left half of what it makes.
            self.engine.replace_disk(*id)?;
            *is_new = true;
        }
        if !std::mem::take(is_new) {
            return Ok(self.engine.start(*id, program)?);
        }
        let texts = files.iter().map(|(name, text)| (name.clone(), self.engine.real_addresses(text))).collect();
        self.copies.write(self.engine.folder(*id), name)?;
        files::write(self.engine.folder(*id), name, &texts)?;
        *is_preparing = prepare.is_some();
        Ok(self.engine.start(*id, prepare.as_ref().unwrap_or(program))?)
    }

    /// A program ended by itself. After the one that prepares a node comes that of the node; else its host ends.
    fn exited(&mut self, node: usize, status: i32) {
        let Node { name, id, program, is_preparing, log, .. } = &mut self.nodes[node];
        if status == 0 && std::mem::take(is_preparing) {
            if let Err(error) = self.engine.start(*id, program) {
                self.fail(error);
            }
            return;
        }
        self.statuses.entry(name.clone()).or_default().push((self.engine.now(), status));
        let reason = log.last_words(name, status);
        self.order(node, Order::End(status, reason));
    }

    /// The run can't go on. The first reason counts.
    pub(super) fn fail(&mut self, error: impl Into<NoPrograms>) {
        self.error.get_or_insert(error.into());
    }

    fn go_on(&mut self, time: Duration) -> Result<(), Error> {
        for node in &mut self.nodes {
            node.machine.settle(&mut self.engine, node.id, node.is_preparing)?;
        }
        self.links.step_ends = time;
        self.carrier.settle(&self.engine);
        loop {
            for event in self.engine.run()? {
                self.check_flood(&event)?;
                self.route(event);
            }
            let next = self.engine.next_timer().into_iter().chain(self.carrier.next()).min();
            let Some(next) = next.filter(|&next| next <= time) else { break };
            self.engine.advance_to(next);
            // All clients of the carrier are programs: it has nothing else to say.
            self.carrier.arrive(next, &mut self.engine, &mut self.links)?;
        }
        self.engine.advance_to(time);
        for node in &mut self.nodes {
            if self.engine.take_ran(node.id) {
                node.log.follow(&node.name);
            }
            node.machine.report(&mut self.engine, node.id);
        }
        self.watch_pace(time);
        Ok(())
    }

    fn route(&mut self, event: Event) {
        match event {
            Event::Listens { node, port } => {
                self.nodes[node.0].ports.insert(port);
                self.order(node.0, Order::Listen(port));
            }
            Event::Sent { end, bytes } if self.connections.contains_key(&end) => self.sends(end, Sent::Bytes(bytes)),
            Event::Finished { end } if self.connections.contains_key(&end) => self.sends(end, Sent::Finish),
            Event::Reset { end } if self.connections.contains_key(&end) => self.sends(end, Sent::Reset),
            Event::Dials { end, node, to, .. } if !self.nodes.iter().any(|known| known.address == *to.ip()) => {
                let name = &self.nodes[node.0].name;
                of_host(name, || tracing::warn!("{to} is not in the cluster, so the connection fails"));
                self.engine.refuse(end, Refusal::Unreachable);
            }
            Event::Exited { node, status } => self.exited(node.0, status),
            Event::Lacks { node, what } => {
                let name = &self.nodes[node.0].name;
                of_host(name, || tracing::warn!("the program requested {what}, which the simulation does not provide"));
            }
            Event::Printed { node, bytes } => match &self.nodes[node.0].printed {
                // It fails when its client has given it up.
                Some(printed) => drop(printed.send(bytes)),
                None => self.order(node.0, Order::Printed(bytes)),
            },
            event => drop(self.carrier.route(self.engine.now(), event, &mut self.links)),
        }
    }

    /// Tells the host of a node what to do for its program. One that is down has nothing to do.
    fn order(&mut self, node: usize, order: Order) {
        if let Some(orders) = &self.nodes[node].orders {
            // It fails when the host is down.
            let _ = orders.send(order);
        }
    }

    /// Notes a connection that a client opened. What the program sends on it comes out of the receiver.
    pub(super) fn connects(&mut self, end: End, node: usize, peer: Arc<str>) -> UnboundedReceiver<Sent> {
        let (sends, sent) = unbounded_channel();
        self.connections.insert(end, Connection { node, peer, sends });
        sent
    }

    /// A program did this on a connection that a client opened.
    fn sends(&mut self, end: End, sent: Sent) {
        if let Some(connection) = self.connections.get(&end) {
            // It fails when the host has just dropped the connection.
            let _ = connection.sends.send(sent);
        }
    }
}
