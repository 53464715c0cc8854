//! Creates the real programs of a run, and advances them in step with simulated time.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{CLIENTS, DEFAULT_SYNC_LATENCY, Plan};
use netsplit_core::recording::log_capture::with_host;
use netsplit_core::recording::{MonotonicReading, Recording};
use netsplit_nemesis::inject::Machine;
use netsplit_processes::{
    Carrier, Cluster, End, Engine, Error, Event, GapKind, InitialEntry, Program, RealTime, Refusal,
};
use netsplit_runtime::node::lifecycle::StartReason;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::assertions::AssertionCapture;
use super::client::ResponseTracker;
use super::commands::Commands;
use super::connection::{Connection, ConnectionEvent};
use super::faults::ProgramFaults;
use super::files::{self, CopiedFiles, RunDir};
use super::host::HostCommand;
use super::links::SimulatedLinks;
use super::log::LogFile;
use super::machine::MachineState;
use super::new_disks::with_start_reason;
use super::output_limits::{self, StdoutMeter};
use super::services::{Container, Services};
use super::slowdown::SlowdownMonitor;
use super::{ProgramError, platform_support, portability};
use crate::config_types::node_program::{NodeProgram, client_address, node_address};
use crate::config_types::{Mounts, ProgramConfig, ProgramPlan};
use crate::node_kinds::InstalledPrograms;
use crate::program_output::{MAX_BYTES_PER_SECOND, RateLimit};
use crate::secrets::Secrets;
use crate::simulate::cache::CacheEntry;
use crate::simulate::run::{Observations, Purpose};
use crate::stdio_protocol::StdioProtocol;

/// The idle time before the first TCP keepalive probe in runs with recovery checks. With the Linux default of two hours,
/// a program that relies on keepalive would notice a rebooted peer only after the checks have ended.
const KEEPALIVE_SECONDS: u16 = 60;

/// A shared handle to the real programs of a run.
#[derive(Clone)]
pub(crate) struct Programs(pub(super) Rc<RefCell<ProgramsState>>);

/// The state behind [`Programs`]. Fields are dropped in declaration order, so the programs exit before their directory
/// is removed.
pub(super) struct ProgramsState {
    pub(super) engine: Cluster,
    pub(super) nodes: Vec<ProgramNode>,
    /// The connections from simulated clients, keyed by the program's endpoint.
    pub(super) connections: BTreeMap<End, Connection>,
    /// Transports the traffic between programs.
    pub(super) transport: Carrier,
    pub(super) links: SimulatedLinks,
    pub(super) faults: ProgramFaults,
    /// The protocol that the programs use on their standard input and output, if any.
    pub(super) protocol: Option<Rc<dyn StdioProtocol>>,
    pub(super) commands: Commands,
    pub(super) assertions: AssertionCapture,
    pub(super) services: Services,
    /// The port that clients connect to.
    pub(super) port: u16,
    /// The operation types that client programs have responded to.
    pub(super) client_responses: ResponseTracker,
    /// The results of the `[monotonic]` requests.
    pub(super) readings: Vec<MonotonicReading>,
    copied_files: CopiedFiles,
    /// The `PATH` of each service's node and of the commands.
    pub(super) search_paths: BTreeMap<String, String>,
    /// See [`netsplit_core::recording::Recording::statuses`].
    pub(super) exit_statuses: BTreeMap<String, Vec<(Duration, i32)>>,
    /// The error that stops the run, if any.
    error: Option<ProgramError>,
    pub(super) pace_monitor: SlowdownMonitor,
    pub(super) recovery_watch: super::RecoveryWatch,
    /// Limits the output of all programs that netsplit has to buffer.
    pub(super) output_rate_limit: RateLimit,
    /// Masks the notices that are printed before the run ends.
    pub(super) secrets: Rc<Secrets>,
    _dir: RunDir,
}

