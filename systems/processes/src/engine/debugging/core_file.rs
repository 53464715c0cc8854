//! Writes a core dump of a stopped process, in the format that Linux uses. See `core(5)` and `elf(5)`.
//!
//! The dump contains only the pages that the process has modified. gdb reads the remaining pages from the executable
//! and the libraries.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use nix::libc;
use nix::unistd::Pid;

use super::image::{self, AddressSpace, LinkMap, word_at};
use super::registers::RegisterFile;
use crate::debugging::CoreContents;
use crate::engine::Process;
use crate::engine::siginfo::Siginfo;

const PAGE_BYTES: u64 = 4096;

/// The maximum amount of memory in a core dump, in pages.
const MAX_PAGES: usize = (512 << 20) / PAGE_BYTES as usize;

/// The maximum size of the innermost part of each stack, which takes precedence over other memory.
const MAX_STACK_BYTES: u64 = 1 << 20;

/// The number of bytes below the stack pointer that a function may use.
const RED_ZONE_BYTES: u64 = 128;

/// The maximum total size of the mappings that are searched for modified pages. Sanitizers reserve terabytes.
const MAX_SEARCHED_BYTES: u64 = 128 << 30;

/// The maximum number of memory segments. The ELF header stores the count in 16 bits.
const MAX_SEGMENTS: usize = 65_000;

/// The bits of an entry in `/proc/<pid>/pagemap`.
const PAGE_PRESENT: u64 = 1 << 63;
const PAGE_SWAPPED: u64 = 1 << 62;
const PAGE_FILE_OR_SHARED: u64 = 1 << 61;

const NT_SIGINFO: i32 = 0x5349_4749;
const ELF_HEADER_BYTES: u16 = 64;
const PROGRAM_HEADER_BYTES: u16 = 56;

/// The process that a core dump describes.
pub(super) struct CoreSource<'a> {
    /// The host ID of the crashing thread.
    pub(super) tid: Pid,
    pub(super) process: &'a Process,
    pub(super) info: &'a Siginfo,
    /// The virtual ID and the registers of each thread, starting with the crashing thread.
    pub(super) threads: Vec<(i32, RegisterFile)>,
    /// The stack pointer of the code that the crashing thread's signal handler interrupted.
    pub(super) interrupted_stack_pointer: Option<u64>,
    pub(super) link_map: &'a LinkMap,
}

/// A readable line of `/proc/<pid>/maps`.
#[derive(Debug)]
struct Mapping {
    addresses: Range<u64>,
    /// The permissions as `PF_*` flags.
    flags: u32,
    kind: MappingKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MappingKind {
    /// Private memory, in which an untouched page is zero.
    Anonymous,
    PrivateFile,
    Shared,
    Vdso,
}

/// A `PT_LOAD` segment. The memory between `stored_bytes` and `memory_bytes` is zero.
#[derive(Debug, PartialEq, Eq)]
struct Segment {
    address: u64,
    stored_bytes: u64,
    memory_bytes: u64,
    flags: u32,
}

/// The addresses of the pages to store.
#[derive(Default)]
struct PageSet {
    pages: BTreeSet<u64>,
    is_truncated: bool,
}

impl PageSet {
    fn insert(&mut self, addresses: Range<u64>) {
        for page in (addresses.start & !(PAGE_BYTES - 1)..addresses.end).step_by(PAGE_BYTES as usize) {
            if self.pages.len() == MAX_PAGES {
                self.is_truncated = true;
                return;
            }
            self.pages.insert(page);
        }
    }

