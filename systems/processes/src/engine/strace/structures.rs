//! Formats the structures that system calls take, as `strace` does. The layouts are those of x86-64 Linux.

use std::net::{Ipv4Addr, Ipv6Addr};

use nix::errno::Errno;
use nix::libc;

use super::arguments::{buffer, pointer, quote, signal_name};
use super::names::{self, constant, find_name, flags};
use crate::engine::Memory;

/// The number of elements that are printed of an array.
const MAX_ELEMENTS: u64 = 32;

/// The number of elements that are examined in an array of strings or descriptors.
const MAX_EXAMINED_ELEMENTS: u64 = 4096;

/// Formats the start of an array. An ellipsis shows that the array is longer.
pub(super) fn list(length: u64, mut element: impl FnMut(u64) -> Result<String, Errno>) -> Result<String, Errno> {
    let mut elements = Vec::new();
    for index in 0..length.min(MAX_ELEMENTS) {
        elements.push(element(index)?);
    }
    elements.extend((length > MAX_ELEMENTS).then(|| "...".to_owned()));
    Ok(format!("[{}]", elements.join(", ")))
}

/// Formats an `iovec` array of which the first `filled_bytes` bytes hold data.
pub(super) fn iovecs(memory: Memory, address: u64, length: u64, mut filled_bytes: u64) -> Result<String, Errno> {
    list(length, |index| {
        let [base, size_bytes] = memory.read_words(address.wrapping_add(16 * index))?;
        let data = buffer(memory, base, size_bytes.min(filled_bytes)).unwrap_or_else(|_| pointer(base));
        filled_bytes = filled_bytes.saturating_sub(size_bytes);
        Ok(format!("{{iov_base={data}, iov_len={size_bytes}}}"))
    })
}

/// Formats a `msghdr` whose buffers hold `filled_bytes` bytes of data.
pub(super) fn message(memory: Memory, address: u64, filled_bytes: u64) -> Result<String, Errno> {
    let [name, name_bytes, iov, iov_count, _, control_bytes, message_flags] = memory.read_words(address)?;
    Ok(format!(
        "{{msg_name={}, msg_namelen={}, msg_iov={}, msg_iovlen={iov_count}, msg_controllen={control_bytes}, \
         msg_flags={}}}",
        socket_address(memory, name, name_bytes as u32).unwrap_or_else(|_| pointer(name)),
        name_bytes as u32,
        iovecs(memory, iov, iov_count, filled_bytes)?,
        flags(names::MSG_FLAGS, message_flags as u32),
    ))
}

pub(super) fn socket_address(memory: Memory, address: u64, size_bytes: u32) -> Result<String, Errno> {
    let bytes = memory.read_bytes(address, size_bytes.min(128) as usize)?;
    let (family, rest) = bytes.split_first_chunk().ok_or(Errno::EINVAL)?;
    let family = u16::from_le_bytes(*family);
    let fields = match (i32::from(family), rest) {
        (libc::AF_INET, &[high, low, a, b, c, d, ..]) => {
            let (port, ip) = (u16::from_be_bytes([high, low]), Ipv4Addr::new(a, b, c, d));
            format!(", sin_port=htons({port}), sin_addr=inet_addr(\"{ip}\")")
        }
        (libc::AF_INET6, &[high, low, _, _, _, _, ref ip @ ..]) => {
            let ip = Ipv6Addr::from(*ip.first_chunk::<16>().ok_or(Errno::EINVAL)?);
            format!(", sin6_port=htons({}), sin6_addr=\"{ip}\"", u16::from_be_bytes([high, low]))
        }
        (libc::AF_UNIX, [0, abstract_name @ ..]) => format!(", sun_path=@{}", quote(abstract_name)),
        (libc::AF_UNIX, [_, ..]) => {
            format!(", sun_path={}", quote(rest.split(|byte| *byte == 0).next().unwrap_or_default()))
        }
        _ => String::new(),
    };
    Ok(format!("{{sa_family={}{fields}}}", constant(names::ADDRESS_FAMILIES, family.into())))
}

/// Formats a `timespec` or a `timeval`, whose second field is called `fraction_name`.
pub(super) fn time(memory: Memory, address: u64, fraction_name: &str) -> Result<String, Errno> {
    let [seconds, fraction] = memory.read_words(address)?;
    Ok(format!("{{tv_sec={}, {fraction_name}={}}}", seconds as i64, fraction as i64))
}

/// Formats a signal set. A set that contains most signals is printed as the complement of the missing signals.
pub(super) fn signal_set(mask: u64) -> String {
    let (complement, mask) = if mask.count_ones() > 42 { ("~", !mask) } else { ("", mask) };
    let signals = (1..=64).filter(|signal| mask >> (signal - 1) & 1 != 0);
    let names: Vec<String> = signals.map(|signal| signal_name(signal).split_off("SIG".len())).collect();
    format!("{complement}[{}]", names.join(" "))
}

pub(super) fn signal_action(memory: Memory, address: u64) -> Result<String, Errno> {
    let [handler, action_flags, _, mask] = memory.read_words(address)?;
    let handler = match handler as usize {
        libc::SIG_DFL => "SIG_DFL".to_owned(),
        libc::SIG_IGN => "SIG_IGN".to_owned(),
        _ => pointer(handler),
    };
    let action_flags = flags(names::ACTION_FLAGS, action_flags as u32);
    Ok(format!("{{sa_handler={handler}, sa_mask={}, sa_flags={action_flags}}}", signal_set(mask)))
}

