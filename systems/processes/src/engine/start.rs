//! How a program starts: traced, with the cluster's clock in the place of the machine's.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::process::{Command, Stdio};

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::libc;
use nix::sys::personality::{self, Persona};
use nix::sys::ptrace::{self, Options};
use nix::unistd::Pid;
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule, TargetArch,
};

use crate::engine::Engine;
use crate::engine::direct::allowed;
use crate::engine::memory::Memory;
use crate::engine::processor::{self, CODE, PAGE, SYSCALL};
use crate::engine::routes::KERNEL;
use crate::engine::sys::{self, Exit, Image, PAGE_FD, Stop, Surroundings, UNTRACED_EXIT, Until};
use crate::engine::talk::Talk;
use crate::engine::tasks::{Process, ProcessId, Thread, ThreadId};
use crate::error::Error;
use crate::program::{NodeId, Program};

impl Engine {
    /// Whether programs have the same addresses in every run here. Docker's default rules forbid it: then runs differ where a program
    /// shows an address, or numbers that come of one.
    pub fn fixes_addresses() -> bool {
        let Ok(before) = personality::get() else { return false };
        let fixed = personality::set(before | Persona::ADDR_NO_RANDOMIZE).is_ok();
        // It was so before.
        let _ = personality::set(before);
        fixed
    }

    /// Starts a program on a node, in the node's folder. What it did before comes with the next [`Engine::run`].
    pub fn start(&mut self, node: NodeId, program: &Program) -> Result<(), Error> {
        let name = program.host_path().display().to_string();
        let failed = |error: io::Error| Error::NotStarted { program: name.clone(), error };
        let log = self.open_output(node).map_err(failed)?;
        let at = &mut self.nodes[node.0];
        at.files.mount_directories_of(program).map_err(failed)?;
        let launch = at.plan_first_launch(&program.path).map_err(|error| failed(error.into()))?;
        let landlock = at.files.landlock_ruleset();
        at.random = crate::engine::random::stream(self.seed, node.0, at.lives);
        at.lives += 1;
        let mut command = Command::new(&program.path);
        command.current_dir(&at.folder).stderr(log.try_clone().map_err(failed)?);
        at.talk = if program.talks {
            let (input, output, talk) = talk().map_err(failed)?;
            command.stdin(input).stdout(output);
            Some(talk)
        } else {
            command.stdin(Stdio::null()).stdout(log);
            None
        };
        let (page, line, file_size_bytes) =
            (at.clock.page(), self.descriptor_channel.sender(), self.bounds.written_bytes);
        let image = Image::new(program, launch).map_err(failed)?;
        let filter = filter(&image).map_err(failed)?;
        let folder = File::open(&self.nodes[node.0].folder).map_err(failed)?.into();
        sys::trace(&mut command, Surroundings { folder, page, line, filter, file_size_bytes, landlock, image });
        // It has closed its copies of our descriptors when it stops for the first time.
        let (pid, stop) = Engine::between_runs(|| {
            let pid = Pid::from_raw(command.spawn()?.id() as i32);
            Ok((pid, sys::wait(Some(pid))))
        })
        .map_err(|error: io::Error| match error.raw_os_error() {
            Some(libc::EPERM | libc::ENOSYS) => Error::TracingForbidden(error),
            _ => failed(error),
        })?;
        if let (_, Stop::Ended(Exit::Code(error))) = stop.map_err(Error::system("waiting for a program"))? {
            return Err(failed(io::Error::from_raw_os_error(error)));
        }
        drop(command);
        self.adopt(node, pid, program)
    }

    /// The program has been loaded and stands at its first instruction.
    fn adopt(&mut self, node: NodeId, pid: Pid, program: &Program) -> Result<(), Error> {
        let options = Options::PTRACE_O_EXITKILL
            | Options::PTRACE_O_TRACESECCOMP
            | Options::PTRACE_O_TRACESYSGOOD
            | Options::PTRACE_O_TRACECLONE
            | Options::PTRACE_O_TRACEFORK
            | Options::PTRACE_O_TRACEVFORK
            | Options::PTRACE_O_TRACEEXEC;
        ptrace::setoptions(pid, options).map_err(Error::system("tracing a program"))?;
        let entry = ptrace::getregs(pid).map_err(Error::system("reading registers"))?;
        let id = self.tasks.allocate_id();
        let process = ProcessId(id.0);
        let at = &mut self.nodes[node.0];
        at.last_number += 2;
        at.main = Some(process);
        let (number, file) =
            (at.last_number, program.path.file_name().unwrap_or_default().to_string_lossy().into_owned());
        self.watchdog.watch(pid, node, &file);
        self.tasks.processes.insert(process, Process::new(pid, number, node, self.time.now(), file));
        self.tasks.insert_thread(id, Thread::new(pid, number, process, node, entry));
        self.run_queue.insert(id);

        self.prepare(id)
    }

    /// Gives a program that was just loaded its clock, and random numbers of the run's seed.
    pub(crate) fn prepare(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, node, .. } = self.tasks.threads[&id];
        let memory = Memory(tid);
        let trouble = || Error::system("preparing a program");
        for (address, access, offset) in
            [(PAGE, libc::PROT_READ | libc::PROT_WRITE, 0), (CODE, libc::PROT_READ | libc::PROT_EXEC, 0x1000)]
        {
            let flags = libc::MAP_SHARED | libc::MAP_FIXED;
            let arguments = [address, 0x1000, access as u64, flags as u64, PAGE_FD as u64, offset];
            call_at_start(tid, libc::SYS_mmap as u64, arguments).map_err(trouble())?;
        }
        let stack = ptrace::getregs(tid).map_err(trouble())?.rsp;
        for (kind, value) in auxiliary(memory, stack).map_err(trouble())? {
            match kind {
                libc::AT_RANDOM => {
                    let bytes = crate::engine::random::bytes(&mut self.nodes[node.0].random, 16);
                    memory.write(value, &bytes).map_err(trouble())?;
                }
                libc::AT_SYSINFO_EHDR => self.vdso.redirect_clock_functions(tid, value).map_err(trouble())?,
                _ => {}
            }
        }
        Ok(())
    }
}

