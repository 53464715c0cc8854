//! Keeps the addresses of Unix sockets private to a node. See `unix(7)`.
//!
//! The kernel implements the sockets, but it never sees the address that a program chose. A path is resolved in the
//! node's private file system, and an abstract name is replaced with one that is unique on the host. Addresses that the
//! kernel returns are translated back.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use super::addresses::write_address;
use super::buffers::MsgHdrLayout;
use crate::engine::vfs::{Access, FinalLink, to_errno};
use crate::engine::{Action, Call, CallResult, Engine, ExitAction, Node, Registers};

/// The size of a `sockaddr_un`: the address family, and a `sun_path` of 108 bytes.
const SOCKADDR_UN_BYTES: usize = 110;
const AF_UNIX_BYTES: [u8; 2] = (libc::AF_UNIX as u16).to_le_bytes();

/// The offsets of `msg_namelen` and `msg_controllen` in a `msghdr`, which starts with `msg_name` and ends with
/// `msg_flags`.
const NAME_LENGTH_OFFSET: u64 = 8;
const CONTROL_LENGTH_OFFSET: u64 = 40;

/// The directory of symbolic links that keep the paths of sockets short, inside the node's system directory.
const LINKS_DIR: &str = "s";

/// The translations of a node's socket names. A name is the content of `sun_path`, without the null byte that ends a
/// path.
#[derive(Debug, Default)]
pub(crate) struct UnixNames {
    /// The kernel's name for each abstract name that programs use.
    abstract_names: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The name that programs see for each name that the kernel uses.
    visible_names: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The number of the symbolic link to each real directory that contains sockets.
    link_index_by_dir: BTreeMap<PathBuf, usize>,
}

impl UnixNames {
    fn kernel_abstract_name(&mut self, name: &[u8], unique_prefix: &str) -> Vec<u8> {
        if let Some(existing_name) = self.abstract_names.get(name) {
            return existing_name.clone();
        }
        let kernel_name = format!("\0{unique_prefix}/{}", self.abstract_names.len()).into_bytes();
        self.abstract_names.insert(name.to_vec(), kernel_name.clone());
        self.visible_names.insert(kernel_name.clone(), name.to_vec());
        kernel_name
    }

    fn visible_name(&mut self, kernel_name: &[u8]) -> Vec<u8> {
        if kernel_name.starts_with(&[0]) && !self.visible_names.contains_key(kernel_name) {
            // The kernel picked a random name of five hexadecimal digits ("autobind"). Programs get a deterministic
            // one.
            let mut names = (self.abstract_names.len()..).map(|number| format!("\0{number:05x}").into_bytes());
            let name = names.find(|name| !self.abstract_names.contains_key(name)).expect("the range is unbounded");
            self.abstract_names.insert(name.clone(), kernel_name.to_vec());
            self.visible_names.insert(kernel_name.to_vec(), name);
        }
        self.visible_names.get(kernel_name).map_or(kernel_name, Vec::as_slice).to_vec()
    }
}

impl Node {
    /// Returns a name for the socket at this real path, which may be too long for `sun_path`.
    fn short_socket_path(&mut self, real_path: &Path) -> io::Result<Vec<u8>> {
        let (Some(directory), Some(file_name)) = (real_path.parent(), real_path.file_name()) else {
            return Err(Errno::ENOENT.into());
        };
        let link_count = self.unix_names.link_index_by_dir.len();
        let link_index = self.unix_names.link_index_by_dir.get(directory).copied().unwrap_or(link_count);
        if link_index == link_count {
            let links_dir = self.system_dir().join(LINKS_DIR);
            fs::create_dir_all(&links_dir)?;
            let link = links_dir.join(link_index.to_string());
            // A cluster directory that is used again still has the links of the previous run.
            fs::remove_file(&link).or_else(|error| if link.is_symlink() { Err(error) } else { Ok(()) })?;
            symlink(directory, link)?;
            self.unix_names.link_index_by_dir.insert(directory.to_owned(), link_index);
        }
        let path = self.short_system_path().join(LINKS_DIR).join(link_index.to_string()).join(file_name);
        Ok(path.into_os_string().into_encoded_bytes())
    }
}