/// Formats the `siginfo_t` of a delivered signal.
pub(super) fn siginfo(info: &[u8; 128]) -> String {
    let field = |offset: usize| info[offset..].first_chunk().map_or(0, |bytes| i32::from_le_bytes(*bytes));
    let (signal, code, pid, uid, status) = (field(0), field(8), field(16), field(20), field(24));
    let specific_codes = match signal {
        libc::SIGCHLD => names::CHILD_CODES,
        libc::SIGSEGV => names::SEGV_CODES,
        _ => &[],
    };
    let details = match (signal, code) {
        (_, libc::SI_USER | libc::SI_TKILL | libc::SI_QUEUE) => format!(", si_pid={pid}, si_uid={uid}"),
        (libc::SIGCHLD, libc::CLD_EXITED) => format!(", si_pid={pid}, si_uid={uid}, si_status={status}"),
        (libc::SIGCHLD, _) => format!(", si_pid={pid}, si_uid={uid}, si_status={}", signal_name(status)),
        (libc::SIGSEGV | libc::SIGBUS | libc::SIGILL | libc::SIGFPE, _) => {
            format!(", si_addr={}", pointer(info[16..].first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))))
        }
        _ => String::new(),
    };
    let code = code as u32;
    let code = find_name(specific_codes, code).map_or_else(|| constant(names::SIGNAL_CODES, code), str::to_owned);
    format!("{{si_signo={}, si_code={code}{details}}}", signal_name(signal))
}

/// Formats the mode and the size in a `stat` or a `statx` structure, whose field names start with `prefix`.
pub(super) fn file_status(memory: Memory, prefix: &str, mode_address: u64, size_address: u64) -> Result<String, Errno> {
    let (mode, size_bytes) = (memory.read_u32(mode_address)? & 0xffff, memory.read_u64(size_address)?);
    let file_type = constant(names::FILE_TYPES, mode & libc::S_IFMT);
    Ok(format!("{{{prefix}_mode={file_type}|0{:03o}, {prefix}_size={size_bytes}, ...}}", mode & !libc::S_IFMT))
}

pub(super) fn resource_limit(memory: Memory, address: u64) -> Result<String, Errno> {
    let format = |limit: u64| if limit == u64::MAX { "RLIM64_INFINITY".to_owned() } else { limit.to_string() };
    let [soft_limit, hard_limit] = memory.read_words(address)?.map(format);
    Ok(format!("{{rlim_cur={soft_limit}, rlim_max={hard_limit}}}"))
}

pub(super) fn wait_status(status: u32) -> String {
    let status = status as i32;
    if libc::WIFEXITED(status) {
        format!("[{{WIFEXITED(s) && WEXITSTATUS(s) == {}}}]", libc::WEXITSTATUS(status))
    } else if libc::WIFSIGNALED(status) {
        format!("[{{WIFSIGNALED(s) && WTERMSIG(s) == {}}}]", signal_name(libc::WTERMSIG(status)))
    } else if libc::WIFSTOPPED(status) {
        format!("[{{WIFSTOPPED(s) && WSTOPSIG(s) == {}}}]", signal_name(libc::WSTOPSIG(status)))
    } else {
        "[{WIFCONTINUED(s)}]".to_owned()
    }
}

/// Reads an array of pointers that ends with a null pointer.
pub(super) fn string_pointers(memory: Memory, address: u64) -> Vec<u64> {
    let read_pointer = |index| memory.read_u64(address + 8 * index).ok().filter(|pointer| *pointer != 0);
    (0..MAX_EXAMINED_ELEMENTS).map_while(read_pointer).collect()
}

pub(super) fn argv(memory: Memory, address: u64) -> Result<String, Errno> {
    let pointers = string_pointers(memory, address);
    list(pointers.len() as u64, |index| memory.read_c_string(pointers[index as usize]).map(|text| quote(&text)))
}

/// Formats the requested events of a `pollfd` array, or the returned events if `is_result` is set.
pub(super) fn poll_fds(memory: Memory, address: u64, length: u64, is_result: bool) -> Result<String, Errno> {
    let bytes = memory.read_bytes(address, 8 * length.min(MAX_EXAMINED_ELEMENTS) as usize)?;
    let (field_name, offset) = if is_result { ("revents", 6) } else { ("events", 4) };
    let events = |entry: &[u8; 8]| u32::from(u16::from_le_bytes([entry[offset], entry[offset + 1]]));
    let entries: Vec<_> = bytes.as_chunks().0.iter().filter(|entry| !is_result || events(entry) != 0).collect();
    list(entries.len() as u64, |index| {
        let entry = entries[index as usize];
        let fd = i32::from_le_bytes([entry[0], entry[1], entry[2], entry[3]]);
        Ok(format!("{{fd={fd}, {field_name}={}}}", flags(names::POLL_EVENTS, events(entry))))
    })
}

pub(super) fn epoll_event(memory: Memory, address: u64) -> Result<String, Errno> {
    let (events, data) = (flags(names::EPOLL_EVENTS, memory.read_u32(address)?), memory.read_u64(address + 4)?);
    Ok(format!("{{events={events}, data={{u32={}, u64={data}}}}}", data as u32))
}
