//! Where a program has what it sends, and wants what it receives: one buffer, several, or those of a `msghdr`.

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

/// The buffers of one message, and where its peer's address is.
#[derive(Debug)]
pub(crate) struct Places {
    /// Where each starts, and how long it is.
    parts: Vec<(u64, usize)>,
    name: u64,
    name_length: u32,
    /// Where the length of the name goes.
    name_length_at: u64,
    /// The `msghdr`, if there is one.
    header: Option<u64>,
    pub(crate) has_control: bool,
}

/// The layout of a `msghdr` and of a `mmsghdr`, which has the length after it.
pub(crate) struct Header;

impl Header {
    pub(crate) const BYTES: u64 = 56;
    pub(crate) const MANY_BYTES: u64 = 64;
    const PARTS: u64 = 16;
    const CONTROL: u64 = 32;
    const CONTROL_LENGTH: u64 = 40;
    const FLAGS: u64 = 48;
}

/// Linux takes no more buffers at once.
const MOST_PARTS: u64 = 1024;

/// The default of `net.core.optmem_max`.
const MAX_CONTROL_BYTES: u64 = 20480;

impl Places {
    pub(crate) fn of(call: &Call) -> Result<Places, Errno> {
        let [_, first, second, _, name, length] = call.args;
        match call.number {
            S::sendmsg | S::recvmsg => Places::at(call.memory(), first),
            S::readv | S::writev => Ok(Places::unnamed(parts(call.memory(), first, second)?)),
            S::read | S::write => Ok(Places::unnamed(vec![(first, second as usize)])),
            S::sendto => {
                let plain = Places::unnamed(vec![(first, second as usize)]);
                Ok(Places { name, name_length: length as u32, ..plain })
            }
            _ => {
                let plain = Places::unnamed(vec![(first, second as usize)]);
                let name_length = if name == 0 || length == 0 { 0 } else { call.memory().half(length)? };
                Ok(Places { name, name_length, name_length_at: length, ..plain })
            }
        }
    }

    fn unnamed(parts: Vec<(u64, usize)>) -> Places {
        Places { parts, name: 0, name_length: 0, name_length_at: 0, header: None, has_control: false }
    }

    /// Those of the `msghdr` at this address.
    pub(crate) fn at(memory: Memory, header: u64) -> Result<Places, Errno> {
        let parts = parts(memory, memory.word(header + Header::PARTS)?, memory.word(header + Header::PARTS + 8)?)?;
        let has_control = memory.word(header + Header::CONTROL_LENGTH)? > 0;
        let (name, name_length) = (memory.word(header)?, memory.half(header + 8)?);
        Ok(Places { parts, name, name_length, name_length_at: header + 8, header: Some(header), has_control })
    }

    pub(crate) fn length(&self) -> usize {
        self.parts.iter().map(|&(_, length)| length).sum()
    }

    /// Where the bytes from `skipped` on are, as many as `most`.
    fn pieces(&self, skipped: usize, most: usize) -> impl Iterator<Item = (u64, usize)> {
        let (mut skipped, mut left) = (skipped, most);
        self.parts.iter().map_while(move |&(start, length)| {
            let skips = skipped.min(length);
            let takes = left.min(length - skips);
            skipped -= skips;
            left -= takes;
            (left > 0 || takes > 0).then_some((start + skips as u64, takes))
        })
    }

    pub(crate) fn read(&self, memory: Memory, skipped: usize, most: usize) -> Result<Vec<u8>, Errno> {
        let mut bytes = Vec::new();
        for (start, length) in self.pieces(skipped, most) {
            bytes.extend(memory.bytes(start, length)?);
        }
        Ok(bytes)
    }

    pub(crate) fn write(&self, memory: Memory, skipped: usize, bytes: &[u8]) -> Result<(), Errno> {
        let mut bytes = bytes;
        for (start, length) in self.pieces(skipped, bytes.len()) {
            let (now, later) = bytes.split_at(length);
            memory.write(start, now)?;
            bytes = later;
        }
        Ok(())
    }

    /// To whom the program sends, if it says.
    pub(crate) fn peer(&self, memory: Memory, family: Family) -> Result<Option<SocketAddr>, Errno> {
        if self.name == 0 || self.name_length == 0 {
            return Ok(None);
        }
        read_address(memory, self.name, u64::from(self.name_length), family)
    }

    /// Returns the control messages that the program sends.
    pub(crate) fn control(&self, memory: Memory) -> Result<Vec<u8>, Errno> {
        let Some(header) = self.header.filter(|_| self.has_control) else { return Ok(Vec::new()) };
        match memory.word(header + Header::CONTROL_LENGTH)? {
            length @ ..=MAX_CONTROL_BYTES => memory.bytes(memory.word(header + Header::CONTROL)?, length as usize),
            _ => Err(Errno::ENOBUFS),
        }
    }

    /// A connection does not say who sent what it has.
    pub(crate) fn forget_name(&self, memory: Memory) -> Result<(), Errno> {
        if self.name_length_at == 0 { Ok(()) } else { memory.write(self.name_length_at, &[0; 4]) }
    }

    /// Says from whom the message is, whether it was cut off, and where it arrived if the program wants to know.
    pub(crate) fn describe(&self, memory: Memory, message: &Message, options: &Options) -> Result<(), Errno> {
        write_address(memory, self.name, self.name_length_at, self.name_length, &message.from)?;
        let Some(header) = self.header else { return Ok(()) };
        let (address, room) = (memory.word(header + Header::CONTROL)?, memory.word(header + Header::CONTROL_LENGTH)?);
        let (control, truncated) = encode_received(options, message, if address == 0 { 0 } else { room as usize });
        let flags = if message.bytes.len() > self.length() { libc::MSG_TRUNC } else { 0 };
        let flags = if truncated { flags | libc::MSG_CTRUNC } else { flags };
        memory.write(header + Header::FLAGS, &flags.to_le_bytes())?;
        memory.write(address, &control)?;
        memory.write_words(header + Header::CONTROL_LENGTH, &[control.len() as u64])
    }
}

fn parts(memory: Memory, start: u64, count: u64) -> Result<Vec<(u64, usize)>, Errno> {
    if count > MOST_PARTS {
        return Err(Errno::EMSGSIZE);
    }
    let words = memory.bytes(start, count as usize * 16)?;
    let word = |bytes: &[u8]| u64::from_le_bytes(bytes.try_into().expect("8 of 16 bytes"));
    Ok(words.chunks_exact(16).map(|part| (word(&part[..8]), word(&part[8..]) as usize)).collect())
}
