//! Direct calls: system calls that skip the ptrace stop, which otherwise accounts for most of a run's time.
//!
//! Nonblocking reads and writes need nothing from the engine. Once a call site has made enough of them, its `syscall`
//! instruction is replaced with a jump to a [stub](code). If the engine has marked the descriptor as direct, the stub
//! makes the call from an address that the seccomp filter allows. The engine counts direct calls as if each had
//! trapped, so this optimization does not change the result of a run.

mod code;

use std::collections::BTreeMap;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use self::code::{
    BRANCH_SCAN_BYTES, CALL_SITE_BYTES, JUMP_BYTES, MAX_STUBS_PER_ZONE, Stub, StubKind, ZONE_BYTES,
    has_branch_into_site, zone_near,
};
pub(crate) use self::code::{is_in_fast_half, is_in_stub, stub_filter_prefix};
use crate::engine::breakpoints::try_poke;
use crate::engine::connections::{Connection, ConnectionState};
use crate::engine::poll::FREE_EMPTY_POLLS;
use crate::engine::start::poke;
use crate::engine::{
    Call, CallError, CallResult, Descriptor, DescriptorKind, Engine, Memory, ProcessId, Registers, Thread, ThreadId,
};
use crate::{Error, NodeId};

/// The number of calls after which a site is patched. For fewer calls, patching costs more than it saves.
const PATCH_THRESHOLD: u32 = 50;

/// Calls on descriptors at or above this number always trap.
pub(crate) const MAX_DIRECT_FDS: usize = 1024;

/// The system calls that can be direct, in four groups: reads, polls, ID queries and other transfers.
pub(crate) const READ_CALLS: [S; 2] = [S::read, S::readv];
pub(crate) const POLL_CALLS: [S; 2] = [S::epoll_wait, S::epoll_pwait];
const GET_ID_CALLS: [S; 2] = [S::getpid, S::gettid];
pub(crate) const OTHER_TRANSFER_CALLS: [S; 6] = [S::write, S::writev, S::sendto, S::recvfrom, S::sendmsg, S::recvmsg];

/// The call sites in a program's code that are patched or are candidates for patching.
#[derive(Clone, Debug, Default)]
pub(crate) struct CallSites {
    /// The number of eligible calls that have trapped at each site.
    call_counts: BTreeMap<u64, u32>,
    /// The original code of each patched site, and the jump that replaced it.
    patched_sites: BTreeMap<u64, ([u8; CALL_SITE_BYTES], [u8; JUMP_BYTES])>,
    /// The index of each stub within its zone, by call site.
    stub_indexes: BTreeMap<u64, u64>,
    /// The number of stubs in each zone. A zone that could not be mapped counts as full.
    stub_counts: BTreeMap<u64, u64>,
}

impl CallSites {
    /// If `address` is in a stub, returns the address after the `syscall` instruction that the stub replaces.
    pub(crate) fn address_after_call(&self, address: u64) -> Option<u64> {
        let (zone, index) = code::find_stub(address)?;
        let mut stubs = self.stub_indexes.iter();
        stubs.find(|&(&site, &stub)| stub == index && zone_near(site) == Some(zone)).map(|(site, _)| site + 2)
    }
}

/// The direct call budget of a node.
#[derive(Debug, Default)]
pub(crate) struct DirectCallBudget {
    /// The number of direct calls granted when the running thread was last resumed.
    granted_calls: u64,
    /// The process whose descriptor bitmaps are currently in the node's shared page.
    published_process: Option<ProcessId>,
}

impl Engine {
    /// Allows a thread that is about to resume to make up to `max_calls` direct calls before the time `expires_at`.
    /// Later calls trap.
    pub(crate) fn grant_direct_calls(&mut self, thread_id: ThreadId, max_calls: u32, expires_at: Duration) {
        let Thread { node, process: process_id, virtual_tid, empty_poll_count, .. } = self.tasks[thread_id];
        let process = self.tasks.process_mut(process_id);
        if process.call_sites.patched_sites.is_empty() {
            return;
        }
        let node_state = &mut self.nodes[node.0];
        let allows_direct_calls = node_state.interleaving.is_none()
            && process.seccomp_filters.is_empty()
            && self.sockets.reset_on_accept.is_empty();
        if process.descriptors.take_changed() || node_state.direct_budget.published_process != Some(process_id) {
            node_state.direct_budget.published_process = Some(process_id);
            // The bitmaps are, in order: may be read, may be used for other transfers, and may be closed.
            let mut bitmaps = [[0_u64; MAX_DIRECT_FDS / 64]; 3];
            for (&fd, descriptor) in process.descriptors.iter().filter(|(_, descriptor)| descriptor.allows_direct) {
                let (Ok(fd), is_file) = (usize::try_from(fd), descriptor.kind == DescriptorKind::File) else {
                    continue;
                };
                if fd < MAX_DIRECT_FDS {
                    bitmaps[0][fd / 64] |= 1 << (fd % 64);
                    bitmaps[1][fd / 64] |= u64::from(!is_file) << (fd % 64);
                    bitmaps[2][fd / 64] |= u64::from(is_file && descriptor.engine_copy.is_none()) << (fd % 64);
                }
            }
            node_state.clock.publish_direct_fds(&bitmaps);
        }
        node_state.direct_budget.granted_calls = if allows_direct_calls { u64::from(max_calls) } else { 0 };
        let empty_polls_left = FREE_EMPTY_POLLS.saturating_sub(empty_poll_count);
        node_state.clock.publish_ids(virtual_tid, process.virtual_pid);
        node_state.clock.grant_direct_calls(
            node_state.direct_budget.granted_calls,
            empty_polls_left,
            self.sockets.loopback.may_have_data_in_flight(node),
            expires_at,
        );
    }

