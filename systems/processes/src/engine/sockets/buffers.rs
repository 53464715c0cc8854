//! Locates the buffers of a send or receive call in the program's memory. A call passes a single buffer, an `iovec`
//! array or a `msghdr`.

use std::net::SocketAddr;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use super::addresses::{IpFamily, read_address, write_address};
use super::control::encode_control_messages;
use super::inbox::Message;
use super::options::SocketOptions;
use crate::engine::{Call, Memory};

/// The locations of a message's data buffers and peer address in the program's memory.
#[derive(Debug, Default)]
pub(crate) struct MessageBuffers {
    /// The address and length of each buffer.
    iovecs: Vec<(u64, usize)>,
    /// The pointer to the peer address (`msg_name`), or 0 if there is none.
    peer_address_ptr: u64,
    peer_address_len: u32,
    /// The pointer through which the length of the peer address is returned, or 0 if there is none.
    peer_address_len_ptr: u64,
    /// The address of the `msghdr`, if the call has one.
    msghdr_address: Option<u64>,
    /// Whether the `msghdr` has a buffer for control messages.
    pub(crate) has_control: bool,
}

/// The sizes and field offsets of `msghdr` and `mmsghdr`. An `mmsghdr` is a `msghdr` followed by `msg_len`.
pub(crate) struct MsgHdrLayout;

impl MsgHdrLayout {
    pub(crate) const BYTES: u64 = 56;
    pub(crate) const MMSGHDR_BYTES: u64 = 64;
    pub(crate) const IOV_OFFSET: u64 = 16;
    const CONTROL_OFFSET: u64 = 32;
    const CONTROL_LENGTH_OFFSET: u64 = 40;
    const FLAGS_OFFSET: u64 = 48;
}

/// The maximum number of buffers that Linux accepts in one call (`IOV_MAX`).
const MAX_IOVECS: u64 = 1024;

/// The default of `net.core.optmem_max`.
const MAX_CONTROL_BYTES: u64 = 20480;

impl MessageBuffers {
    pub(crate) fn from_call(call: &Call) -> Result<MessageBuffers, Errno> {
        let [_, buf, count, _, addr, addrlen] = call.args;
        let iovecs = match call.number {
            S::sendmsg | S::recvmsg => return MessageBuffers::from_msghdr(call.memory(), buf),
            S::readv | S::writev => read_iovecs(call.memory(), buf, count)?,
            _ => vec![(buf, count as usize)],
        };
        let (peer_address_ptr, peer_address_len, peer_address_len_ptr) = match call.number {
            S::read | S::write | S::readv | S::writev => (0, 0, 0),
            S::sendto => (addr, addrlen as u32, 0),
            _ if addr == 0 || addrlen == 0 => (addr, 0, addrlen),
            _ => (addr, call.memory().read_u32(addrlen)?, addrlen),
        };
        Ok(MessageBuffers {
            iovecs,
            peer_address_ptr,
            peer_address_len,
            peer_address_len_ptr,
            ..MessageBuffers::default()
        })
    }

    /// Reads the buffer locations from the `msghdr` at address `msghdr_ptr`.
    pub(crate) fn from_msghdr(memory: Memory, msghdr_ptr: u64) -> Result<MessageBuffers, Errno> {
        let [iov, iovlen] = memory.read_words(msghdr_ptr + MsgHdrLayout::IOV_OFFSET)?;
        let iovecs = read_iovecs(memory, iov, iovlen)?;
        let has_control = memory.read_u64(msghdr_ptr + MsgHdrLayout::CONTROL_LENGTH_OFFSET)? > 0;
        Ok(MessageBuffers {
            iovecs,
            peer_address_ptr: memory.read_u64(msghdr_ptr)?,
            peer_address_len: memory.read_u32(msghdr_ptr + 8)?,
            peer_address_len_ptr: msghdr_ptr + 8,
            msghdr_address: Some(msghdr_ptr),
            has_control,
        })
    }

    pub(crate) fn total_length(&self) -> usize {
        self.iovecs.iter().map(|&(_, length)| length).sum()
    }