/// What the program's standard input and output are, and the engine's ends of them.
fn talk() -> io::Result<(OwnedFd, OwnedFd, Talk)> {
    let (input, ours) = io::pipe()?;
    let (output, theirs) = io::pipe()?;
    let (ours, output) = (File::from(OwnedFd::from(ours)), File::from(OwnedFd::from(output)));
    for file in [&ours, &output] {
        fcntl(file, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    }
    let output_inode = output.metadata()?.ino();
    let (unread, printed) = Default::default();
    Ok((
        input.into(),
        theirs.into(),
        Talk { input: Some(ours), unread, input_ends: false, output, output_inode, printed },
    ))
}

/// Traces every call but those that the kernel does alone, and the one that loads the program or tells that it failed: nobody answers a trace
/// before it. The kernel also knows a process's own limits, which Redis asks for with each sync, the flags of descriptors and what signals do,
/// but for those of children, and takes part of the memory for programs, unless they change a file there.
fn filter(image: &Image) -> io::Result<BpfProgram> {
    let argument = |number, length, operator, value| {
        SeccompCondition::new(number, length, operator, value)
            .and_then(|argument| SeccompRule::new(vec![argument]))
            .map_err(io::Error::other)
    };
    let is = |number, length, value| argument(number, length, SeccompCmpOp::Eq, value);
    let has = |number, flag: i32, value: i32| {
        argument(number, SeccompCmpArgLen::Dword, SeccompCmpOp::MaskedEq(flag as u64), value as u64)
    };
    let maps = vec![
        has(2, libc::PROT_WRITE, 0)?,
        has(3, libc::MAP_SHARED, 0)?,
        has(3, libc::MAP_ANONYMOUS, libc::MAP_ANONYMOUS)?,
        is(4, SeccompCmpArgLen::Dword, PAGE_FD as u64)?,
    ];
    let loads = (libc::SYS_execve, vec![is(0, SeccompCmpArgLen::Qword, image.path_address())?]);
    let fails = argument(0, SeccompCmpArgLen::Qword, SeccompCmpOp::Ge, UNTRACED_EXIT)?;
    let own_limits = (libc::SYS_prlimit64, vec![is(0, SeccompCmpArgLen::Dword, 0)?]);
    let about_flags =
        [libc::F_GETFD, libc::F_SETFD, libc::F_GETFL].map(|command| is(1, SeccompCmpArgLen::Dword, command as u64));
    let flags = (libc::SYS_fcntl, about_flags.into_iter().collect::<io::Result<_>>()?);
    let alone = KERNEL.into_iter().flatten().map(|call| (i64::from(call.id()), Vec::new()));
    let children = argument(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Ne, libc::SIGCHLD as u64)?;
    let actions = (libc::SYS_rt_sigaction, vec![children]);
    let exits = (libc::SYS_exit_group, vec![fails]);
    let rules = alone.chain([loads, exits, own_limits, flags, actions, (libc::SYS_mmap, maps)]).collect();
    let filter = SeccompFilter::new(rules, SeccompAction::Trace(0), SeccompAction::Allow, TargetArch::x86_64);
    let filter: BpfProgram = filter.and_then(TryInto::try_into).map_err(io::Error::other)?;
    Ok([allowed(), filter].concat())
}

/// A system call of a thread that stands at the first instruction of its program.
fn call_at_start(tid: Pid, number: u64, arguments: [u64; 6]) -> Result<u64, Errno> {
    let start = ptrace::getregs(tid)?;
    let before = Memory(tid).read::<2>(start.rip)?;
    poke(tid, start.rip, &SYSCALL)?;
    ptrace::setregs(tid, processor::calling(&start, number, arguments))?;
    sys::run(tid, Until::Step, 0)?;
    while let (_, Stop::Signal(libc::SIGSTOP)) = sys::wait(Some(tid))? {
        sys::run(tid, Until::Step, 0)?;
    }
    let result = ptrace::getregs(tid)?.rax;
    poke(tid, start.rip, &before)?;
    ptrace::setregs(tid, start)?;
    let error = -(result as i64);
    if (1..4096).contains(&error) { Err(Errno::from_raw(error as i32)) } else { Ok(result) }
}

/// Writes where the program itself may not.
pub(crate) fn poke(tid: Pid, address: u64, bytes: &[u8]) -> Result<(), Errno> {
    for (index, part) in bytes.chunks(8).enumerate() {
        let place = address + index as u64 * 8;
        let mut word = ptrace::read(tid, place as ptrace::AddressType)?.to_ne_bytes();
        word[..part.len()].copy_from_slice(part);
        ptrace::write(tid, place as ptrace::AddressType, i64::from_ne_bytes(word))?;
    }
    Ok(())
}

/// What the kernel tells a program that starts, above its arguments and its environment: kinds and values.
fn auxiliary(memory: Memory, stack: u64) -> Result<Vec<(u64, u64)>, Errno> {
    let mut place = stack + 8 * (memory.word(stack)? + 2);
    while memory.word(place)? != 0 {
        place += 8;
    }
    place += 8;
    let mut entries = Vec::new();
    loop {
        let (kind, value) = (memory.word(place)?, memory.word(place + 8)?);
        if kind == libc::AT_NULL {
            return Ok(entries);
        }
        entries.push((kind, value));
        place += 16;
    }
}