    /// Revokes a thread's budget, and returns the number of direct calls that it made since it was resumed.
    pub(crate) fn take_direct_call_count(&mut self, thread_id: ThreadId) -> u32 {
        let Thread { node, process, .. } = self.tasks[thread_id];
        let node_state = &mut self.nodes[node.0];
        let granted_calls = std::mem::take(&mut node_state.direct_budget.granted_calls);
        if granted_calls == 0 {
            return 0;
        }
        if let Some(closed_fd) = node_state.clock.take_closed_fd() {
            self.tasks.processes.get_mut(&process).map(|process| process.descriptors.remove(&closed_fd));
        }
        let (calls_left, empty_polls_left) = node_state.clock.revoke_direct_call_budget();
        let thread = self.thread(thread_id);
        if empty_polls_left != FREE_EMPTY_POLLS.saturating_sub(thread.empty_poll_count) {
            thread.empty_poll_count = FREE_EMPTY_POLLS - empty_polls_left;
        }
        (granted_calls - calls_left) as u32
    }

    /// Returns whether the call closes a file that needs no cleanup in the engine.
    pub(crate) fn can_close_directly(&self, call: &Call) -> bool {
        call.number == S::close
            && self.cached_descriptor(call).is_some_and(|descriptor| {
                descriptor.allows_direct && descriptor.kind == DescriptorKind::File && descriptor.engine_copy.is_none()
            })
    }

    /// Considers a call for the direct path. The call must be one that the kernel executes unchanged or that has a
    /// constant result.
    ///
    /// Marks the descriptor as direct if that holds for every such call, and patches the call site once it is hot. If
    /// the site was patched, returns the registers that continue the call in the stub.
    pub(crate) fn try_make_direct(&mut self, call: &Call, is_direct_close: bool) -> Result<Option<Registers>, Error> {
        let must_trap =
            self.direct_calls_disabled || self.nodes[call.node.0].interleaving.is_some() || self.is_debugged(call.node);
        if must_trap || !is_direct_close && !self.mark_direct_if_eligible(call) {
            return Ok(None);
        }
        let process = self.process(call);
        let site = call.entry_registers.rip - 2;
        let call_count = process.call_sites.call_counts.entry(site).or_default();
        *call_count += 1;
        if *call_count != PATCH_THRESHOLD {
            return Ok(None);
        }
        match self.patch_call_site(call, site) {
            Err(CallError::Fatal(error)) => Err(error),
            result => Ok(result.unwrap_or_default()),
        }
    }

    /// Returns whether this call can be direct from now on, and marks its descriptor if so.
    fn mark_direct_if_eligible(&mut self, call: &Call) -> bool {
        if GET_ID_CALLS.contains(&call.number) {
            return true;
        }
        if ![&READ_CALLS[..], &POLL_CALLS, &OTHER_TRANSFER_CALLS].iter().any(|calls| calls.contains(&call.number)) {
            return false;
        }
        let Some(descriptor) = self.cached_descriptor(call) else {
            return false;
        };
        let is_direct = self.is_direct_eligible(descriptor, call.number);
        if is_direct
            && !descriptor.allows_direct
            && let Some(descriptor) = self.process(call).descriptors.get_mut(&call.fd())
        {
            descriptor.allows_direct = true;
        }
        is_direct
    }

    fn is_direct_eligible(&self, descriptor: &Descriptor, syscall: S) -> bool {
        let is_open_remote_connection = |connection: &Connection| {
            connection.state == ConnectionState::Open && connection.error.is_none() && !connection.is_loopback
        };
        match descriptor.kind {
            DescriptorKind::File => READ_CALLS.contains(&syscall),
            DescriptorKind::Other => POLL_CALLS.contains(&syscall),
            DescriptorKind::Pipe => descriptor.nonblocking,
            DescriptorKind::Socket => {
                descriptor.nonblocking
                    && self.sockets.connection(descriptor.inode).is_some_and(is_open_remote_connection)
            }
            _ => false,
        }
    }

