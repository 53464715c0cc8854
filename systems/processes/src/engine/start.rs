//! Starts a program under `ptrace`, with the cluster's simulated clock in place of the host's clock.

use std::collections::VecDeque;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::MetadataExt;
use std::process::{Command, Stdio};

use nix::errno::Errno;
use nix::libc;
use nix::sys::personality::{self, Persona};
use nix::sys::ptrace::{self, Options};
use nix::unistd::Pid;
use seccompiler::SeccompCmpArgLen::{Dword, Qword};
use seccompiler::{BpfProgram, SeccompAction, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule, TargetArch};

use crate::engine::arch::{self, CLOCK_CODE_ADDRESS, CLOCK_PAGE_ADDRESS, SYSCALL_INSTRUCTION};
use crate::engine::direct_calls::stub_filter_prefix;
use crate::engine::dispatch::PASSTHROUGH_SYSCALLS;
use crate::engine::stdio::StdioPipes;
use crate::engine::sys::{
    self, CLOCK_PAGE_FD, ExecImage, Exit, ResumeMode, SpawnConfig, StopReason, UNTRACED_EXIT_FLAG,
};
use crate::engine::transfer::set_nonblocking;
use crate::engine::{Engine, Memory, Process, ProcessId, Thread, ThreadId, random};
use crate::{Error, NodeId, Program};

impl Engine {
    /// Returns whether address space layout randomization can be disabled on this host. Docker's default seccomp
    /// profile forbids it. In that case, runs differ wherever a program exposes an address or a value derived from one.
    pub fn can_disable_aslr() -> bool {
        let Ok(original_persona) = personality::get() else { return false };
        let can_disable = personality::set(original_persona | Persona::ADDR_NO_RANDOMIZE).is_ok();
        // Restoring the original personality is not expected to fail.
        let _ = personality::set(original_persona);
        can_disable
    }

    /// Starts the main program of a node. Events from before this call are returned by the next [`Engine::run`].
    pub fn start(&mut self, node: NodeId, program: &Program) -> Result<(), Error> {
        let start_error = start_error(program);
        let log = self.open_output(node).map_err(start_error)?;
        let node_state = &mut self.nodes[node.0];
        node_state.rng = random::node_rng(self.seed, node.0, node_state.start_count);
        node_state.start_count += 1;
        let stderr = log.try_clone().map_err(start_error)?;
        let (stdin, stdout, pipes) = if program.has_piped_stdio {
            let (stdin, stdout, pipes) = create_stdio_pipes().map_err(start_error)?;
            (stdin.into(), stdout.into(), Some(pipes))
        } else {
            (Stdio::null(), log.into(), None)
        };
        node_state.stdio_pipes = pipes;
        self.nodes[node.0].main = Some(self.spawn(node, program, [stdin, stdout, stderr.into()])?);
        Ok(())
    }

    /// Sets an environment variable for every program that starts from now on.
    pub fn set_variable(&mut self, name: &str, value: &str) {
        self.variables.push((name.to_owned(), value.to_owned()));
    }

    /// Creates a process on a node. The process first runs in the next [`Engine::run`].
    pub(crate) fn spawn(
        &mut self,
        node: NodeId,
        program: &Program,
        [stdin, stdout, stderr]: [Stdio; 3],
    ) -> Result<ProcessId, Error> {
        let start_error = start_error(program);
        self.create_captured_file(node).map_err(start_error)?;
        let node_state = &mut self.nodes[node.0];
        node_state.files.mount_directories_of(program).map_err(start_error)?;
        let start_dir = node_state.find_working_directory(program).map_err(start_error)?;
        let path = node_state.find_executable(program, &start_dir).map_err(start_error)?;
        let exec_plan = node_state.plan_initial_exec(&path, &start_dir).map_err(|errno| start_error(errno.into()))?;
        let program = Program { path, ..program.clone() };
        let program = &self.variables.iter().fold(program, |program, (name, value)| program.env(name, value));
        let landlock_ruleset = node_state.files.landlock_ruleset();
        let mut command = Command::new(&program.path);
        command.current_dir(start_dir).stdin(stdin).stdout(stdout).stderr(stderr);
        let image = ExecImage::new(program, exec_plan).map_err(start_error)?;
        let seccomp_filter = build_seccomp_filter(&image).map_err(start_error)?;
        sys::configure_tracing(
            &mut command,
            SpawnConfig {
                node_dir: File::open(&node_state.dir).map_err(start_error)?.into(),
                clock_page_fd: node_state.clock.page_fd(),
                channel_fd: self.descriptor_channel.sender.as_raw_fd(),
                seccomp_filter,
                max_file_size_bytes: self.limits.written_bytes,
                landlock_ruleset,
                image,
            },
        );
        // The child has closed its copies of the engine's descriptors by the time it first stops.
        let (pid, stop) = netsplit_runtime::platform::between_runs(|| {
            let pid = Pid::from_raw(command.spawn()?.id() as i32);
            Ok((pid, sys::wait(Some(pid))))
        })
        .map_err(|errno: io::Error| match errno.raw_os_error() {
            Some(libc::EPERM | libc::ENOSYS) => Error::TracingForbidden(errno),
            _ => start_error(errno),
        })?;
        if let (_, StopReason::Exited(Exit::Code(errno))) = stop.map_err(Error::system("waiting for a program"))? {
            return Err(start_error(io::Error::from_raw_os_error(errno)));
        }
        drop(command);
        self.register_started_process(node, pid, program)
    }

