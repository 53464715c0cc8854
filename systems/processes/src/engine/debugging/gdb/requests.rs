//! Responds to gdb's requests while the debugged process is stopped.

use std::fmt::Write;
use std::fs;

use super::connection::{MAX_PACKET_BYTES, parse_numbers};
use super::watchpoints::{self, Watchpoint};
use super::{Stop, Target};
use crate::engine::debugging::image::{self, LinkMap};
use crate::engine::debugging::registers::RegisterFile;
use crate::engine::{Engine, Memory, Thread, sys};

const FEATURES: &str = "QStartNoAckMode+;swbreak+;exec-events+;vContSupported+;qXfer:features:read+;qXfer:auxv:read+;\
                        qXfer:threads:read+;qXfer:libraries-svr4:read+;qXfer:siginfo:read+";

/// A target description without registers, which selects gdb's default registers.
const TARGET_XML: &str = "<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>";

/// The symbol under which glibc tells debuggers the offset of `link_map::l_tls_modid`.
const TLS_DESCRIPTOR_SYMBOL: &[u8] = b"_thread_db_link_map_l_tls_modid";

const OK: &str = "OK";
const ERROR: &str = "E01";
const UNSUPPORTED: &str = "";

impl Engine {
    /// Responds to requests until gdb resumes the process or disconnects.
    pub(super) fn serve_requests(&self, target: &mut Target, stop: &Stop) {
        target.selected_thread = stop.thread;
        while let Some(request) = target.connection.receive() {
            if let Some(actions) = request.strip_prefix("vCont;") {
                return target.apply_resume_actions(actions);
            }
            let response = match request.strip_prefix("qXfer:") {
                Some(arguments) => self.transfer_object(target, arguments),
                None => self.respond(target, stop, &request).map(String::into_bytes),
            };
            // A request to kill the process has no response.
            if request != "k" {
                target.connection.send(response.as_deref().unwrap_or(ERROR.as_bytes()));
            }
            if matches!(&*request, "k" | "D") {
                target.connection.close();
            }
        }
    }

    /// Returns the response to a request, or `None` if the request is invalid or has failed.
    fn respond(&self, target: &mut Target, stop: &Stop, request: &str) -> Option<String> {
        let name_length = if request.starts_with(['q', 'Q', 'v']) { request.find([':', ',']) } else { Some(1) };
        let (name, arguments) = request.split_at_checked(name_length.unwrap_or(request.len()))?;
        let response = match name {
            "?" => return Some(stop.to_packet()),
            "qSupported" => return Some(format!("PacketSize={MAX_PACKET_BYTES:x};{FEATURES}")),
            "QStartNoAckMode" => {
                target.connection.sends_acknowledgments = false;
                OK
            }
            "vCont?" => "vCont;c;C;s;S",
            "qAttached" => "1",
            "qC" => return Some(format!("QC{:x}", stop.thread)),
            "D" | "k" => OK,
            "H" => {
                if let Some(tid) = arguments.strip_prefix('g').and_then(parse_thread_id) {
                    target.selected_thread = tid;
                }
                OK
            }
            "T" => self.debugged_thread(target, parse_thread_id(arguments)?).map(|_| OK)?,
            "g" => {
                let registers = self.visible_registers(self.debugged_thread(target, target.selected_thread)?).ok()?;
                return Some(hex::encode(registers.to_gdb_order()));
            }
            "P" if !stop.allows_register_writes || target.selected_thread != stop.thread => {
                "E.netsplit can change registers and call functions only in a thread that hit a breakpoint"
            }
            "P" => self.write_register(target, arguments).map(|()| OK)?,
            "m" => {
                let [address, length] = parse_numbers(arguments)?;
                let bytes = target.memory.read(address, (length as usize).min(MAX_PACKET_BYTES / 2));
                return (!bytes.is_empty()).then(|| hex::encode(&bytes));
            }
            "M" => {
                let (range, data) = arguments.split_once(':')?;
                let [address, _] = parse_numbers(range)?;
                target.memory.write(address, &hex::decode(data).ok()?).ok().map(|()| OK)?
            }
            "Z" | "z" => self.change_breakpoint(target, name == "Z", parse_numbers(arguments)?)?,
            "qSymbol" => return target.look_up_symbols(arguments),
            "qGetTLSAddr" => {
                let address = self.thread_local_address(target, parse_numbers(arguments.get(1..)?)?)?;
                return Some(format!("{address:x}"));
            }
            "qRcmd" => {
                let is_time = hex::decode(arguments.get(1..)?).ok()? == b"time";
                let line = if is_time { self.time_text() } else { "`monitor time` prints the simulated time.".into() };
                target.connection.print_line(&line);
                OK
            }
            _ => UNSUPPORTED,
        };
        Some(response.to_owned())
    }