    /// Disables direct calls on the socket with this inode, so that the engine sees the next read.
    pub(crate) fn disable_direct_calls(&mut self, inode: u64) {
        for process in self.tasks.processes.values_mut() {
            let has_direct_fd =
                process.descriptors.values().any(|descriptor| descriptor.allows_direct && descriptor.inode == inode);
            if has_direct_fd {
                let duplicates = process.descriptors.values_mut().filter(|descriptor| descriptor.inode == inode);
                duplicates.for_each(|descriptor| descriptor.allows_direct = false);
            }
        }
    }

    /// Replaces the `syscall` at `site` with a jump to a stub. Returns `None` if the site cannot be patched now.
    fn patch_call_site(&mut self, call: &Call, site: u64) -> CallResult<Option<Registers>> {
        let (Some(zone), Ok(original_code)) = (zone_near(site), Memory(call.tid).read::<CALL_SITE_BYTES>(site)) else {
            return Ok(None);
        };
        let sites = &self.tasks[call.process].call_sites;
        let (existing_index, zone_stub_count) =
            (sites.stub_indexes.get(&site).copied(), sites.stub_counts.get(&zone).copied());
        let stub_kind = match call.number {
            S::epoll_wait | S::epoll_pwait => StubKind::Poll,
            S::getpid | S::gettid => StubKind::GetId,
            _ => StubKind::Transfer,
        };
        let Some(stub) =
            Stub::new(zone, existing_index.or(zone_stub_count).unwrap_or_default(), site, original_code, stub_kind)
        else {
            return Ok(None);
        };
        let nearby_code = Memory(call.tid).read_bytes(site - BRANCH_SCAN_BYTES, 2 * BRANCH_SCAN_BYTES as usize);
        if nearby_code.map_or(true, |code| has_branch_into_site(&code, site - BRANCH_SCAN_BYTES, site)) {
            return Ok(None);
        }
        if self.tasks.threads.values().any(|thread| thread.awaits_vfork_child(call.process))
            || self.is_other_thread_in_site(call, site)
        {
            // Reset the count, so that patching is retried later.
            self.process(call).call_sites.call_counts.remove(&site);
            return Ok(None);
        }
        let stub_count = match zone_stub_count {
            Some(stub_count) => stub_count,
            None => self.map_zone(call, zone)?,
        };
        if existing_index.is_none() && stub_count >= MAX_STUBS_PER_ZONE {
            return Ok(None);
        }
        // Do not rewrite an existing stub, because a thread may be executing it.
        let halves =
            stub.halves.iter().filter(|_| existing_index.is_none()).map(|(address, half)| (*address, &half[..]));
        for (address, bytes) in halves.chain([(site, &stub.jump[..])]) {
            poke(call.tid, address, bytes).map_err(Error::system("patching a system call in a program's code"))?;
        }
        let sites = &mut self.process(call).call_sites;
        if existing_index.is_none() {
            sites.stub_counts.insert(zone, stub_count + 1);
            sites.stub_indexes.insert(site, stub_count);
        }
        sites.patched_sites.insert(site, (original_code, stub.jump));
        // The current call returns into the stub.
        Ok(Some(Registers { rip: stub.slow_return_address, ..call.entry_registers }))
    }

    /// Returns whether another thread is stopped inside the instructions that the jump would replace.
    fn is_other_thread_in_site(&self, call: &Call, site: u64) -> bool {
        let patched_range = site + 1..site + CALL_SITE_BYTES as u64;
        let mut other_threads =
            self.tasks.threads.iter().filter(|&(&id, other)| other.process == call.process && id != call.thread);
        other_threads
            .any(|(_, other)| ptrace::getregs(other.tid).is_ok_and(|registers| patched_range.contains(&registers.rip)))
    }

    /// Maps a stub zone and returns its initial stub count. If the address is already in use, the zone is recorded as
    /// full.
    fn map_zone(&mut self, call: &Call, zone: u64) -> CallResult<u64> {
        let prot = (libc::PROT_READ | libc::PROT_EXEC) as u64;
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE) as u64;
        let mapped_address = self.inject_syscall(call, S::mmap, &[zone, ZONE_BYTES, prot, flags, u64::MAX, 0])?;
        let stub_count = if mapped_address as u64 == zone { 0 } else { MAX_STUBS_PER_ZONE };
        self.process(call).call_sites.stub_counts.insert(zone, stub_count);
        Ok(stub_count)
    }

    /// Restores the original code at every patched site on a node. The stubs stay mapped, so a thread inside one
    /// returns normally.
    pub(crate) fn restore_sites(&mut self, node: NodeId) -> Result<(), Error> {
        for (&id, process) in self.tasks.processes.iter_mut().filter(|(_, process)| process.node == node) {
            let Some(thread) = self.tasks.threads.values().find(|thread| thread.process == id) else { continue };
            process.call_sites.call_counts.clear();
            for (site, (original_code, jump)) in std::mem::take(&mut process.call_sites.patched_sites) {
                // The library may have been unmapped and replaced with different code.
                if Memory(thread.tid).read(site) != Ok(jump) {
                    continue;
                }
                try_poke(thread.tid, site, &original_code).map_err(Error::system("restoring a program's code"))?;
            }
        }
        Ok(())
    }
}