/// A node and its program.
pub(super) struct ProgramNode {
    /// The name of the node's host. All client programs share one host name.
    pub(super) name: String,
    pub(super) address: Ipv4Addr,
    pub(super) id: netsplit_processes::NodeId,
    pub(super) program: Program,
    /// A program that must run to completion before the node's first start.
    pub(super) prepare_program: Option<Program>,
    /// The disk that `prepare_program` leaves behind, if the program does not have to run in this run.
    pub(super) prepared_disk: Option<Arc<CacheEntry>>,
    pub(super) is_preparing: bool,
    initial_files: BTreeMap<String, String>,
    /// The mounts, directories and files of the node's service.
    pub(super) initial_entries: Vec<(PathBuf, InitialEntry)>,
    /// Whether the node's directory is fresh, so that its initial files still have to be written.
    pub(super) needs_initial_files: bool,
    /// Why the next process starts.
    pub(super) start_reason: StartReason,
    /// The archive of the node's files that a `restore` fault has made.
    pub(super) backup: Option<Vec<u8>>,
    /// The number of times that the host has started a process.
    pub(super) start_count: u64,
    /// The channel to the host's current task.
    commands_tx: Option<UnboundedSender<HostCommand>>,
    /// The channel to the reader of the program's standard output.
    pub(super) stdout_tx: Option<UnboundedSender<Vec<u8>>>,
    /// The ports that the program has listened on since it started.
    pub(super) listening_ports: BTreeSet<u16>,
    pub(super) log: LogFile,
    pub(super) stdout_meter: StdoutMeter,
    pub(super) machine: MachineState,
}

/// Creates a `Program` for the executable at the host path `path`, with the directories of `mounts`.
pub(super) fn mounted_program(mounts: &Mounts, path: PathBuf) -> Program {
    let program = Program::new(mounts.path_in_node(path));
    mounts.shared_dirs.iter().fold(mounts.project_dir.iter().fold(program, Program::project), Program::share)
}

/// Creates the deterministic engine with the settings that the plan's application needs.
fn new_virtual_engine(plan: &Plan, dir: &Path, date: Option<Duration>) -> Result<Engine, Error> {
    let mut engine = portability::new_engine(plan.seed, dir, date)?;
    if plan.program_config().is_some_and(|cluster| cluster.application.accelerate_clock_polling) {
        engine.accelerate_clock_polling();
    }
    if plan.recovery_settings().is_some() {
        engine.set_keepalive_time(KEEPALIVE_SECONDS);
    }
    Ok(engine)
}