impl Engine {
    /// Handles `bind` and `connect` on a Unix socket.
    pub(crate) fn handle_unix_address(&mut self, call: &Call) -> CallResult {
        let [_, addr, addrlen, ..] = call.args;
        let Some(kernel_sockaddr) = self.kernel_address(call, addr, addrlen)? else { return Ok(Action::PassToKernel) };
        let scratch_addr = self.node(call).clock.try_write_scratch(&kernel_sockaddr)?;
        Ok(call.pass_with_args(|args| (args[1], args[2]) = (scratch_addr, kernel_sockaddr.len() as u64)))
    }

    /// Returns the registers for a send on a Unix socket, if its destination must be translated.
    pub(super) fn translate_unix_destination(&mut self, call: &Call) -> CallResult<Option<Registers>> {
        let memory = call.memory();
        let (addr, addrlen) = match call.number {
            S::sendto => (call.args[4], call.args[5]),
            S::sendmsg => {
                (memory.read_u64(call.args[1])?, u64::from(memory.read_u32(call.args[1] + NAME_LENGTH_OFFSET)?))
            }
            _ => return self.reject_sendmmsg_addresses(call).map(|()| None),
        };
        if addr == 0 {
            return Ok(None);
        }
        let Some(kernel_sockaddr) = self.kernel_address(call, addr, addrlen)? else { return Ok(None) };
        let clock = &self.node(call).clock;
        if call.number == S::sendto {
            let scratch_addr = clock.try_write_scratch(&kernel_sockaddr)?;
            return Ok(Some(call.with_args(|args| (args[4], args[5]) = (scratch_addr, kernel_sockaddr.len() as u64))));
        }
        let header = memory.read_bytes(call.args[1], MsgHdrLayout::BYTES as usize)?;
        let scratch_addr = clock.write_scratch(&[]);
        clock.try_write_scratch(&msghdr_with_name(header, scratch_addr, &kernel_sockaddr))?;
        Ok(Some(call.with_args(|args| args[1] = scratch_addr)))
    }

    /// Rejects a `sendmmsg` that specifies destination addresses, because the engine does not translate them.
    fn reject_sendmmsg_addresses(&mut self, call: &Call) -> CallResult<()> {
        let [_, msgvec, vlen, ..] = call.args;
        for index in 0..vlen.min(libc::UIO_MAXIOV as u64) {
            if call.memory().read_u64(msgvec + index * MsgHdrLayout::MMSGHDR_BYTES)? != 0 {
                self.report_unsupported_feature(call.node, "sendmmsg with Unix socket addresses");
                return Err(Errno::EOPNOTSUPP.into());
            }
        }
        Ok(())
    }

    /// Returns the address to give to the kernel, or `None` if the program's address needs no translation.
    fn kernel_address(&mut self, call: &Call, addr: u64, addrlen: u64) -> CallResult<Option<Vec<u8>>> {
        let length = addrlen as u32 as usize;
        if !(AF_UNIX_BYTES.len()..=SOCKADDR_UN_BYTES).contains(&length) {
            return Ok(None);
        }
        let sockaddr = call.memory().read_bytes(addr, length)?;
        let Some(name) = parse_socket_name(&sockaddr) else { return Ok(None) };
        if name.starts_with(&[0]) {
            let unique_prefix = format!("{}/unix/{}", self.sockets.name_prefix, call.node.0);
            return Ok(Some(encode_sockaddr_un(
                &self.node(call).unix_names.kernel_abstract_name(name, &unique_prefix),
            )));
        }
        let is_bind = call.number == S::bind;
        let file =
            self.resolve(call, libc::AT_FDCWD, name, if is_bind { FinalLink::Never } else { FinalLink::Follow })?;
        if is_bind && file.file_type().is_some() {
            return Err(Errno::EADDRINUSE.into());
        }
        let file = self.prepare_access(call, file, if is_bind { Access::Create } else { Access::Read })?;
        if !file.needs_rewrite() {
            return Ok(None);
        }
        let node = self.node(call);
        let kernel_name = node.short_socket_path(&file.path()).map_err(to_errno)?;
        if AF_UNIX_BYTES.len() + kernel_name.len() >= SOCKADDR_UN_BYTES {
            return Err(Errno::ENAMETOOLONG.into());
        }
        if is_bind {
            node.unix_names.visible_names.insert(kernel_name.clone(), name.to_vec());
        }
        Ok(Some(encode_sockaddr_un(&kernel_name)))
    }

