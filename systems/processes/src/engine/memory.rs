//! Reads and writes the memory of a traced process.

use std::io::{IoSlice, IoSliceMut};
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;

/// The address space of the process that contains the given thread.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Memory(pub(crate) Pid);

impl Memory {
    /// Fills `bytes` from `address`. Fails if any byte is unreadable.
    pub(crate) fn read_exact(self, address: u64, bytes: &mut [u8]) -> Result<(), Errno> {
        let remote_iov = [RemoteIoVec { base: address as usize, len: bytes.len() }];
        let length = bytes.len();
        let bytes_read =
            if length == 0 { 0 } else { process_vm_readv(self.0, &mut [IoSliceMut::new(bytes)], &remote_iov)? };
        if bytes_read == length { Ok(()) } else { Err(Errno::EFAULT) }
    }

    pub(crate) fn read<const N: usize>(self, address: u64) -> Result<[u8; N], Errno> {
        let mut bytes = [0; N];
        self.read_exact(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn read_bytes(self, address: u64, count: usize) -> Result<Vec<u8>, Errno> {
        let mut bytes = vec![0; count];
        self.read_exact(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn read_u64(self, address: u64) -> Result<u64, Errno> {
        self.read(address).map(u64::from_le_bytes)
    }

    /// Reads consecutive 64-bit words with a single system call.
    pub(crate) fn read_words<const N: usize>(self, address: u64) -> Result<[u64; N], Errno> {
        let mut words = [[0; 8]; N];
        self.read_exact(address, words.as_flattened_mut())?;
        Ok(words.map(u64::from_le_bytes))
    }

    pub(crate) fn read_u32(self, address: u64) -> Result<u32, Errno> {
        self.read(address).map(u32::from_le_bytes)
    }

    /// Reads a NUL-terminated string, up to about 4096 bytes. It is read in aligned chunks, because it may end just
    /// before unmapped memory.
    pub(crate) fn read_c_string(self, address: u64) -> Result<Vec<u8>, Errno> {
        let mut text = Vec::new();
        while text.len() < 4096 {
            let start = address + text.len() as u64;
            let chunk = self.read_bytes(start, 64 - (start % 64) as usize)?;
            if let Some(end) = chunk.iter().position(|&byte| byte == 0) {
                text.extend(&chunk[..end]);
                break;
            }
            text.extend(chunk);
        }
        Ok(text)
    }

    pub(crate) fn write(self, address: u64, bytes: &[u8]) -> Result<(), Errno> {
        let remote_iov = [RemoteIoVec { base: address as usize, len: bytes.len() }];
        let bytes_written =
            if bytes.is_empty() { 0 } else { process_vm_writev(self.0, &[IoSlice::new(bytes)], &remote_iov)? };
        if bytes_written == bytes.len() { Ok(()) } else { Err(Errno::EFAULT) }
    }

    pub(crate) fn write_words(self, address: u64, words: &[u64]) -> Result<(), Errno> {
        let bytes: Vec<u8> = words.iter().flat_map(|word| word.to_le_bytes()).collect();
        self.write(address, &bytes)
    }

    /// Reads a `struct timespec`. A negative time has already passed, so it is returned as zero.
    pub(crate) fn read_timespec(self, address: u64) -> Result<Duration, Errno> {
        self.read_time(address, 1)
    }

    /// Reads a `struct timeval`. A negative time is returned as zero.
    pub(crate) fn read_timeval(self, address: u64) -> Result<Duration, Errno> {
        self.read_time(address, 1000)
    }

    /// Reads seconds and a fraction of a second in units of `unit_ns`. A negative time is read as zero.
    fn read_time(self, address: u64, unit_ns: u64) -> Result<Duration, Errno> {
        let [seconds, fraction] = self.read_words(address)?;
        if fraction >= 1_000_000_000 / unit_ns {
            return Err(Errno::EINVAL);
        }
        Ok(u64::try_from(seconds as i64)
            .map_or(Duration::ZERO, |seconds| Duration::new(seconds, (fraction * unit_ns) as u32)))
    }

    pub(crate) fn write_timespec(self, address: u64, time: Duration) -> Result<(), Errno> {
        self.write_words(address, &[time.as_secs(), u64::from(time.subsec_nanos())])
    }

    pub(crate) fn write_timeval(self, address: u64, time: Duration) -> Result<(), Errno> {
        self.write_words(address, &[time.as_secs(), u64::from(time.subsec_micros())])
    }
}

/// Splits bytes into little-endian words, and ignores an incomplete word at the end.
pub(crate) fn u64_words(bytes: &[u8]) -> impl Iterator<Item = u64> {
    bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes)
}
