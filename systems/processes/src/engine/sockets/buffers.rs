//! Locates the buffers of a send or receive call in the program's memory. A call passes a single buffer, an `iovec`
//! array or a `msghdr`.

use std::net::SocketAddr;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::calls::Call;
use crate::engine::memory::Memory;
use crate::engine::sockets::addresses::{Family, read_address, write_address};
use crate::engine::sockets::control::encode_received;
use crate::engine::sockets::inbox::Message;
use crate::engine::sockets::options::Options;

/// The locations of a message's data buffers and peer address in the program's memory.
#[derive(Debug)]
pub(crate) struct MessageBuffers {
    /// The address and length of each buffer.
    iovecs: Vec<(u64, usize)>,
    /// The pointer to the peer address (`msg_name`), or 0 if there is none.
    name: u64,
    name_length: u32,
    /// The pointer through which the length of the peer address is returned, or 0 if there is none.
    name_length_ptr: u64,
    /// The address of the `msghdr`, if the call has one.
    header: Option<u64>,
    pub(crate) has_control: bool,
}

/// The sizes and field offsets of `msghdr` and `mmsghdr`. An `mmsghdr` is a `msghdr` followed by `msg_len`.
pub(crate) struct MsgHdr;

impl MsgHdr {
    pub(crate) const BYTES: u64 = 56;
    pub(crate) const MMSGHDR_BYTES: u64 = 64;
    const IOV_OFFSET: u64 = 16;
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
        match call.number {
            S::sendmsg | S::recvmsg => MessageBuffers::from_msghdr(call.memory(), buf),
            S::readv | S::writev => Ok(MessageBuffers::without_address(read_iovecs(call.memory(), buf, count)?)),
            S::read | S::write => Ok(MessageBuffers::without_address(vec![(buf, count as usize)])),
            S::sendto => {
                let buffers = MessageBuffers::without_address(vec![(buf, count as usize)]);
                Ok(MessageBuffers { name: addr, name_length: addrlen as u32, ..buffers })
            }
            _ => {
                let buffers = MessageBuffers::without_address(vec![(buf, count as usize)]);
                let name_length = if addr == 0 || addrlen == 0 { 0 } else { call.memory().read_u32(addrlen)? };
                Ok(MessageBuffers { name: addr, name_length, name_length_ptr: addrlen, ..buffers })
            }
        }
    }

    fn without_address(iovecs: Vec<(u64, usize)>) -> MessageBuffers {
        MessageBuffers { iovecs, name: 0, name_length: 0, name_length_ptr: 0, header: None, has_control: false }
    }

    /// Reads the buffer locations from the `msghdr` at address `header`.
    pub(crate) fn from_msghdr(memory: Memory, header: u64) -> Result<MessageBuffers, Errno> {
        let iovecs = read_iovecs(
            memory,
            memory.read_u64(header + MsgHdr::IOV_OFFSET)?,
            memory.read_u64(header + MsgHdr::IOV_OFFSET + 8)?,
        )?;
        let has_control = memory.read_u64(header + MsgHdr::CONTROL_LENGTH_OFFSET)? > 0;
        let (name, name_length) = (memory.read_u64(header)?, memory.read_u32(header + 8)?);
        Ok(MessageBuffers { iovecs, name, name_length, name_length_ptr: header + 8, header: Some(header), has_control })
    }

    pub(crate) fn length(&self) -> usize {
        self.iovecs.iter().map(|&(_, length)| length).sum()
    }

    /// Returns the address and length of each segment in the range that starts at offset `offset` and is at most
    /// `max_bytes` bytes long.
    fn segments(&self, offset: usize, max_bytes: usize) -> impl Iterator<Item = (u64, usize)> {
        let (mut offset, mut remaining) = (offset, max_bytes);
        self.iovecs.iter().map_while(move |&(start, length)| {
            let skip_len = offset.min(length);
            let take_len = remaining.min(length - skip_len);
            offset -= skip_len;
            remaining -= take_len;
            (remaining > 0 || take_len > 0).then_some((start + skip_len as u64, take_len))
        })
    }

    pub(crate) fn read(&self, memory: Memory, offset: usize, max_bytes: usize) -> Result<Vec<u8>, Errno> {
        let mut bytes = Vec::new();
        for (start, length) in self.segments(offset, max_bytes) {
            bytes.extend(memory.read_bytes(start, length)?);
        }
        Ok(bytes)
    }

    pub(crate) fn write(&self, memory: Memory, offset: usize, bytes: &[u8]) -> Result<(), Errno> {
        let mut bytes = bytes;
        for (start, length) in self.segments(offset, bytes.len()) {
            let (chunk, rest) = bytes.split_at(length);
            memory.write(start, chunk)?;
            bytes = rest;
        }
        Ok(())
    }

    /// Returns the destination address, if the program specified one.
    pub(crate) fn peer(&self, memory: Memory, family: Family) -> Result<Option<SocketAddr>, Errno> {
        if self.name == 0 || self.name_length == 0 {
            return Ok(None);
        }
        read_address(memory, self.name, u64::from(self.name_length), family)
    }

    /// Returns the control messages that the program sends.
    pub(crate) fn control(&self, memory: Memory) -> Result<Vec<u8>, Errno> {
        let Some(header) = self.header.filter(|_| self.has_control) else { return Ok(Vec::new()) };
        match memory.read_u64(header + MsgHdr::CONTROL_LENGTH_OFFSET)? {
            length @ ..=MAX_CONTROL_BYTES => {
                memory.read_bytes(memory.read_u64(header + MsgHdr::CONTROL_OFFSET)?, length as usize)
            }
            _ => Err(Errno::ENOBUFS),
        }
    }

    /// Sets the returned address length to zero, because a receive on a connection does not report a source address.
    pub(crate) fn clear_source_address(&self, memory: Memory) -> Result<(), Errno> {
        if self.name_length_ptr == 0 { Ok(()) } else { memory.write(self.name_length_ptr, &[0; 4]) }
    }

    /// Writes the source address of a received message. For a `msghdr`, also writes the truncation flags and the
    /// control messages that the program enabled.
    pub(crate) fn write_metadata(&self, memory: Memory, message: &Message, options: &Options) -> Result<(), Errno> {
        write_address(memory, self.name, self.name_length_ptr, self.name_length, &message.from)?;
        let Some(header) = self.header else { return Ok(()) };
        let (address, capacity) = (
            memory.read_u64(header + MsgHdr::CONTROL_OFFSET)?,
            memory.read_u64(header + MsgHdr::CONTROL_LENGTH_OFFSET)?,
        );
        let (control, truncated) = encode_received(options, message, if address == 0 { 0 } else { capacity as usize });
        let flags = if message.bytes.len() > self.length() { libc::MSG_TRUNC } else { 0 };
        let flags = if truncated { flags | libc::MSG_CTRUNC } else { flags };
        memory.write(header + MsgHdr::FLAGS_OFFSET, &flags.to_le_bytes())?;
        memory.write(address, &control)?;
        memory.write_words(header + MsgHdr::CONTROL_LENGTH_OFFSET, &[control.len() as u64])
    }
}

fn read_iovecs(memory: Memory, iov: u64, iovcnt: u64) -> Result<Vec<(u64, usize)>, Errno> {
    if iovcnt > MAX_IOVECS {
        return Err(Errno::EMSGSIZE);
    }
    let words = memory.read_bytes(iov, iovcnt as usize * 16)?;
    let word = |bytes: &[u8]| u64::from_le_bytes(bytes.try_into().expect("8 of 16 bytes"));
    Ok(words.chunks_exact(16).map(|iovec| (word(&iovec[..8]), word(&iovec[8..]) as usize)).collect())
}
