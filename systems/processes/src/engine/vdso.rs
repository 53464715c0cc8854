//! Locates and patches the clock functions of the vDSO. The vDSO is a small library that the kernel maps into every
//! program, so that programs can read clocks without a system call.

use std::collections::BTreeMap;

use nix::errno::Errno;
use nix::unistd::Pid;
use object::LittleEndian;
use object::elf::{FileHeader64, SHT_DYNSYM};
use object::read::elf::{FileHeader, Sym};

use crate::engine::Memory;
use crate::engine::arch::{self, CLOCK_CODE_ADDRESS, CLOCK_FUNCTIONS};
use crate::engine::start::poke;

type ElfHeader = FileHeader64<LittleEndian>;

/// Patches the vDSO of each new program so that the program reads its node's virtual clock.
#[derive(Debug, Default)]
pub(crate) struct Vdso {
    // The kernel maps the same image into every process, so the symbols are read only from the first program.
    symbol_offsets: Option<BTreeMap<String, u64>>,
}

impl Vdso {
    /// Patches the vDSO's clock functions so that they jump to the engine's clock code. The vDSO is mapped at `base`,
    /// and the thread must be stopped.
    pub(crate) fn redirect_clock_functions(&mut self, tid: Pid, base: u64) -> Result<(), Errno> {
        let offsets = match &mut self.symbol_offsets {
            Some(offsets) => offsets,
            cache => cache.insert(parse_symbols(&read_image(Memory(tid), base)?).map_err(|_| Errno::ENOEXEC)?),
        };
        for (name, replacement_offset) in CLOCK_FUNCTIONS {
            if let Some(offset) = offsets.get(name) {
                poke(tid, base + offset, &arch::encode_jump(CLOCK_CODE_ADDRESS + replacement_offset))?;
            }
        }
        Ok(())
    }
}

/// Copies the vDSO at address `base`. The vDSO is a complete ELF file that ends with its section headers: see vdso(7).
fn read_image(memory: Memory, base: u64) -> Result<Vec<u8>, Errno> {
    let bytes = memory.read_bytes(base, size_of::<ElfHeader>())?;
    let header = ElfHeader::parse(&*bytes).map_err(|_| Errno::ENOEXEC)?;
    let section_table_bytes = usize::from(header.e_shnum(LittleEndian)) * usize::from(header.e_shentsize(LittleEndian));
    memory.read_bytes(base, header.e_shoff(LittleEndian) as usize + section_table_bytes)
}

/// Returns the offset of each dynamic symbol from the start of the image.
fn parse_symbols(image: &[u8]) -> object::Result<BTreeMap<String, u64>> {
    let symbols = ElfHeader::parse(image)?.sections(LittleEndian, image)?.symbols(LittleEndian, image, SHT_DYNSYM)?;
    let mut offsets = BTreeMap::new();
    for symbol in symbols.iter() {
        let name = symbols.symbol_name(LittleEndian, symbol)?;
        offsets.insert(String::from_utf8_lossy(name).into_owned(), symbol.st_value(LittleEndian));
    }
    Ok(offsets)
}
