//! Patches libstdc++ so that `std::random_device` is deterministic.
//!
//! The library gets random numbers from CPU instructions that the engine cannot intercept. Programs load a patched copy
//! that does not detect those instructions, and so falls back to the kernel.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::{fs, io};

use nix::sys::statvfs::{FsFlags, statvfs};

use crate::engine::{Call, Engine};

/// The prefix of the library's file name.
const LIBSTDCXX_PREFIX: &str = "libstdc++.so";

/// The `cpuid` instruction, followed by its replacement, `xor eax, eax`. A maximum `cpuid` leaf of 0 means that the CPU
/// reports no features.
const CPUID: [u8; 2] = [0x0f, 0xa2];
const XOR_EAX_EAX: [u8; 2] = [0x31, 0xc0];

/// The byte range around an `rdrand` or `rdseed` instruction in which the library's `cpuid` checks are found.
const CPUID_SEARCH_RANGE: Range<i64> = -512..2048;

impl Engine {
    /// Returns the patched library to open instead of `path`, or `None` if no replacement is needed or possible.
    pub(super) fn patched_library_path(&mut self, call: &Call, path: &Path) -> Option<PathBuf> {
        if !path.file_name()?.to_str()?.starts_with(LIBSTDCXX_PREFIX) {
            return None;
        }
        let patched_path = self
            .host_files
            .patched_library(path, |index| write_patched_library(path, &self.dir, index).ok().flatten())?;
        let (metadata, wall_time) = (fs::metadata(&patched_path).ok()?, self.wall_time(call));
        self.node(call).disk.inodes.record_created(&metadata, wall_time);
        Some(patched_path)
    }
}

/// Writes a patched copy of the library at `path` below the cluster's `directory`, and returns the path of the copy.
///
/// `index` makes the file name unique. Returns `None` if the library needs no patch or the copy could not be executed.
fn write_patched_library(path: &Path, directory: &Path, index: usize) -> io::Result<Option<PathBuf>> {
    let mut library = fs::read(path)?;
    // Code cannot be executed from a `noexec` mount.
    let is_noexec = statvfs(directory).is_ok_and(|fs_stat| fs_stat.flags().contains(FsFlags::ST_NOEXEC));
    if !disable_hardware_rng(&mut library) || is_noexec {
        return Ok(None);
    }
    let patched_path = directory.join(".system").join(format!("library-{index}"));
    fs::write(&patched_path, library)?;
    Ok(Some(patched_path))
}

/// Patches out the `cpuid` checks near hardware RNG instructions. Returns whether anything was patched.
fn disable_hardware_rng(library: &mut [u8]) -> bool {
    // Matches `rdrand` and `rdseed` with a register operand.
    let is_rng_instruction = |code: &[u8]| matches!(code, [0x0f, 0xc7, 0xf0..=0xff]);
    let rng_instruction_offsets: Vec<i64> = (0_i64..)
        .zip(library.windows(3))
        .filter(|(_, code)| is_rng_instruction(code))
        .map(|(offset, _)| offset)
        .collect();
    let is_near_rng_instruction = |offset: &usize| {
        rng_instruction_offsets.iter().any(|rng_offset| CPUID_SEARCH_RANGE.contains(&(*offset as i64 - rng_offset)))
    };
    let cpuid_offsets: Vec<usize> = (0..)
        .zip(library.windows(2))
        .filter(|(_, code)| *code == CPUID)
        .map(|(offset, _)| offset)
        .filter(is_near_rng_instruction)
        .collect();
    for offset in &cpuid_offsets {
        library[*offset..*offset + 2].copy_from_slice(&XOR_EAX_EAX);
    }
    !cpuid_offsets.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patches_only_cpuid_near_rng_instructions() {
        let mut library = vec![0x90; 10_000];
        library[5000..5003].copy_from_slice(&[0x0f, 0xc7, 0xf0]);
        for offset in [1000, 5500, 9000] {
            library[offset..offset + 2].copy_from_slice(&CPUID);
        }
        assert!(disable_hardware_rng(&mut library));
        assert_eq!([1000, 5500, 9000].map(|offset| library[offset..offset + 2] == XOR_EAX_EAX), [false, true, false]);
        assert!(!disable_hardware_rng(&mut library) && !disable_hardware_rng(&mut [0x90; 10]));
    }
}