    /// Registers a new process with the engine. The program has been loaded and is stopped at its first instruction.
    fn register_started_process(&mut self, node: NodeId, pid: Pid, program: &Program) -> Result<ProcessId, Error> {
        let options = Options::PTRACE_O_EXITKILL
            | Options::PTRACE_O_TRACESECCOMP
            | Options::PTRACE_O_TRACESYSGOOD
            | Options::PTRACE_O_TRACECLONE
            | Options::PTRACE_O_TRACEFORK
            | Options::PTRACE_O_TRACEVFORK
            | Options::PTRACE_O_TRACEEXEC;
        ptrace::setoptions(pid, options).map_err(Error::system("tracing a program"))?;
        let entry_registers = ptrace::getregs(pid).map_err(Error::system("reading registers"))?;
        let id = self.tasks.allocate_id();
        let process = ProcessId(id.0);
        let node_state = &mut self.nodes[node.0];
        node_state.last_tid += 2;
        let (virtual_pid, file_name) =
            (node_state.last_tid, program.path.file_name().unwrap_or_default().to_string_lossy().into_owned());
        self.watchdog.watch(pid, node, &file_name);
        self.tasks.processes.insert(process, Process::new(pid, virtual_pid, node, self.time.now(), file_name));
        self.tasks.insert_thread(id, Thread::new(pid, virtual_pid, process, node, entry_registers));
        self.run_queue.insert(id);
        self.log_program_start(id, program);

        self.prepare_loaded_program(id).map(|()| process)
    }

    /// Maps the clock pages into a newly loaded program, redirects its vDSO clock functions, and replaces its
    /// `AT_RANDOM` bytes with seeded ones.
    pub(crate) fn prepare_loaded_program(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, node, .. } = self.tasks[id];
        let memory = Memory(tid);
        let prepare_error = || Error::system("preparing a program");
        for (address, prot, offset) in [
            (CLOCK_PAGE_ADDRESS, libc::PROT_READ | libc::PROT_WRITE, 0),
            (CLOCK_CODE_ADDRESS, libc::PROT_READ | libc::PROT_EXEC, 0x1000),
        ] {
            let flags = libc::MAP_SHARED | libc::MAP_FIXED;
            let arguments = [address, 0x1000, prot as u64, flags as u64, CLOCK_PAGE_FD as u64, offset];
            inject_syscall_at_entry(tid, libc::SYS_mmap as u64, arguments).map_err(prepare_error())?;
        }
        let stack_pointer = ptrace::getregs(tid).map_err(prepare_error())?.rsp;
        let auxv = read_auxv(memory, stack_pointer).map_err(prepare_error())?;
        for &(aux_type, value) in &auxv {
            match aux_type {
                libc::AT_RANDOM => {
                    let bytes = random::random_bytes(&mut self.nodes[node.0].rng, 16);
                    memory.write(value, &bytes).map_err(prepare_error())?;
                }
                libc::AT_SYSINFO_EHDR => self.vdso.redirect_clock_functions(tid, value).map_err(prepare_error())?,
                _ => {}
            }
        }
        Engine::rewrite_initial_stack(tid, &auxv).map_err(prepare_error())
    }
}

/// Returns a function for `map_err` that names the program that failed to start.
pub(crate) fn start_error(program: &Program) -> impl Fn(io::Error) -> Error + Copy {
    |error| Error::NotStarted { program: program.host_path().display().to_string(), error }
}

/// Creates the pipes for a program's standard input and output. Returns the program's stdin, the program's stdout and
/// the engine's ends.
fn create_stdio_pipes() -> io::Result<(OwnedFd, OwnedFd, StdioPipes)> {
    let (stdin_reader, stdin_writer) = io::pipe()?;
    let (stdout_reader, stdout_writer) = io::pipe()?;
    let input = File::from(OwnedFd::from(stdin_writer));
    let output = File::from(OwnedFd::from(stdout_reader));
    for file in [&input, &output] {
        set_nonblocking(file, true)?;
    }
    let pipes = StdioPipes {
        input: Some(input),
        pending_input: VecDeque::new(),
        close_input_when_drained: false,
        output_inode: output.metadata()?.ino(),
        output,
        pending_output: Vec::new(),
    };
    Ok((stdin_reader.into(), stdout_writer.into(), pipes))
}