    /// Adds the pages of a mapping that gdb cannot read from a file.
    fn insert_modified_pages(&mut self, mapping: &Mapping, pagemap: Option<&File>) {
        const CHUNK_BYTES: u64 = 4096 * PAGE_BYTES;
        for start in mapping.addresses.clone().step_by(CHUNK_BYTES as usize) {
            let end = mapping.addresses.end.min(start + CHUNK_BYTES);
            let mut entries = vec![0; ((end - start) / PAGE_BYTES * 8) as usize];
            if pagemap.is_none_or(|file| file.read_exact_at(&mut entries, start / PAGE_BYTES * 8).is_err()) {
                self.insert(start..end);
                continue;
            }
            for (index, page) in (start..end).step_by(PAGE_BYTES as usize).enumerate() {
                let entry = word_at(&entries, index);
                let is_in_file = mapping.kind == MappingKind::PrivateFile && entry & PAGE_FILE_OR_SHARED != 0;
                if entry & (PAGE_PRESENT | PAGE_SWAPPED) != 0 && !is_in_file {
                    self.insert(page..page + PAGE_BYTES);
                }
            }
        }
    }
}

/// Writes a core dump that only the user can read. Returns whether the size limit caused memory to be omitted.
pub(super) fn write(source: &CoreSource<'_>, contents: CoreContents, path: &Path) -> io::Result<bool> {
    let maps = fs::read(format!("/proc/{}/maps", source.tid))?;
    let mappings: Vec<Mapping> = String::from_utf8_lossy(&maps).lines().filter_map(parse_mapping).collect();
    let PageSet { pages, is_truncated } = select_pages(source, &mappings, contents);
    // Omitted memory must be unreadable instead of zero.
    let has_all_modified_pages = contents == CoreContents::Full && !is_truncated;
    let mut segments = build_segments(&mappings, &pages, has_all_modified_pages);
    let is_truncated = is_truncated || segments.len() > MAX_SEGMENTS;
    segments.truncate(MAX_SEGMENTS);

    let memory = AddressSpace::open(source.tid)?;
    let mut file = BufWriter::new(File::options().write(true).create_new(true).mode(0o600).open(path)?);
    file.write_all(&encode_headers(&segments, &encode_notes(source)))?;
    for segment in &segments {
        for page in (segment.address..segment.address + segment.stored_bytes).step_by(PAGE_BYTES as usize) {
            // A page past the end of its file is unreadable.
            let mut bytes = memory.read(page, PAGE_BYTES as usize);
            bytes.resize(PAGE_BYTES as usize, 0);
            file.write_all(&bytes)?;
        }
    }
    file.flush()?;
    Ok(is_truncated)
}

fn parse_mapping(line: &str) -> Option<Mapping> {
    let mut fields = line.split_ascii_whitespace();
    let ((start, end), permissions) = (fields.next()?.split_once('-')?, fields.next()?);
    let (inode, name) = (fields.nth(2)?, fields.next().unwrap_or_default());
    if !permissions.starts_with('r') || name.starts_with("[vvar") || name == "[vsyscall]" {
        return None;
    }
    let kind = match (name, inode) {
        ("[vdso]", _) => MappingKind::Vdso,
        _ if permissions.ends_with('s') => MappingKind::Shared,
        (_, "0") => MappingKind::Anonymous,
        _ => MappingKind::PrivateFile,
    };
    let flag = |letter, flag| if permissions.contains(letter) { flag } else { 0 };
    Some(Mapping {
        addresses: u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?,
        flags: libc::PF_R | flag('w', libc::PF_W) | flag('x', libc::PF_X),
        kind,
    })
}

/// Selects the pages to store, starting with the pages that a backtrace needs.
fn select_pages(source: &CoreSource<'_>, mappings: &[Mapping], contents: CoreContents) -> PageSet {
    let mut pages = PageSet::default();
    source.link_map.address_ranges.iter().for_each(|addresses| pages.insert(addresses.clone()));
    let vdso = mappings.iter().filter(|mapping| mapping.kind == MappingKind::Vdso);
    vdso.for_each(|mapping| pages.insert(mapping.addresses.clone()));
    let stack_pointers = source.threads.iter().map(|(_, registers)| registers.stack_pointer());
    for stack_pointer in source.interrupted_stack_pointer.into_iter().chain(stack_pointers) {
        // After a stack overflow, the stack pointer is below the mapping.
        if let Some(Mapping { addresses, .. }) = mappings.iter().find(|mapping| mapping.addresses.end > stack_pointer) {
            let start = addresses.start.max(stack_pointer.saturating_sub(RED_ZONE_BYTES));
            pages.insert(start..addresses.end.min(start + MAX_STACK_BYTES));
        }
    }
    if contents == CoreContents::Backtrace {
        return pages;
    }
    // Code in files is modified only by the engine's patches. Small mappings, such as global variables, come first.
    let is_code = |mapping: &Mapping| mapping.kind == MappingKind::PrivateFile && mapping.flags & libc::PF_X != 0;
    let mut mappings: Vec<&Mapping> = mappings.iter().filter(|mapping| !is_code(mapping)).collect();
    mappings.sort_by_key(|mapping| mapping.addresses.end - mapping.addresses.start);
    let (pagemap, mut searched_bytes) = (File::open(format!("/proc/{}/pagemap", source.tid)).ok(), 0);
    for mapping in mappings {
        searched_bytes += mapping.addresses.end - mapping.addresses.start;
        pages.is_truncated |= searched_bytes > MAX_SEARCHED_BYTES;
        if pages.is_truncated {
            break;
        }
        pages.insert_modified_pages(mapping, pagemap.as_ref());
    }
    pages
}

/// Joins adjacent pages into segments. With `has_all_modified_pages`, the gaps in anonymous memory are declared zero.
fn build_segments(mappings: &[Mapping], pages: &BTreeSet<u64>, has_all_modified_pages: bool) -> Vec<Segment> {
    let mut segments = Vec::new();
    for Mapping { addresses, flags, kind } in mappings {
        let has_zero_gaps = has_all_modified_pages && *kind == MappingKind::Anonymous;
        let empty_segment = |address| Segment { address, stored_bytes: 0, memory_bytes: 0, flags: *flags };
        let mut finish = |segment: Segment, next_address: u64| {
            let memory_bytes = if has_zero_gaps { next_address - segment.address } else { segment.stored_bytes };
            if memory_bytes > 0 {
                segments.push(Segment { memory_bytes, ..segment });
            }
        };
        let mut segment = empty_segment(addresses.start);
        for &page in pages.range(addresses.clone()) {
            if page != segment.address + segment.stored_bytes {
                finish(std::mem::replace(&mut segment, empty_segment(page)), page);
            }
            segment.stored_bytes += PAGE_BYTES;
        }
        finish(segment, addresses.end);
    }
    segments
}

/// Encodes the notes that describe the process and its threads. The offsets are those of `<sys/procfs.h>`.
fn encode_notes(source: &CoreSource<'_>) -> Vec<u8> {
    let mut notes = Vec::new();
    let mut add_note = |note_type: i32, data: &[u8]| {
        notes.extend([5, data.len() as i32, note_type].into_iter().flat_map(i32::to_le_bytes));
        notes.extend(b"CORE\0\0\0\0");
        notes.extend(data);
        notes.resize(notes.len().next_multiple_of(4), 0);
    };
    let put = |target: &mut [u8], bytes: &[u8]| target.iter_mut().zip(bytes).for_each(|(slot, byte)| *slot = *byte);
    for (index, (virtual_tid, registers)) in source.threads.iter().enumerate() {
        let mut prstatus = [0; 336];
        put(&mut prstatus[12..14], &source.info.signal().to_le_bytes());
        put(&mut prstatus[32..], &virtual_tid.to_le_bytes());
        put(&mut prstatus[112..], registers.general());
        add_note(libc::NT_PRSTATUS, &prstatus);
        if index == 0 {
            let mut prpsinfo = [0; 136];
            put(&mut prpsinfo[24..], &source.process.virtual_pid.to_le_bytes());
            put(&mut prpsinfo[40..55], source.process.program_name.as_bytes());
            put(&mut prpsinfo[56..135], super::command_line(source.tid).as_bytes());
            add_note(libc::NT_PRPSINFO, &prpsinfo);
            add_note(NT_SIGINFO, &source.info.0);
            add_note(libc::NT_AUXV, &image::read_auxv(source.tid));
        }
        add_note(libc::NT_PRFPREG, registers.floating_point());
    }
    notes
}

/// Encodes everything that precedes the contents of the segments.
fn encode_headers(segments: &[Segment], notes: &[u8]) -> Vec<u8> {
    let header_count = segments.len() as u16 + 1;
    let mut bytes = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0".to_vec();
    bytes.extend([libc::ET_CORE, libc::EM_X86_64, 1, 0].into_iter().flat_map(u16::to_le_bytes));
    bytes.extend([0, u64::from(ELF_HEADER_BYTES), 0].into_iter().flat_map(u64::to_le_bytes));
    bytes.extend([0, 0, ELF_HEADER_BYTES, PROGRAM_HEADER_BYTES, header_count, 0, 0, 0].map(u16::to_le_bytes).concat());
    let mut add_header = |segment_type: u32, offset: u64, segment: &Segment, alignment: u64| {
        bytes.extend([segment_type, segment.flags].into_iter().flat_map(u32::to_le_bytes));
        let words = [offset, segment.address, 0, segment.stored_bytes, segment.memory_bytes, alignment];
        bytes.extend(words.into_iter().flat_map(u64::to_le_bytes));
    };
    let notes_offset = u64::from(ELF_HEADER_BYTES) + u64::from(header_count) * u64::from(PROGRAM_HEADER_BYTES);
    let notes_segment = Segment { address: 0, stored_bytes: notes.len() as u64, memory_bytes: 0, flags: 0 };
    add_header(libc::PT_NOTE, notes_offset, &notes_segment, 4);
    let contents_offset = (notes_offset + notes.len() as u64).next_multiple_of(PAGE_BYTES);
    let mut offset = contents_offset;
    for segment in segments {
        add_header(libc::PT_LOAD, offset, segment, PAGE_BYTES);
        offset += segment.stored_bytes;
    }
    bytes.extend(notes);
    bytes.resize(contents_offset as usize, 0);
    bytes
}