    fn debugged_thread(&self, target: &Target, virtual_tid: i32) -> Option<&Thread> {
        let thread = &self.tasks[self.tasks.find_thread(target.node, virtual_tid).ok()?];
        (thread.process == target.process).then_some(thread)
    }

    /// Handles `NUMBER=VALUE`.
    fn write_register(&self, target: &Target, arguments: &str) -> Option<()> {
        let (number, value) = arguments.split_once('=')?;
        let tid = self.debugged_thread(target, target.selected_thread)?.tid;
        let mut registers = RegisterFile::read(tid).ok()?;
        registers.set_gdb_register(usize::from_str_radix(number, 16).ok()?, &hex::decode(value).ok()?)?;
        registers.write(tid).ok()
    }

    /// Inserts or removes a breakpoint or a watchpoint.
    fn change_breakpoint(
        &self,
        target: &mut Target,
        is_insertion: bool,
        [kind, address, length]: [u64; 3],
    ) -> Option<&'static str> {
        const BREAKPOINT: u64 = 0;
        const WRITE_WATCHPOINT: u64 = 2;
        const ACCESS_WATCHPOINT: u64 = 4;
        match (kind, is_insertion) {
            (BREAKPOINT, true) => {
                target.memory.read(address, 1).first()?;
                target.breakpoints.insert(address);
            }
            (BREAKPOINT, false) => drop(target.breakpoints.remove(&address)),
            (WRITE_WATCHPOINT | ACCESS_WATCHPOINT, true) => {
                let added = Watchpoint::split(address, length, kind == ACCESS_WATCHPOINT)?;
                let count = target.watchpoints.len() + added.len();
                self.live_threads(target.process).all(|thread| watchpoints::has_room(thread, count)).then_some(())?;
                target.watchpoints.extend(added);
            }
            (WRITE_WATCHPOINT | ACCESS_WATCHPOINT, false) => {
                for removed in Watchpoint::split(address, length, kind == ACCESS_WATCHPOINT)? {
                    let index = target.watchpoints.iter().position(|watchpoint| *watchpoint == removed)?;
                    target.watchpoints.remove(index);
                }
            }
            _ => return Some(UNSUPPORTED),
        }
        Some(OK)
    }

    /// Returns the address of a thread-local variable, which glibc stores in the thread's dynamic thread vector (DTV).
    fn thread_local_address(&self, target: &Target, [tid, offset, link_map_address]: [u64; 3]) -> Option<u64> {
        const DTV_ENTRY_BYTES: u64 = 16;
        let thread = self.debugged_thread(target, tid as i32)?;
        let memory = Memory(thread.tid);
        let read = |base: u64, offset: u64| memory.read_u64(base.wrapping_add(offset)).ok();
        let module_id = if link_map_address == 0 {
            1
        } else {
            let field_offset = memory.read_u32(target.tls_descriptor_address?.wrapping_add(8)).ok()?;
            read(link_map_address, u64::from(field_offset))?
        };
        let dtv = read(RegisterFile::read(thread.tid).ok()?.thread_pointer(), 8)?;
        let module_count = read(dtv, DTV_ENTRY_BYTES.wrapping_neg())?;
        let block = read(dtv, module_id.wrapping_mul(DTV_ENTRY_BYTES))?;
        let is_allocated = (1..=module_count).contains(&module_id) && block != 0 && block != u64::MAX;
        is_allocated.then(|| block.wrapping_add(offset))
    }

    /// Handles `OBJECT:read:ANNEX:OFFSET,LENGTH`, which reads part of a document.
    fn transfer_object(&self, target: &Target, arguments: &str) -> Option<Vec<u8>> {
        let [object, "read", _, range] = arguments.split(':').collect::<Vec<_>>()[..] else { return Some(Vec::new()) };
        let any_thread = self.live_threads(target.process).next()?;
        let document = match object {
            "features" => TARGET_XML.into(),
            "auxv" => image::read_auxv(any_thread.tid),
            "threads" => self.thread_list(target).into_bytes(),
            "libraries-svr4" => library_list(&LinkMap::read(&self.nodes[target.node.0], any_thread.tid)).into_bytes(),
            "siginfo" => sys::siginfo(self.debugged_thread(target, target.selected_thread)?.tid).ok()?.0.to_vec(),
            _ => return Some(Vec::new()),
        };
        let [offset, length] = parse_numbers(range)?;
        let rest = document.get(offset as usize..).unwrap_or_default();
        // Escaping can double the size of the response.
        let part = &rest[..rest.len().min(length as usize).min(MAX_PACKET_BYTES / 4)];
        Some([if part.len() == rest.len() { b"l" } else { b"m" }, part].concat())
    }

    fn thread_list(&self, target: &Target) -> String {
        let mut xml = String::from("<threads>");
        for thread in self.live_threads(target.process) {
            let name = fs::read_to_string(format!("/proc/{}/comm", thread.tid)).unwrap_or_default();
            write!(xml, r#"<thread id="{:x}" name="{}"/>"#, thread.virtual_tid, escape_xml(&name))
                .expect("writing to memory does not fail");
        }
        xml + "</threads>"
    }
}

