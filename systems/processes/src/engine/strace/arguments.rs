//! Formats the arguments and the result of a system call as `strace` does. See `strace(1)`.

use std::fmt::Write;
use std::io;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use super::names::{self, constant, flags};
use super::signatures::Arg::{self, *};
use super::signatures::signature;
use super::structures;
use crate::engine::Memory;

/// The number of bytes that are printed of a buffer.
const MAX_BUFFER_BYTES: u64 = 256;

/// A system call that a thread has entered.
#[derive(Clone, Copy, Debug)]
pub(super) struct Invocation {
    pub(super) number: u64,
    pub(super) args: [u64; 6],
    pub(super) memory: Memory,
}

impl Invocation {
    pub(super) fn name(&self) -> String {
        self.syscall().map_or_else(|| format!("syscall_{:#x}", self.number), |syscall| syscall.name().to_owned())
    }

    /// Formats the name of the call, and the arguments up to the first output argument.
    pub(super) fn format_entry(&self) -> String {
        let (signature, input_count) = self.signature();
        let separator = if (1..signature.len()).contains(&input_count) { ", " } else { "" };
        format!("{}({}{separator}", self.name(), self.format_arguments(0..input_count, None))
    }

    /// Formats the remaining arguments and the result. `result` is `None` if the call never returns.
    pub(super) fn format_exit(&self, result: Option<i64>) -> String {
        let (signature, input_count) = self.signature();
        let count = result.and_then(|result| u64::try_from(result).ok());
        let result_text = result.map_or("?".to_owned(), |result| self.format_result(result));
        format!("{}) = {result_text}", self.format_arguments(input_count..signature.len(), count))
    }

    fn syscall(&self) -> Option<S> {
        S::new(self.number as usize)
    }

    /// Returns the types of the arguments, and the number of arguments before the first output argument.
    fn signature(&self) -> (&'static [Arg], usize) {
        let signature = signature(self.syscall(), &self.args);
        (signature, signature.iter().take_while(|arg| !arg.is_output()).count())
    }

    /// Formats a range of arguments. `count` is the result of the call if it has succeeded.
    fn format_arguments(&self, indexes: std::ops::Range<usize>, count: Option<u64>) -> String {
        let signature = self.signature().0;
        let format = |index: usize| {
            let (arg, value) = (signature[index], self.args[index]);
            let has_contents = value != 0 && (count.is_some() || !arg.is_output());
            self.format_scalar(arg, index)
                .or_else(|| has_contents.then(|| self.format_pointee(arg, index, count.unwrap_or_default()).ok())?)
                .unwrap_or_else(|| pointer(value))
        };
        indexes.map(format).collect::<Vec<_>>().join(", ")
    }

    /// Formats an argument that is not a pointer. Returns `None` for a pointer.
    fn format_scalar(&self, arg: Arg, index: usize) -> Option<String> {
        let value = self.args[index];
        Some(match arg {
            DirFd if value as i32 == libc::AT_FDCWD => "AT_FDCWD".to_owned(),
            Int | DirFd => (value as i32).to_string(),
            Long => (value as i64).to_string(),
            Size => value.to_string(),
            Hex if value == 0 => "0".to_owned(),
            Hex => format!("{value:#x}"),
            Mode => format!("0{:02o}", value as u32),
            Signal => signal_name(value as i32),
            Constant(names) => constant(names, value as u32),
            Flags(names) => flags(names, value as u32),
            Combined(mask, constants, flag_names) => match (value as u32 & mask, value as u32 & !mask) {
                (low_bits, 0) => constant(constants, low_bits),
                (0, high_bits) if names::find_name(constants, 0).is_none() => flags(flag_names, high_bits),
                (low_bits, high_bits) => format!("{}|{}", constant(constants, low_bits), flags(flag_names, high_bits)),
            },
            SocketOption => {
                let options = match self.args[index - 1] as i32 {
                    libc::SOL_SOCKET => names::SOCKET_OPTIONS,
                    libc::SOL_TCP => names::TCP_OPTIONS,
                    libc::SOL_IPV6 => names::IPV6_OPTIONS,
                    _ => &[],
                };
                constant(options, value as u32)
            }
            _ => return None,
        })
    }