impl Programs {
    /// Creates the programs of `case` without starting them. Returns `None` if the case has no real programs.
    pub(crate) fn new(
        case: &Case,
        machines: &BTreeMap<String, Machine>,
        purpose: Purpose,
        secrets: Rc<Secrets>,
    ) -> Result<Option<Programs>, ProgramError> {
        let Some(installed_programs) = InstalledPrograms::for_case(case)? else { return Ok(None) };
        let InstalledPrograms {
            mut node_programs,
            client_commands,
            port,
            real_time_ports,
            initial_clock_time,
            protocol,
            mounts,
            mut command_search_path,
        } = installed_programs;
        let search_paths = portability::choose_search_paths(case, &mut node_programs, &mut command_search_path);
        if real_time_ports.is_some() {
            platform_support::require_real_time()
        } else {
            platform_support::require_engine()
        }?;
        let dir = RunDir::new()?;
        let mut engine = if let Some(ports) = real_time_ports {
            Cluster::Real(RealTime::new(dir.path(), ports)?.into())
        } else {
            Cluster::Virtual(new_virtual_engine(case, dir.path(), initial_clock_time)?.into())
        };
        let (mut nodes, main_phase_start) = (Vec::new(), case.main_phase().start);
        let config = case.program_config();
        for (index, name) in case.cluster().hosts().iter().enumerate() {
            let Some(program) = node_programs.remove(name) else { continue };
            let machine = MachineState::for_node(case, name, machines[name].clone());
            let address = config.and_then(|config| config.node_ip(&case.nodes, name)).unwrap_or(node_address(index));
            let node = match config.and_then(|config| Container::new(config, name, &program, &mounts)) {
                Some(container) => ProgramNode::for_service(&mut engine, (name, address), container, machine)?,
                None => ProgramNode::new(&mut engine, (name, name, address), program, &mounts, machine)?,
            };
            nodes.push(if protocol.is_some() { node.with_stdio() } else { node });
        }
        for (client_index, command) in client_commands.into_iter().enumerate() {
            let identity = (CLIENTS, &*format!("{CLIENTS}{}", client_index + 1), client_address(client_index));
            let program = NodeProgram { command, ..NodeProgram::default() };
            let machine = MachineState::new(Machine::default(), DEFAULT_SYNC_LATENCY, main_phase_start);
            nodes.push(ProgramNode::new(&mut engine, identity, program, &mounts, machine)?.with_stdio());
        }
        let (mut transport, mut links) = (Carrier::default(), SimulatedLinks::new(case));
        for node in &nodes {
            transport.add_host(node.address, node.id);
            links.add_host(node.address, &node.name);
            if node.name == CLIENTS {
                transport.allow_loopback_access(node.address);
            }
        }
        let mut state = ProgramsState {
            assertions: AssertionCapture::new(case, &mut engine),
            commands: Commands::new(case, &engine, &mounts, command_search_path),
            services: Services::new(case, purpose),
            engine,
            nodes,
            connections: BTreeMap::new(),
            transport,
            links,
            faults: ProgramFaults::new(case, &mounts, purpose),
            protocol,
            port,
            client_responses: ResponseTracker::default(),
            readings: Vec::new(),
            search_paths,
            exit_statuses: BTreeMap::new(),
            copied_files: config.map_or_default(CopiedFiles::new),
            error: None,
            pace_monitor: SlowdownMonitor::new(),
            recovery_watch: super::RecoveryWatch::new(case),
            output_rate_limit: RateLimit::new(MAX_BYTES_PER_SECOND),
            secrets,
            _dir: dir,
        };
        if let Some(config) = config.filter(|_| case.settings().has_services) {
            state.register_host_names(config);
            state.load_prepared_disks(config)?;
        }
        Ok(Some(Programs(Rc::new(RefCell::new(state)))))
    }

    /// Returns the index of the node called `name`.
    pub(crate) fn find_node_index(&self, name: &str) -> Option<usize> {
        self.0.borrow().nodes.iter().position(|node| node.name == name)
    }

    /// Appends `bytes` to the standard input of a node's program.
    pub(crate) fn write_input(&self, node_index: usize, bytes: &[u8]) {
        let ProgramsState { engine, nodes, .. } = &mut *self.0.borrow_mut();
        engine.write_input(nodes[node_index].id, bytes);
    }

    /// Runs the programs until `time`, after the hosts have been stepped. An error ends the run, and
    /// [`Programs::take_error`] returns its cause.
    pub(crate) fn advance_to(&self, time: Duration) -> Result<(), String> {
        let mut state = self.0.borrow_mut();
        if state.error.is_none()
            && let Err(error) = Engine::with_batched_runs(|| state.advance_to(time))
        {
            // Collect the programs' last output, because it may explain the error.
            state.nodes.iter_mut().for_each(|node| node.log.copy_new_lines(&node.name));
            state.collect_assertions();
            state.error = Some(output_limits::to_program_error(error));
        }
        state.error.as_ref().map_or(Ok(()), |error| Err(error.to_string()))
    }

