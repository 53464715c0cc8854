//! Reads the memory of a traced process, and finds its executable and libraries on the host.
//!
//! The dynamic linker's list of libraries contains the paths that the program sees, which may not exist on the host.
//! See `<link.h>` for the structures.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use nix::libc;
use nix::unistd::Pid;

use crate::PROJECT_DIRECTORY;
use crate::engine::{Memory, Node};

/// The maximum length of a list in the program's memory. A crashed program may have corrupted the list.
const MAX_LIST_ENTRIES: usize = 4096;

const PROGRAM_HEADER_BYTES: u64 = 56;
const DT_DEBUG: u64 = 21;

/// The address space of a process. Unlike [`Memory`], this type can access pages regardless of their protection.
#[derive(Debug)]
pub(super) struct AddressSpace(File);

impl AddressSpace {
    pub(super) fn open(tid: Pid) -> io::Result<AddressSpace> {
        File::options().read(true).write(true).open(format!("/proc/{tid}/mem")).map(AddressSpace)
    }

    /// Reads up to `length` bytes. The result ends at the first unmapped page.
    pub(super) fn read(&self, address: u64, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        let bytes_read = self.0.read_at(&mut bytes, address).unwrap_or(0);
        bytes.truncate(bytes_read);
        bytes
    }

    pub(super) fn write(&self, address: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, address)
    }
}

/// A shared library that a process has loaded.
#[derive(Debug)]
pub(super) struct Library {
    /// The path under which the program loaded the library.
    pub(super) name: PathBuf,
    /// The location on the host, if it differs from `name`.
    pub(super) host_path: Option<PathBuf>,
    /// The address of the library's `link_map`.
    pub(super) entry_address: u64,
    pub(super) load_bias: u64,
    pub(super) dynamic_section_address: u64,
}

/// The dynamic linker's list of loaded objects. It is empty for a statically linked program.
#[derive(Debug, Default)]
pub(super) struct LinkMap {
    /// The address of the executable's `link_map`.
    pub(super) main_entry_address: Option<u64>,
    pub(super) libraries: Vec<Library>,
    /// The memory that a debugger reads to find the list.
    pub(super) address_ranges: Vec<Range<u64>>,
}

impl LinkMap {
    /// Reads the list of the process that contains the thread `tid`. A damaged list is read up to the damage.
    pub(super) fn read(node: &Node, tid: Pid) -> LinkMap {
        let mut link_map = LinkMap::default();
        link_map.read_entries(node, tid);
        link_map
    }

    fn read_entries(&mut self, node: &Node, tid: Pid) -> Option<()> {
        let memory = Memory(tid);
        let working_directory = fs::read_link(format!("/proc/{tid}/cwd")).unwrap_or_else(|_| node.dir.clone());
        let r_debug_address = self.find_r_debug(tid)?;
        let [_, mut entry_address, ..] = self.read_words::<6>(memory, r_debug_address)?;
        for _ in 0..MAX_LIST_ENTRIES {
            let [load_bias, name_address, dynamic_section_address, next, _] = self.read_words(memory, entry_address)?;
            let name = memory.read_c_string(name_address).ok()?;
            // gdb reads strings in chunks, which may extend past the end.
            self.address_ranges.push(name_address..name_address + name.len() as u64 + 64);
            if self.main_entry_address.is_none() {
                self.main_entry_address = Some(entry_address);
            } else if !name.is_empty()
                && let Ok(file) = node.resolve_before_start(&working_directory, &name)
                && file.is_regular_file()
            {
                let name = PathBuf::from(OsStr::from_bytes(&name));
                let is_on_host = name.is_absolute() && name.canonicalize().is_ok_and(|path| path == file.path());
                let host_path = (!is_on_host).then(|| file.path());
                self.libraries.push(Library { name, host_path, entry_address, load_bias, dynamic_section_address });
            }
            entry_address = next;
        }
        Some(())
    }

    /// Returns the address of `r_debug`, which the dynamic linker stores in the executable's dynamic section.
    fn find_r_debug(&mut self, tid: Pid) -> Option<u64> {
        let (memory, auxv) = (Memory(tid), read_auxv(tid));
        let auxv_value = |key| {
            let entry = auxv.as_chunks::<16>().0.iter().find(|&entry| word_at(entry, 0) == key);
            entry.map(|entry| word_at(entry, 1))
        };
        let headers_address = auxv_value(libc::AT_PHDR)?;
        let (mut load_bias, mut dynamic_address) = (0, None);
        for index in 0..auxv_value(libc::AT_PHNUM)? {
            let [type_and_flags, _, address, ..] =
                self.read_words::<7>(memory, headers_address + index * PROGRAM_HEADER_BYTES)?;
            match type_and_flags as u32 {
                libc::PT_PHDR => load_bias = headers_address.wrapping_sub(address),
                libc::PT_DYNAMIC => dynamic_address = Some(address),
                _ => {}
            }
        }
        let dynamic_address = dynamic_address?.wrapping_add(load_bias);
        let mut r_debug_address = None;
        for index in 0..MAX_LIST_ENTRIES as u64 {
            match self.read_words(memory, dynamic_address.wrapping_add(16 * index))? {
                [0, _] => break,
                [DT_DEBUG, address] => r_debug_address = Some(address),
                _ => {}
            }
        }
        r_debug_address
    }

    /// Reads consecutive words, and records their addresses.
    fn read_words<const N: usize>(&mut self, memory: Memory, address: u64) -> Option<[u64; N]> {
        let words = memory.read_words(address).ok()?;
        self.address_ranges.push(address..address + 8 * N as u64);
        Some(words)
    }
}

/// Returns the little-endian 64-bit word with the given index.
pub(super) fn word_at(bytes: &[u8], index: usize) -> u64 {
    u64::from_le_bytes(bytes[8 * index..][..8].try_into().expect("eight bytes"))
}

/// Returns the auxiliary vector of a thread's process.
pub(super) fn read_auxv(tid: Pid) -> Vec<u8> {
    fs::read(format!("/proc/{tid}/auxv")).unwrap_or_default()
}

/// Returns a host path of the executable of a thread's process. For a deleted executable, the path is in `/proc`.
pub(super) fn executable_path(tid: Pid) -> PathBuf {
    let link = PathBuf::from(format!("/proc/{tid}/exe"));
    fs::read_link(&link).ok().filter(|path| path.exists()).unwrap_or(link)
}

/// Returns the arguments with which gdb finds the sources of a program that was compiled on a node. `node_dir` is the
/// node's directory, if it will still exist when gdb runs.
pub(super) fn source_arguments(node: &Node, node_dir: Option<&Path>) -> Vec<OsString> {
    let project = node.resolve_before_start(&node.dir, PROJECT_DIRECTORY.as_bytes()).ok();
    let project_dir = project.filter(|project| project.file_type().is_some()).map(|project| project.logical_path);
    let quote = |dir: &Path| format!("\"{}\"", dir.to_string_lossy().replace('\\', r"\\").replace('"', r#"\""#));
    let directories: Vec<String> = node_dir.into_iter().chain(project_dir.as_deref()).map(quote).collect();
    let mut arguments = vec!["-iex".into(), format!("directory $cdir {}", directories.join(" ")).into()];
    if let Some(project_dir) = project_dir {
        arguments
            .extend(["-iex".into(), format!("set substitute-path {PROJECT_DIRECTORY} {}", quote(&project_dir)).into()]);
    }
    arguments
}