    /// Formats the memory that an argument points to. Fails if the memory is unreadable or has no known layout.
    fn format_pointee(&self, arg: Arg, index: usize, count: u64) -> Result<String, Errno> {
        let (memory, address) = (self.memory, self.args[index]);
        let next = self.args.get(index + 1).copied().unwrap_or_default();
        // The program chooses the address. Refusing the top of the address space keeps every offset from overflowing.
        if address > i64::MAX as u64 {
            return Err(Errno::EFAULT);
        }
        match arg {
            Path | PathOut => memory.read_c_string(address).map(|path| quote(&path)),
            Buffer => buffer(memory, address, next),
            BufferOut => buffer(memory, address, count.min(next)),
            RandomOut => {
                let bytes = memory.read_bytes(address, count.min(32) as usize)?;
                let digits = bytes.iter().fold(String::new(), |digits, byte| digits + &format!("\\x{byte:02x}"));
                Ok(format!("\"{digits}\"{}", if count > 32 { "..." } else { "" }))
            }
            Iovecs => structures::iovecs(memory, address, next, u64::MAX),
            IovecsOut => structures::iovecs(memory, address, next, count),
            Message => structures::message(memory, address, u64::MAX),
            MessageOut => structures::message(memory, address, count),
            Address => structures::socket_address(memory, address, next as u32),
            AddressOut => structures::socket_address(memory, address, memory.read_u32(next)?),
            IntPointer | IntOut => Ok(format!("[{}]", memory.read_u32(address)? as i32)),
            FdPairOut => Ok(format!("[{}, {}]", memory.read_u32(address)?, memory.read_u32(address + 4)?)),
            Timespec | TimespecOut => structures::time(memory, address, "tv_nsec"),
            Timeval => structures::time(memory, address, "tv_usec"),
            SignalSet | SignalSetOut => memory.read_u64(address).map(structures::signal_set),
            SignalAction | SignalActionOut => structures::signal_action(memory, address),
            StatOut => structures::file_status(memory, "st", address + 24, address + 48),
            StatxOut => structures::file_status(memory, "stx", address + 28, address + 40),
            Limit | LimitOut => structures::resource_limit(memory, address),
            WaitStatusOut if count > 0 => memory.read_u32(address).map(structures::wait_status),
            Argv => structures::argv(memory, address),
            Envp => Ok(format!("{address:#x} /* {} vars */", structures::string_pointers(memory, address).len())),
            CloneArgs => Ok(format!("{{flags={}, ...}}", flags(names::CLONE_FLAGS, memory.read_u32(address)?))),
            PollFds => structures::poll_fds(memory, address, next, false),
            EpollEvent => structures::epoll_event(memory, address),
            EpollEventsOut => structures::list(count, |index| structures::epoll_event(memory, address + 12 * index)),
            _ => Err(Errno::EINVAL),
        }
    }

    fn format_result(&self, result: i64) -> String {
        match (result, self.syscall()) {
            (-512, _) => "? ERESTARTSYS (To be restarted if SA_RESTART is set)".to_owned(),
            (-513, _) => "? ERESTARTNOINTR (To be restarted)".to_owned(),
            (-514, _) => "? ERESTARTNOHAND (To be restarted if no handler)".to_owned(),
            (-516, _) => "? ERESTART_RESTARTBLOCK (Interrupted by signal)".to_owned(),
            (-4095..=-1, _) => {
                let errno = -result as i32;
                let message = io::Error::from_raw_os_error(errno).to_string();
                let description = message.split(" (os error").next().unwrap_or_default();
                format!("-1 {:?} ({description})", Errno::from_raw(errno))
            }
            (_, Some(S::mmap | S::mremap | S::brk | S::shmat)) => format!("{result:#x}"),
            (_, Some(S::umask)) => format!("0{result:02o}"),
            (0, Some(S::poll | S::ppoll | S::select | S::pselect6)) => "0 (Timeout)".to_owned(),
            (_, Some(S::poll | S::ppoll)) => {
                let ready_fds = structures::poll_fds(self.memory, self.args[0], self.args[1], true);
                format!("{result} ({})", ready_fds.unwrap_or_default())
            }
            _ => result.to_string(),
        }
    }
}

pub(super) fn pointer(address: u64) -> String {
    if address == 0 { "NULL".to_owned() } else { format!("{address:#x}") }
}

pub(super) fn signal_name(signal: i32) -> String {
    match nix::sys::signal::Signal::try_from(signal) {
        Ok(signal) => signal.as_str().to_owned(),
        Err(_) if signal == 32 => "SIGRTMIN".to_owned(),
        Err(_) if (33..=64).contains(&signal) => format!("SIGRT_{}", signal - 32),
        Err(_) => signal.to_string(),
    }
}

/// Formats the start of a buffer. An ellipsis shows that the buffer is longer.
pub(super) fn buffer(memory: Memory, address: u64, size_bytes: u64) -> Result<String, Errno> {
    let bytes = memory.read_bytes(address, size_bytes.min(MAX_BUFFER_BYTES) as usize)?;
    Ok(quote(&bytes) + if size_bytes > MAX_BUFFER_BYTES { "..." } else { "" })
}

/// Formats bytes as a C string literal that contains only printable ASCII characters.
pub(super) fn quote(bytes: &[u8]) -> String {
    let mut text = String::from('"');
    for (index, &byte) in bytes.iter().enumerate() {
        match byte {
            b'"' | b'\\' => text.extend(['\\', char::from(byte)]),
            b'\t'..=b'\r' => text.extend(['\\', char::from(b"tnvfr"[usize::from(byte - b'\t')])]),
            b' '..=b'~' => text.push(char::from(byte)),
            _ => {
                let width = if matches!(bytes.get(index + 1), Some(b'0'..=b'7')) { 3 } else { 1 };
                // Writing to a string cannot fail.
                let _ = write!(text, "\\{byte:0width$o}");
            }
        }
    }
    text + "\""
}