    /// Returns the address and length of each contiguous piece of the byte range that starts at `offset` and is at most
    /// `max_bytes` long.
    fn segments(&self, mut offset: usize, max_bytes: usize) -> impl Iterator<Item = (u64, usize)> {
        let mut remaining_bytes = max_bytes;
        self.iovecs.iter().map_while(move |&(start, length)| {
            let skip_len = offset.min(length);
            let take_len = remaining_bytes.min(length - skip_len);
            offset -= skip_len;
            remaining_bytes -= take_len;
            (remaining_bytes > 0 || take_len > 0).then_some((start + skip_len as u64, take_len))
        })
    }

    pub(crate) fn read(&self, memory: Memory, offset: usize, max_bytes: usize) -> Result<Vec<u8>, Errno> {
        let mut bytes = Vec::new();
        for (start, length) in self.segments(offset, max_bytes) {
            bytes.extend(memory.read_bytes(start, length)?);
        }
        Ok(bytes)
    }

    pub(crate) fn write(&self, memory: Memory, offset: usize, mut bytes: &[u8]) -> Result<(), Errno> {
        for (start, length) in self.segments(offset, bytes.len()) {
            let (chunk, rest) = bytes.split_at(length);
            memory.write(start, chunk)?;
            bytes = rest;
        }
        Ok(())
    }

    /// Returns the destination address, if the program specified one.
    pub(crate) fn read_destination(&self, memory: Memory, family: IpFamily) -> Result<Option<SocketAddr>, Errno> {
        if self.peer_address_ptr == 0 || self.peer_address_len == 0 {
            return Ok(None);
        }
        read_address(memory, self.peer_address_ptr, u64::from(self.peer_address_len), family)
    }

    /// Returns the control messages that the program sends.
    pub(crate) fn read_control_messages(&self, memory: Memory) -> Result<Vec<u8>, Errno> {
        let Some(header) = self.msghdr_address.filter(|_| self.has_control) else { return Ok(Vec::new()) };
        match memory.read_u64(header + MsgHdrLayout::CONTROL_LENGTH_OFFSET)? {
            length @ ..=MAX_CONTROL_BYTES => {
                memory.read_bytes(memory.read_u64(header + MsgHdrLayout::CONTROL_OFFSET)?, length as usize)
            }
            _ => Err(Errno::ENOBUFS),
        }
    }

    /// Sets the returned address length to zero, because a receive on a connection does not report a source address.
    pub(crate) fn clear_source_address(&self, memory: Memory) -> Result<(), Errno> {
        if self.peer_address_len_ptr == 0 { Ok(()) } else { memory.write(self.peer_address_len_ptr, &[0; 4]) }
    }

    /// Writes the source address of a received message. For a `msghdr`, also writes the truncation flags and the
    /// control messages that the program enabled.
    pub(crate) fn write_metadata(
        &self,
        memory: Memory,
        message: &Message,
        options: &SocketOptions,
    ) -> Result<(), Errno> {
        write_address(
            memory,
            self.peer_address_ptr,
            self.peer_address_len_ptr,
            self.peer_address_len,
            &message.source_sockaddr,
        )?;
        let Some(header) = self.msghdr_address else { return Ok(()) };
        let [address, capacity] = memory.read_words(header + MsgHdrLayout::CONTROL_OFFSET)?;
        let (control_messages, is_truncated) =
            encode_control_messages(options, message, if address == 0 { 0 } else { capacity as usize });
        let flags = if message.bytes.len() > self.total_length() { libc::MSG_TRUNC } else { 0 };
        let flags = if is_truncated { flags | libc::MSG_CTRUNC } else { flags };
        memory.write(header + MsgHdrLayout::FLAGS_OFFSET, &flags.to_le_bytes())?;
        memory.write(address, &control_messages)?;
        memory.write_words(header + MsgHdrLayout::CONTROL_LENGTH_OFFSET, &[control_messages.len() as u64])
    }
}

fn read_iovecs(memory: Memory, iov: u64, iovcnt: u64) -> Result<Vec<(u64, usize)>, Errno> {
    if iovcnt > MAX_IOVECS {
        return Err(Errno::EMSGSIZE);
    }
    let iovecs = crate::engine::transfer::read_iovecs(memory, iov, iovcnt)?;
    Ok(iovecs.into_iter().map(|(address, length)| (address, length as usize)).collect())
}
