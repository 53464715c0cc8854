//! Handles system calls that modify a program's descriptor table, and post-processes the results of calls that the
//! kernel executed.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::approval::SyscallApproval;
use crate::engine::descriptors::read_fdinfo;
use crate::engine::sys::{CHANNEL_FD, NODE_DIR_FD};
use crate::engine::{Action, Call, CallResult, Descriptor, DescriptorKind, Engine, ExitAction, Registers, Wait, arch};

impl Engine {
    pub(crate) fn handle_fd_table_call(&mut self, call: &Call) -> CallResult {
        let [fd, arg, ..] = call.args;
        match call.number {
            S::close => {
                self.forget_descriptor(call, fd as i32)?;
                Ok(Action::PassToKernel)
            }
            S::close_range => self.close_range(call),
            S::dup2 | S::dup3 => {
                // A call that fails leaves its target open.
                let is_event_file = self.process(call).event_files.contains_key(&call.int_arg(1));
                if call.int_arg(0) != call.int_arg(1) && !(is_event_file && self.descriptor(call, call.fd()).is_err()) {
                    self.forget_descriptor(call, arg as i32)?;
                }
                Ok(Action::PassToKernel)
            }
            S::fcntl => self.handle_fcntl(call),
            S::flock => {
                // A blocking lock request becomes a nonblocking request that is retried periodically.
                if arg as i32 & libc::LOCK_NB != 0 {
                    return Ok(Action::PassToKernel);
                }
                let nonblocking_operation = arg | libc::LOCK_NB as u64;
                Ok(Action::PassToKernelThen(call.with_args(|args| args[1] = nonblocking_operation), ExitAction::Lock))
            }
            _ => self.handle_ioctl(call),
        }
    }

    /// Drops the engine's state for a descriptor that is about to be closed. Fails with `EBADF` for the engine's
    /// reserved descriptors.
    fn forget_descriptor(&mut self, call: &Call, fd: i32) -> Result<(), Errno> {
        if (NODE_DIR_FD..=CHANNEL_FD).contains(&fd) {
            return Err(Errno::EBADF);
        }
        self.process(call).descriptors.remove(&fd);
        self.release_event_files(call.process, |owned_fd| owned_fd == fd);
        self.thread(call.thread).approval = Some(SyscallApproval::Closes(fd));
        Ok(())
    }