impl Target {
    /// Applies the actions of `vCont`, such as `s:1f;c`. Signals in the actions are ignored, because the simulation
    /// determines which signals a process receives.
    fn apply_resume_actions(&mut self, actions: &str) {
        let thread_of = |action: &str| parse_thread_id(action.split_once(':')?.1);
        let step_action = actions.split(';').find(|action| action.starts_with(['s', 'S']));
        self.stepping_thread = step_action.map(|action| thread_of(action).unwrap_or(self.selected_thread));
        self.only_thread = if actions.contains(';') { None } else { thread_of(actions) };
    }

    /// Handles `:VALUE:NAME`, with which gdb offers to look up symbols or returns the value of a symbol.
    fn look_up_symbols(&mut self, arguments: &str) -> Option<String> {
        let (value, name) = arguments.get(1..)?.split_once(':')?;
        if name.is_empty() && self.tls_descriptor_address.is_none() {
            return Some(format!("qSymbol:{}", hex::encode(TLS_DESCRIPTOR_SYMBOL)));
        }
        self.tls_descriptor_address = self.tls_descriptor_address.or(u64::from_str_radix(value, 16).ok());
        Some(OK.to_owned())
    }
}

/// Lists the libraries under their paths on the host. gdb 13 requires the ID of the linker namespace.
fn library_list(link_map: &LinkMap) -> String {
    let main_attribute = link_map.main_entry_address.map(|address| format!(r#" main-lm="{address:#x}""#));
    let mut xml = format!(r#"<library-list-svr4 version="1.0"{}>"#, main_attribute.unwrap_or_default());
    for library in &link_map.libraries {
        write!(
            xml,
            r#"<library name="{}" lm="{:#x}" l_addr="{:#x}" l_ld="{:#x}" lmid="0x0"/>"#,
            escape_xml(&library.host_path.as_ref().unwrap_or(&library.name).to_string_lossy()),
            library.entry_address,
            library.load_bias,
            library.dynamic_section_address
        )
        .expect("writing to memory does not fail");
    }
    xml + "</library-list-svr4>"
}

/// Parses the ID of one thread. Returns `None` for 0 and -1, which mean any thread and all threads.
fn parse_thread_id(text: &str) -> Option<i32> {
    i32::from_str_radix(text, 16).ok().filter(|&tid| tid > 0)
}

/// Escapes the value of an attribute, and removes its control characters.
fn escape_xml(text: &str) -> String {
    text.replace(char::is_control, "").replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}