/// Builds the seccomp filter. The filter traces every system call except the following:
///
/// - The calls that the kernel handles without the engine.
/// - The `execve` that loads the program and the `exit_group` that reports a failed load, because no tracer handles
///   seccomp stops yet.
/// - `fcntl` with `F_GETFD`, `F_SETFD` or `F_GETFL`.
/// - `rt_sigaction` for signals other than `SIGCHLD`.
/// - `mmap`, unless it creates a shared, writable mapping of a program's file.
fn build_seccomp_filter(image: &ExecImage) -> io::Result<BpfProgram> {
    let condition = |arg_index, arg_width, operator, value| {
        SeccompCondition::new(arg_index, arg_width, operator, value)
            .and_then(|condition| SeccompRule::new(vec![condition]))
            .map_err(io::Error::other)
    };
    let arg_equals = |arg_index, arg_width, value| condition(arg_index, arg_width, SeccompCmpOp::Eq, value);
    let arg_masked_equals = |arg_index, flag: i32, value: i32| {
        condition(arg_index, Dword, SeccompCmpOp::MaskedEq(flag as u64), value as u64)
    };
    let mmap_rules = vec![
        arg_masked_equals(2, libc::PROT_WRITE, 0)?,
        arg_masked_equals(3, libc::MAP_SHARED, 0)?,
        arg_masked_equals(3, libc::MAP_ANONYMOUS, libc::MAP_ANONYMOUS)?,
        arg_equals(4, Dword, CLOCK_PAGE_FD as u64)?,
    ];
    let initial_execve = (libc::SYS_execve, vec![arg_equals(0, Qword, image.path_address())?]);
    let load_failure_rule = condition(0, Qword, SeccompCmpOp::Ge, UNTRACED_EXIT_FLAG)?;
    let fcntl_rules = [libc::F_GETFD, libc::F_SETFD, libc::F_GETFL].map(|command| arg_equals(1, Dword, command as u64));
    let fcntl_flags = (libc::SYS_fcntl, fcntl_rules.into_iter().collect::<io::Result<_>>()?);
    let kernel_calls = PASSTHROUGH_SYSCALLS.into_iter().flatten().map(|call| (i64::from(call.id()), Vec::new()));
    let not_sigchld_rule = condition(0, Dword, SeccompCmpOp::Ne, libc::SIGCHLD as u64)?;
    let sigaction = (libc::SYS_rt_sigaction, vec![not_sigchld_rule]);
    let failure_exit = (libc::SYS_exit_group, vec![load_failure_rule]);
    let rules = kernel_calls
        .chain([initial_execve, failure_exit, fcntl_flags, sigaction, (libc::SYS_mmap, mmap_rules)])
        .collect();
    let filter = SeccompFilter::new(rules, SeccompAction::Trace(0), SeccompAction::Allow, TargetArch::x86_64);
    let filter: BpfProgram = filter.and_then(TryInto::try_into).map_err(io::Error::other)?;
    Ok([stub_filter_prefix(), filter].concat())
}

/// Injects a system call into a thread that is stopped at its program's first instruction. Restores the code and the
/// registers afterward.
fn inject_syscall_at_entry(tid: Pid, number: u64, arguments: [u64; 6]) -> Result<u64, Errno> {
    let saved_registers = ptrace::getregs(tid)?;
    let original_code = Memory(tid).read::<2>(saved_registers.rip)?;
    poke(tid, saved_registers.rip, &SYSCALL_INSTRUCTION)?;
    ptrace::setregs(tid, arch::inject_syscall(&saved_registers, number, arguments))?;
    sys::resume(tid, ResumeMode::Step, 0)?;
    while let (_, StopReason::Signal(libc::SIGSTOP)) = sys::wait(Some(tid))? {
        sys::resume(tid, ResumeMode::Step, 0)?;
    }
    let result = ptrace::getregs(tid)?.rax;
    poke(tid, saved_registers.rip, &original_code)?;
    ptrace::setregs(tid, saved_registers)?;
    let error = -(result as i64);
    if (1..4096).contains(&error) { Err(Errno::from_raw(error as i32)) } else { Ok(result) }
}

/// Writes to a program's memory with `ptrace`, which also works on read-only pages.
pub(crate) fn poke(tid: Pid, address: u64, bytes: &[u8]) -> Result<(), Errno> {
    for (index, chunk) in bytes.chunks(8).enumerate() {
        let word_address = address + index as u64 * 8;
        let mut word = ptrace::read(tid, word_address as ptrace::AddressType)?.to_ne_bytes();
        word[..chunk.len()].copy_from_slice(chunk);
        ptrace::write(tid, word_address as ptrace::AddressType, i64::from_ne_bytes(word))?;
    }
    Ok(())
}

/// Reads the auxiliary vector as `(type, value)` pairs. The kernel places it on the initial stack, above the arguments
/// and the environment.
fn read_auxv(memory: Memory, stack_pointer: u64) -> Result<Vec<(u64, u64)>, Errno> {
    let mut address = stack_pointer + 8 * (memory.read_u64(stack_pointer)? + 2);
    while memory.read_u64(address)? != 0 {
        address += 8;
    }
    address += 8;
    let mut entries = Vec::new();
    loop {
        let [aux_type, value] = memory.read_words(address)?;
        if aux_type == libc::AT_NULL {
            return Ok(entries);
        }
        entries.push((aux_type, value));
        address += 16;
    }
}