    /// Adds to a recording the host files that the programs have read, their exits, timers, counters, gaps and `PATH`
    /// values, and the lines that they have printed, in chronological order.
    pub(crate) fn add_to_recording(&self, plan: &Plan, recording: &mut Recording) -> Result<(), ProgramError> {
        let state = &mut *self.0.borrow_mut();
        recording.files_read = state.files_read();
        recording.statuses = state.exit_statuses.clone();
        recording.timers = state.engine.timers_set();
        recording.readings = std::mem::take(&mut state.readings);

        let annotations = &mut recording.annotations;
        annotations.search_paths = std::mem::take(&mut state.search_paths);
        annotations.program_output =
            state.nodes.iter_mut().flat_map(|node| std::mem::take(&mut node.log.lines)).collect();
        annotations.program_output.sort_by_key(|line| line.time);
        annotations.gaps = state.engine.gaps(plan.main_phase().start)?;
        Ok(())
    }

    /// Removes and returns what a probe has observed.
    pub(crate) fn take_observations(&self, plan: &Plan) -> Observations {
        let mut state = self.0.borrow_mut();
        Observations { startup: state.services.measured_startup.take(), calls: state.faults.take_counted_calls(plan) }
    }

    /// Removes and returns the error that stopped the run, if any.
    pub(crate) fn take_error(&self) -> Option<ProgramError> {
        self.0.borrow_mut().error.take()
    }
}

impl ProgramNode {
    /// Creates a node from its host name, directory name and address.
    pub(super) fn new(
        engine: &mut Cluster,
        (name, dir_name, address): (&str, &str, Ipv4Addr),
        program: NodeProgram,
        mounts: &Mounts,
        machine: MachineState,
    ) -> Result<ProgramNode, ProgramError> {
        let id = engine.add_node(netsplit_processes::Machine { name: dir_name.to_owned(), address })?;
        let NodeProgram { command, prepare, mut environment, files } = program;
        if let Some(path) = command.first().and_then(|program| files::search_path_for(program, mounts)) {
            environment.entry("PATH".to_owned()).or_insert(path);
        }
        let program =
            build_program(&command, &environment, mounts)?.ok_or_else(|| ProgramError::Missing(name.to_owned()))?;
        Ok(ProgramNode {
            name: name.to_owned(),
            address,
            id,
            program,
            prepare_program: build_program(&prepare, &environment, mounts)?,
            prepared_disk: None,
            is_preparing: false,
            initial_files: files,
            initial_entries: Vec::new(),
            needs_initial_files: true,
            start_reason: StartReason::Ordinary,
            backup: None,
            start_count: 0,
            commands_tx: None,
            stdout_tx: None,
            listening_ports: BTreeSet::new(),
            log: LogFile::new(engine.output(id)),
            stdout_meter: StdoutMeter::new(),
            machine,
        })
    }

    /// Creates the node of a service from its host name and address.
    fn for_service(
        engine: &mut Cluster,
        (name, address): (&str, Ipv4Addr),
        Container { program, prepare_program, entries }: Container,
        machine: MachineState,
    ) -> Result<ProgramNode, ProgramError> {
        let placeholder = NodeProgram { command: vec!["/bin/sh".to_owned()], ..NodeProgram::default() };
        let node = ProgramNode::new(engine, (name, name, address), placeholder, &Mounts::default(), machine)?;
        Ok(ProgramNode { program, prepare_program, initial_entries: entries, ..node })
    }

    /// Connects the program's standard input and output to netsplit.
    fn with_stdio(self) -> ProgramNode {
        ProgramNode { program: self.program.piped_stdio(), ..self }
    }
}

/// Builds the program for `command` with the given environment variables. Returns `None` if the command is empty.
fn build_program(
    command: &[String],
    environment: &BTreeMap<String, String>,
    mounts: &Mounts,
) -> Result<Option<Program>, ProgramError> {
    let Some((path, arguments)) = command.split_first() else { return Ok(None) };
    let program = mounted_program(mounts, files::resolve_program(path)?).args(arguments);
    Ok(Some(environment.iter().fold(program, |program, (name, value)| program.env(name, value))))
}