    /// Runs a call that returns the address of a Unix socket. The kernel writes the address to the engine's scratch
    /// buffer, which is large enough to avoid truncation.
    pub(super) fn receive_unix_address(&mut self, call: &Call) -> CallResult {
        let (addr, _) = address_output_pointers(call)?;
        if addr == 0 {
            return Ok(Action::PassToKernelThen(call.entry_registers, ExitAction::Restore));
        }
        let header = match call.number {
            S::recvmsg => call.memory().read_bytes(call.args[1], MsgHdrLayout::BYTES as usize)?,
            _ => vec![0; MsgHdrLayout::BYTES as usize],
        };
        let clock = &self.node(call).clock;
        let scratch_addr = clock.write_scratch(&[]);
        clock.write_scratch(&msghdr_with_name(header, scratch_addr, &[0; SOCKADDR_UN_BYTES]));
        let destination = (scratch_addr + MsgHdrLayout::BYTES, scratch_addr + NAME_LENGTH_OFFSET);
        let registers = call.with_args(|args| match call.number {
            S::recvmsg => args[1] = scratch_addr,
            S::recvfrom => (args[4], args[5]) = destination,
            _ => (args[1], args[2]) = destination,
        });
        Ok(Action::with_callback(registers, copy_address_to_program))
    }
}

/// Translates the address that the kernel returned, and copies it to the program's buffer.
fn copy_address_to_program(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result < 0 {
        return Ok(result);
    }
    let memory = call.memory();
    let scratch_addr = engine.node(call).clock.write_scratch(&[]);
    let length = (memory.read_u32(scratch_addr + NAME_LENGTH_OFFSET)? as usize).min(SOCKADDR_UN_BYTES);
    let mut sockaddr = memory.read_bytes(scratch_addr + MsgHdrLayout::BYTES, length)?;
    if let Some(name) = parse_socket_name(&sockaddr) {
        sockaddr = encode_sockaddr_un(&engine.node(call).unix_names.visible_name(name));
    }
    if call.number == S::recvmsg {
        let output_fields = memory
            .read_bytes(scratch_addr + CONTROL_LENGTH_OFFSET, (MsgHdrLayout::BYTES - CONTROL_LENGTH_OFFSET) as usize)?;
        memory.write(call.args[1] + CONTROL_LENGTH_OFFSET, &output_fields)?;
    }
    let (addr, addrlen) = address_output_pointers(call)?;
    write_address(memory, addr, addrlen, memory.read_u32(addrlen)?, &sockaddr)?;
    Ok(result)
}

/// Returns the pointers to the address and to its length, for a call that returns an address.
pub(super) fn address_output_pointers(call: &Call) -> Result<(u64, u64), Errno> {
    Ok(match call.number {
        S::recvmsg => (call.memory().read_u64(call.args[1])?, call.args[1] + NAME_LENGTH_OFFSET),
        S::recvfrom => (call.args[4], call.args[5]),
        _ => (call.args[1], call.args[2]),
    })
}

/// Returns a `msghdr` for the memory at `base_address`, followed by the address that it points to.
fn msghdr_with_name(mut header: Vec<u8>, base_address: u64, address: &[u8]) -> Vec<u8> {
    header[..8].copy_from_slice(&(base_address + MsgHdrLayout::BYTES).to_le_bytes());
    header[8..12].copy_from_slice(&(address.len() as u32).to_le_bytes());
    header.extend(address);
    header
}

/// Returns the name in a `sockaddr_un`, or `None` for an unnamed socket and for other address families.
fn parse_socket_name(address: &[u8]) -> Option<&[u8]> {
    match address.strip_prefix(&AF_UNIX_BYTES)? {
        [] => None,
        name @ [0, ..] => Some(name),
        path => path.split(|&byte| byte == 0).next(),
    }
}

fn encode_sockaddr_un(name: &[u8]) -> Vec<u8> {
    let terminator: &[u8] = if name.starts_with(&[0]) { &[] } else { &[0] };
    [&AF_UNIX_BYTES, name, terminator].concat()
}