    /// Closes a range of descriptors, or marks them close-on-exec, except for the engine's own.
    fn close_range(&mut self, call: &Call) -> CallResult {
        let [first_fd, last_fd, flags] = [0, 1, 2].map(|index| call.args[index] as u32);
        if first_fd > last_fd || flags & !(libc::CLOSE_RANGE_UNSHARE | libc::CLOSE_RANGE_CLOEXEC) != 0 {
            return Err(Errno::EINVAL.into());
        }
        let (lower_range_end, upper_range_start) =
            (last_fd.min(NODE_DIR_FD as u32 - 1), first_fd.max(CHANNEL_FD as u32 + 1));
        if upper_range_start <= last_fd {
            let args = [upper_range_start, last_fd, flags].map(u64::from);
            if let error @ ..0 = self.inject_syscall(call, S::close_range, &args)? {
                return Ok(Action::Return(error));
            }
        }
        if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
            let is_closed = |fd: i32| (first_fd..=last_fd).contains(&(fd as u32));
            self.process(call).descriptors.retain(|&fd, _| !is_closed(fd));
            self.release_event_files(call.process, is_closed);
        }
        if first_fd > lower_range_end {
            return Ok(Action::Return(0));
        }
        Ok(call.pass_with_args(|args| args[1] = u64::from(lower_range_end)))
    }

    /// Handles a call that sets or clears `O_NONBLOCK`. The flag belongs to the open file, which other descriptors may
    /// share.
    fn set_nonblocking(&mut self, call: &Call, enable: bool) -> CallResult {
        let Descriptor { kind, inode, eventfd_id, nonblocking, .. } = self.descriptor(call, call.fd())?;
        if nonblocking == enable
            || matches!(kind, DescriptorKind::File | DescriptorKind::Random | DescriptorKind::StdoutPipe)
        {
            return Ok(Action::PassToKernel);
        }
        let mut related_fds = Vec::new();
        for (&id, process) in self.tasks.processes.iter().filter(|(_, process)| process.node == call.node) {
            let is_related = |descriptor: &Descriptor| {
                (descriptor.kind, descriptor.inode, descriptor.eventfd_id) == (kind, inode, eventfd_id)
            };
            related_fds.extend(
                process.descriptors.iter().filter(|(_, descriptor)| is_related(descriptor)).map(|(&fd, _)| (id, fd)),
            );
        }
        // A socket has one open file. Other inodes may have several, such as the two ends of a pipe, and then only the
        // kernel knows which descriptors the call affects.
        let needs_kernel_query = kind != DescriptorKind::Socket && related_fds.len() > 1;
        let result = needs_kernel_query.then(|| self.inject_syscall(call, call.number, &call.args)).transpose()?;
        for (id, related_fd) in related_fds {
            let process = self.tasks.process_mut(id);
            let tid = if id == call.process { call.tid } else { process.pid };
            let flags =
                needs_kernel_query.then(|| read_fdinfo(tid, related_fd).ok()).flatten().map(|fdinfo| fdinfo.flags);
            let enable = flags.map_or(enable, |flags| flags & libc::O_NONBLOCK != 0);
            if let Some(descriptor) =
                process.descriptors.get_mut(&related_fd).filter(|descriptor| descriptor.nonblocking != enable)
            {
                (descriptor.nonblocking, descriptor.allows_direct) = (enable, descriptor.allows_direct && enable);
            }
        }
        Ok(result.map_or(Action::PassToKernel, Action::Return))
    }

    fn handle_fcntl(&mut self, call: &Call) -> CallResult {
        match call.int_arg(1) {
            libc::F_SETFL => self.set_nonblocking(call, call.int_arg(2) & libc::O_NONBLOCK != 0),
            libc::F_SETLKW | libc::F_OFD_SETLKW => {
                let nonblocking_cmd = if call.int_arg(1) == libc::F_SETLKW { libc::F_SETLK } else { libc::F_OFD_SETLK };
                Ok(Action::PassToKernelThen(call.with_args(|args| args[1] = nonblocking_cmd as u64), ExitAction::Lock))
            }
            libc::F_SETOWN | F_SETOWN_EX | libc::F_GETOWN | F_GETOWN_EX => self.handle_fcntl_owner(call),
            _ => Ok(Action::PassToKernel),
        }
    }

    /// Handles the `fcntl` commands that get or set the recipient of I/O signals. If the owner is a process group, only
    /// the calling process receives the signals.
    fn handle_fcntl_owner(&mut self, call: &Call) -> CallResult {
        let (command, memory) = (call.int_arg(1), call.memory());
        if matches!(command, libc::F_GETOWN | F_GETOWN_EX) {
            return Ok(call.pass_then(translate_owner_pid));
        }
        let virtual_pid =
            if command == F_SETOWN_EX { memory.read_u32(call.args[2] + 4)? as i32 } else { call.int_arg(2) };
        let owner = if virtual_pid > 0 { self.tasks.find_process(call.node, virtual_pid)? } else { call.process };
        self.signals.io_owners.insert(owner);
        let pid = self.tasks[owner].pid.as_raw() as u64;
        Ok(call.pass_with_args(|args| (args[1], args[2]) = (libc::F_SETOWN as u64, pid)))
    }

    fn handle_ioctl(&mut self, call: &Call) -> CallResult {
        let request = call.args[1] as u32;
        if let Some(action) = self.handle_console_ioctl(call, u64::from(request))? {
            return Ok(action);
        }
        match u64::from(request) {
            libc::FIONBIO => self.set_nonblocking(call, call.memory().read_u32(call.args[2])? != 0),
            libc::FIOASYNC
            | libc::FIOCLEX
            | libc::FIONCLEX
            | libc::FIONREAD
            | libc::TCGETS
            | libc::TIOCGWINSZ
            | libc::TIOCGPGRP
            | libc::TCGETS2 => Ok(Action::PassToKernel),
            request => {
                if let Some(action) = self.handle_terminal_ioctl(call, request)? {
                    return Ok(action);
                }
                let inode = self.descriptor(call, call.fd())?.inode;
                if request == libc::TIOCOUTQ && self.sockets.by_inode.contains_key(&inode) {
                    let unsent_bytes =
                        self.sockets.connection(inode).map_or(0, |connection| connection.in_flight_bytes);
                    call.memory().write(call.args[2], &(unsent_bytes as u32).to_le_bytes())?;
                    return Ok(Action::Return(0));
                }
                self.handle_interface_ioctl(call)?.ok_or(Errno::ENOTTY.into())
            }
        }
    }

    /// Post-processes a system call that the kernel has executed, and returns the registers with which the thread
    /// resumes.
    pub(crate) fn finish_syscall(
        &mut self,
        call: &Call,
        exit_action: ExitAction,
        result: i64,
    ) -> CallResult<Registers> {
        let result = match exit_action {
            ExitAction::Clone { child_virtual_tid, .. } => child_virtual_tid.map_or(result, i64::from),
            ExitAction::SignalSent(process) => {
                if result == 0 {
                    self.after_signal_sent(process)?;
                }
                result
            }
            ExitAction::BlockingWrite { fd_copy } => return self.finish_write_step(call, &fd_copy, result),
            ExitAction::Accept { listener_inode, addrlen } => {
                self.finish_accept(call, listener_inode, addrlen, result)?
            }
            ExitAction::OpenGenerated { inode } => {
                if let Ok(fd @ 0..) = i32::try_from(result) {
                    let descriptor = Descriptor { allows_direct: true, ..Descriptor::new(DescriptorKind::File, inode) };
                    self.process(call).descriptors.insert(fd, descriptor);
                }
                result
            }
            ExitAction::Callback(callback) => callback(self, call, result)?,
            ExitAction::Lock if result == -(Errno::EAGAIN as i64) || result == -(Errno::EACCES as i64) => {
                let retry_at = self.next_lock_attempt(call);
                self.block_thread(call.thread, Wait::Retry, Some(retry_at));
                return Ok(arch::repeat_syscall(&call.entry_registers));
            }
            ExitAction::Restore | ExitAction::Lock => result,
        };
        Ok(arch::finish_syscall(&call.entry_registers, result))
    }
}

/// Translates the owner's host PID to the virtual PID that the program knows.
fn translate_owner_pid(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if call.int_arg(1) == libc::F_GETOWN {
        return Ok(i64::from(engine.virtual_pid_for_host_pid(call.node, result as i32)));
    }
    if result == 0 {
        let pid_address = call.args[2] + 4;
        let virtual_pid = engine.virtual_pid_for_host_pid(call.node, call.memory().read_u32(pid_address)? as i32);
        call.memory().write(pid_address, &virtual_pid.to_le_bytes())?;
    }
    Ok(result)
}

const F_SETOWN_EX: i32 = 15;
const F_GETOWN_EX: i32 = 16;