impl ProgramsState {
    /// Starts a node's program. Returns the receiver of the commands for the node's host task.
    pub(super) fn start(&mut self, node_index: usize) -> UnboundedReceiver<HostCommand> {
        let (commands_tx, commands_rx) = unbounded_channel();
        if let Err(error) = self.try_start(node_index) {
            self.fail(error);
        }
        let node = &mut self.nodes[node_index];
        node.commands_tx = Some(commands_tx);
        node.start_count += 1;
        node.stdout_meter = StdoutMeter::new();
        commands_rx
    }

    fn try_start(&mut self, node_index: usize) -> Result<(), ProgramError> {
        let node = &mut self.nodes[node_index];
        node.listening_ports.clear();
        if std::mem::take(&mut node.is_preparing) {
            // The preparation program was interrupted and may have left partial files, so start over with a new disk.
            self.engine.replace_disk(node.id)?;
            node.needs_initial_files = true;
        }
        self.reset_container(node_index)?;
        if std::mem::take(&mut self.nodes[node_index].needs_initial_files) && !self.restore_prepared_disk(node_index)? {
            let node = &mut self.nodes[node_index];
            node.is_preparing = node.prepare_program.is_some();
            self.create_initial_files(node_index)?;
        }
        self.add_volume_copies(node_index);
        self.start_current_program(node_index)
    }

    /// Puts a node's files on its new disk.
    fn create_initial_files(&mut self, node_index: usize) -> Result<(), ProgramError> {
        let ProgramNode { name, id, initial_files, .. } = &self.nodes[node_index];
        let file_contents =
            initial_files.iter().map(|(name, text)| (name.clone(), self.engine.real_addresses(text))).collect();
        self.copied_files.copy_into(self.engine.node_dir(*id), name)?;
        files::write_initial_files(self.engine.node_dir(*id), name, &file_contents)?;
        self.create_service_files(node_index)
    }

    /// Starts the preparation program if the node is being prepared, and otherwise the main program.
    fn start_current_program(&mut self, node_index: usize) -> Result<(), ProgramError> {
        let ProgramNode { id, program, prepare_program, is_preparing, start_reason, .. } = &self.nodes[node_index];
        self.services.record_start(node_index, *is_preparing, self.engine.now());
        let program = prepare_program.as_ref().filter(|_| *is_preparing).unwrap_or(program);
        let result = self.engine.start(*id, &with_start_reason(program, *start_reason));
        result.map_err(|error| self.start_error(node_index, error))
    }

    /// Handles a program that exited on its own. If the preparation program succeeded, the node's main program starts.
    /// Otherwise the host's task ends, unless the program was a one-shot job.
    fn handle_exit(&mut self, node_index: usize, status: i32) {
        if status == 0 && std::mem::take(&mut self.nodes[node_index].is_preparing) {
            if let Err(error) = self.start_current_program(node_index) {
                self.fail(error);
            }
            return;
        }
        if self.handle_service_exit(node_index, status) {
            return;
        }
        let ProgramNode { name, log, .. } = &mut self.nodes[node_index];
        self.exit_statuses.entry(name.clone()).or_default().push((self.engine.now(), status));
        let reason = log.describe_exit(name, status) + self.restart_note(node_index);
        self.send_command(node_index, HostCommand::Exit(status, reason));
    }

    /// Stops the run with `error`. Only the first error is kept.
    pub(super) fn fail(&mut self, error: impl Into<ProgramError>) {
        self.error.get_or_insert(error.into());
    }

