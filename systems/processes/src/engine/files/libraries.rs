//! The standard library of C++ draws `std::random_device` from the processor, where nobody can catch it. Programs get a copy of that library
//! that finds no such instructions in the processor, and asks the kernel.

use std::fs;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::sys::statvfs::{FsFlags, statvfs};

use crate::engine::Engine;
use crate::engine::calls::Call;

/// What the file's name begins with.
const NAME: &str = "libstdc++.so";

/// `cpuid`, and what stands in its place: `xor eax, eax`. A processor whose highest question is 0 has nothing to tell of itself.
const ASKS: [u8; 2] = [0x0f, 0xa2];
const NOTHING: [u8; 2] = [0x31, 0xc0];

/// So far from the instructions that draw numbers the library asks for them.
const NEAR: Range<i64> = -512..2048;

impl Engine {
    /// The library to open in the place of this one, if it is one that draws numbers by itself.
    pub(super) fn without_own_numbers(&mut self, call: &Call, path: &Path) -> Option<PathBuf> {
        if !path.file_name()?.to_str()?.starts_with(NAME) {
            return None;
        }
        let copy =
            self.host_files.patched_library(path, |index| copy_library(path, &self.folder, index).ok().flatten())?;
        let (found, wall) = (fs::metadata(&copy).ok()?, self.wall(call));
        self.node(call).disk.inodes.born(found.dev(), found.ino(), wall);
        Some(copy)
    }
}

/// Writes a patched copy of the library at `path` below the cluster's `directory`, and returns the path of the copy.
///
/// `index` makes the file name unique. Returns `None` if the library needs no patch or the copy could not be executed.
fn copy_library(path: &Path, directory: &Path, index: usize) -> io::Result<Option<PathBuf>> {
    let mut library = fs::read(path)?;
    // No program can be run from a folder that was mounted so.
    let forbidden = statvfs(directory).is_ok_and(|about| about.flags().contains(FsFlags::ST_NOEXEC));
    if !hide_numbers(&mut library) || forbidden {
        return Ok(None);
    }
    let copy = directory.join(".system").join(format!("library-{index}"));
    fs::write(&copy, library)?;
    Ok(Some(copy))
}

/// Whether it draws numbers from the processor, and does not any more.
fn hide_numbers(library: &mut [u8]) -> bool {
    // `rdrand` and `rdseed` of a register
    let is_draw = |code: &[u8]| matches!(code, [0x0f, 0xc7, 0xf0..=0xff]);
    let drawn: Vec<i64> =
        (0_i64..).zip(library.windows(3)).filter(|(_, code)| is_draw(code)).map(|(at, _)| at).collect();
    let asks: Vec<usize> = library.windows(2).enumerate().filter(|(_, code)| *code == ASKS).map(|(at, _)| at).collect();
    let is_near = |at: &usize| drawn.iter().any(|drawn| NEAR.contains(&(*at as i64 - drawn)));
    let asks: Vec<usize> = asks.into_iter().filter(is_near).collect();
    for at in &asks {
        library[*at..*at + 2].copy_from_slice(&NOTHING);
    }
    !asks.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_library_is_changed_only_where_it_asks_for_such_instructions() {
        let mut library = vec![0x90; 10_000];
        library[5000..5003].copy_from_slice(&[0x0f, 0xc7, 0xf0]);
        for at in [1000, 5500, 9000] {
            library[at..at + 2].copy_from_slice(&ASKS);
        }
        assert!(hide_numbers(&mut library));
        assert_eq!([1000, 5500, 9000].map(|at| library[at..at + 2] == NOTHING), [false, true, false]);
        assert!(!hide_numbers(&mut library) && !hide_numbers(&mut [0x90; 10]));
    }
}