    fn advance_to(&mut self, time: Duration) -> Result<(), Error> {
        self.start_commands();
        for node in &mut self.nodes {
            node.machine.apply_to_engine(&mut self.engine, node.id, node.is_preparing)?;
        }
        self.links.step_end = time;
        self.transport.drop_powered_off_flows(&self.engine);
        loop {
            for event in self.engine.run()? {
                self.check_output_limits(&event)?;
                self.route_event(event);
            }
            self.collect_assertions();
            let next_event_time = self.engine.next_timer().into_iter().chain(self.transport.next()).min();
            let Some(next_event_time) = next_event_time.filter(|&next_event_time| next_event_time <= time) else {
                break;
            };
            self.engine.advance_to(next_event_time);
            // Every endpoint of the carrier is a program, so the carrier returns no events that need handling.
            self.transport.deliver_due(next_event_time, &mut self.engine, &mut self.links)?;
        }
        self.engine.advance_to(time);
        self.finish_commands()?;
        for node in &mut self.nodes {
            if self.engine.take_ran(node.id) {
                self.recovery_watch.count_wakeup();
                node.log.copy_new_lines(&node.name);
            }
            node.machine.report_impact(&mut self.engine, node.id);
        }
        self.check_for_slowdown(time);
        Ok(())
    }

    fn route_event(&mut self, event: Event) {
        let Some(event) = self.filter_event(event) else { return };
        match event {
            Event::Listens { node, port } => {
                self.nodes[node.0].listening_ports.insert(port);
                self.send_command(node.0, HostCommand::Listen(port));
            }
            Event::Sent { end, bytes } if self.connections.contains_key(&end) => {
                self.notify_connection(end, ConnectionEvent::Bytes(bytes));
            }
            Event::Finished { end } if self.connections.contains_key(&end) => {
                self.notify_connection(end, ConnectionEvent::Shutdown);
            }
            Event::Reset { end } if self.connections.contains_key(&end) => {
                self.notify_connection(end, ConnectionEvent::Reset);
            }
            Event::Dials { end, node, to, .. }
                if !self.nodes.iter().any(|peer| peer.address == *to.ip()) && !self.is_extra_address(*to.ip()) =>
            {
                let name = &self.nodes[node.0].name;
                with_host(name, || tracing::warn!("{to} is not in the cluster, so the connection fails"));
                self.engine.record_gap(node, GapKind::OutsideHost, to.to_string());
                self.engine.refuse(end, Refusal::Unreachable);
            }
            Event::Exited { node, status } => self.handle_exit(node.0, status),
            Event::Lacks { node, what } => {
                let name = &self.nodes[node.0].name;
                with_host(name, || {
                    tracing::warn!("the program requested {what}, which the simulation does not provide");
                });
            }
            Event::Printed { node, bytes } => match &self.nodes[node.0].stdout_tx {
                // Sending fails if the client has abandoned the program.
                Some(stdout_tx) => drop(stdout_tx.send(bytes)),
                None => self.send_command(node.0, HostCommand::Printed(bytes)),
            },
            event => drop(self.transport.route_event(self.engine.now(), event, &mut self.links)),
        }
    }

    /// Sends a command to a node's host task. The command is dropped if the host is down.
    fn send_command(&mut self, node_index: usize, command: HostCommand) {
        if let Some(commands_tx) = &self.nodes[node_index].commands_tx {
            // Sending fails only if the host is down.
            let _ = commands_tx.send(command);
        }
    }

    /// Registers a connection that a client opened. The returned receiver yields the program's events on that
    /// connection.
    pub(super) fn register_connection(
        &mut self,
        endpoint: End,
        node_index: usize,
        peer: Arc<str>,
    ) -> UnboundedReceiver<ConnectionEvent> {
        let (events_tx, events_rx) = unbounded_channel();
        self.connections.insert(endpoint, Connection { node_index, peer, events_tx });
        events_rx
    }

    /// Forwards a program's event to the task that handles the client's connection.
    fn notify_connection(&mut self, endpoint: End, event: ConnectionEvent) {
        if let Some(connection) = self.connections.get(&endpoint) {
            // Sending fails only if the host has just dropped the connection.
            let _ = connection.events_tx.send(event);
        }
    }
}
