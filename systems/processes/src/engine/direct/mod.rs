//! System calls that a program makes without a stop, which costs most of the time of a run.
//!
//! Reading and writing where nobody waits has no other effect than the kernel's. Once a place in the code has called for that often, its
//! `syscall` becomes a jump to a [stub](code), which makes the call at an address that the filter lets through, if the engine has said
//! that this descriptor needs no look. The engine counts these calls as if each had stopped: runs are the same with and without them.

mod code;

use std::collections::BTreeMap;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Call, Fault};
use crate::engine::connections::{Connection, State};
use crate::engine::descriptors::{Descriptor, Kind};
use crate::engine::direct::code::{
    JUMP_BYTES, NEAR, Purpose, SITE_BYTES, STUBS, Stub, ZONE_BYTES, has_branch, zone_near,
};
pub(crate) use crate::engine::direct::code::{allowed, is_in_stub};
use crate::engine::memory::Memory;
use crate::engine::poll::FREE_LOOKS;
use crate::engine::processor::Registers;
use crate::engine::start::poke;
use crate::engine::tasks::{ProcessId, Thread, ThreadId, Wait};
use crate::error::Error;
use crate::program::NodeId;

/// Before, a jump costs more than it saves.
const OFTEN: u32 = 50;

/// Descriptors from here on always have a look.
pub(crate) const DESCRIPTORS: usize = 1024;

/// What reads, what looks whether something is ready, what asks for a number, and what else may be done without a stop.
pub(crate) const READS: [S; 2] = [S::read, S::readv];
pub(crate) const LOOKS: [S; 2] = [S::epoll_wait, S::epoll_pwait];
const NUMBERS: [S; 2] = [S::getpid, S::gettid];
pub(crate) const OTHERS: [S; 6] = [S::write, S::writev, S::sendto, S::recvfrom, S::sendmsg, S::recvmsg];

/// The places in a program's code that call for reading and writing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sites {
    /// How often each has called; those that were changed are not among them.
    calls: BTreeMap<u64, u32>,
    /// What stood at those that were changed, and the jump that stands there now.
    changed: BTreeMap<u64, ([u8; SITE_BYTES], [u8; JUMP_BYTES])>,
    /// The numbers of all stubs, by what they stand for.
    numbers: BTreeMap<u64, u64>,
    /// How many there are where; the most where there can't be any.
    stubs: BTreeMap<u64, u64>,
}

/// What a node's programs may do without a stop.
#[derive(Debug, Default)]
pub(crate) struct Grant {
    /// So many calls, when the thread went on that runs.
    calls: u64,
    /// Whose descriptors the node's page shows.
    shown: Option<ProcessId>,
}

impl Engine {
    /// A thread goes on: says to its program how many calls need no stop. The next one after `most` has to be seen.
    pub(crate) fn grant(&mut self, id: ThreadId, most: u32, until: Duration) {
        let (node, of) = (self.tasks.threads[&id].node, self.tasks.threads[&id].process);
        let process = self.tasks.processes.get_mut(&of).expect("a live thread has a live process");
        if process.sites.changed.is_empty() {
            return;
        }
        let at = &mut self.nodes[node.0];
        let is_free = at.interleaving.is_none() && process.filters.is_empty() && self.sockets.broken.is_empty();
        if process.descriptors.take_changed() || at.direct.shown != Some(of) {
            at.direct.shown = Some(of);
            let mut bits = [[0_u64; DESCRIPTORS / 64]; 3];
            for (&number, known) in process.descriptors.iter().filter(|(_, known)| known.direct) {
                let (Ok(number), is_file) = (usize::try_from(number), known.kind == Kind::File) else { continue };
                if number < DESCRIPTORS {
                    bits[0][number / 64] |= 1 << (number % 64);
                    bits[1][number / 64] |= u64::from(!is_file) << (number % 64);
                    bits[2][number / 64] |= u64::from(is_file && known.copy.is_none()) << (number % 64);
                }
            }
            at.clock.show_direct(&bits);
        }
        at.direct.calls = if is_free { u64::from(most) } else { 0 };
        let looks = FREE_LOOKS.saturating_sub(self.tasks.threads[&id].empty_looks);
        at.clock.show_numbers(self.tasks.threads[&id].number, process.number);
        at.clock.grant(at.direct.calls, looks, self.sockets.loopback.is_busy(node), until);
    }

    /// How many calls a thread made without a stop since it went on.
    pub(crate) fn take_direct(&mut self, id: ThreadId) -> u32 {
        let Thread { node, process, .. } = self.tasks.threads[&id];
        let at = &mut self.nodes[node.0];
        let granted = std::mem::take(&mut at.direct.calls);
        if granted == 0 {
            return 0;
        }
        if let Some(closed) = at.clock.take_closed() {
            self.tasks.processes.get_mut(&process).map(|process| process.descriptors.remove(&closed));
        }
        let (left, looks) = at.clock.take_grant();
        let thread = self.thread(id);
        if looks != FREE_LOOKS.saturating_sub(thread.empty_looks) {
            thread.empty_looks = FREE_LOOKS - looks;
        }
        (granted - left) as u32
    }

    /// Whether a call closes a file of which nothing is to be remembered.
    pub(crate) fn closes_direct(&self, call: &Call) -> bool {
        let known = self.tasks.processes[&call.process].descriptors.get(&call.int(0));
        call.number == S::close
            && known.is_some_and(|known| known.direct && known.kind == Kind::File && known.copy.is_none())
    }

    /// The kernel makes this call as the program asked, or the answer is always the same. If that is so each time with this descriptor, no
    /// look is needed, and where a place in the code calls often, it gets a jump. Says with which registers the call goes on then.
    pub(crate) fn needs_no_look(&mut self, call: &Call, closes: bool) -> Result<Option<Registers>, Error> {
        let is_looked_at = self.always_looks || self.nodes[call.node.0].interleaving.is_some();
        if is_looked_at || !closes && !self.is_alone(call) {
            return Ok(None);
        }
        let process = self.process(call);
        let site = call.entry.rip - 2;
        let calls = process.sites.calls.entry(site).or_default();
        *calls += 1;
        if *calls != OFTEN {
            return Ok(None);
        }
        match self.change_site(call, site) {
            Err(Fault::End(error)) => Err(error),
            changed => Ok(changed.unwrap_or_default()),
        }
    }

    /// Whether a call may be made without a look with this descriptor from now on, or always.
    fn is_alone(&mut self, call: &Call) -> bool {
        if NUMBERS.contains(&call.number) {
            return true;
        }
        if ![&READS[..], &LOOKS, &OTHERS].into_iter().flatten().any(|call_alone| *call_alone == call.number) {
            return false;
        }
        let Some(known) = self.tasks.processes[&call.process].descriptors.get(&call.int(0)) else { return false };
        let is_direct = self.is_direct(known, call.number);
        if is_direct
            && !known.direct
            && let Some(known) = self.process(call).descriptors.get_mut(&call.int(0))
        {
            known.direct = true;
        }
        is_direct
    }

    fn is_direct(&self, known: &Descriptor, call: S) -> bool {
        let is_plain = |connection: &Connection| {
            connection.state == State::Open && connection.error.is_none() && !connection.stays
        };
        match known.kind {
            Kind::File => READS.contains(&call),
            Kind::Other => LOOKS.contains(&call),
            Kind::Pipe => known.nonblocking,
            Kind::Socket => known.nonblocking && self.sockets.connection(known.inode).is_some_and(is_plain),
            _ => false,
        }
    }

    /// What is read from this socket next has to be seen.
    pub(crate) fn needs_look(&mut self, inode: u64) {
        for process in self.tasks.processes.values_mut() {
            let direct = process.descriptors.iter().any(|(_, known)| known.direct && known.inode == inode);
            if direct {
                let same = process.descriptors.values_mut().filter(|known| known.inode == inode);
                same.for_each(|known| known.direct = false);
            }
        }
    }

    fn change_site(&mut self, call: &Call, site: u64) -> Result<Option<Registers>, Fault> {
        let (Some(zone), Ok(before)) = (zone_near(site), Memory(call.tid).read::<SITE_BYTES>(site)) else {
            return Ok(None);
        };
        let sites = &self.tasks.processes[&call.process].sites;
        let (made, known) = (sites.numbers.get(&site).copied(), sites.stubs.get(&zone).copied());
        let purpose = match call.number {
            S::epoll_wait | S::epoll_pwait => Purpose::Look,
            S::getpid | S::gettid => Purpose::Number,
            _ => Purpose::Transfer,
        };
        let Some(stub) = Stub::new(zone, made.or(known).unwrap_or_default(), site, before, purpose) else {
            return Ok(None);
        };
        let around = Memory(call.tid).bytes(site - NEAR, 2 * NEAR as usize);
        if around.map_or(true, |code| has_branch(&code, site - NEAR, site)) {
            return Ok(None);
        }
        let borrows = |wait: &Option<Wait>| matches!(wait, Some(Wait::Borrower(to)) if *to == call.process);
        if self.tasks.threads.values().any(|thread| borrows(&thread.wait)) || self.others_stand_at(call, site) {
            // Later, maybe.
            self.process(call).sites.calls.remove(&site);
            return Ok(None);
        }
        let count = match known {
            Some(count) => count,
            None => self.make_zone(call, zone)?,
        };
        if made.is_none() && count >= STUBS {
            return Ok(None);
        }
        // One that was made before may have a thread in it.
        let halves = stub.halves.iter().filter(|_| made.is_none()).map(|(address, half)| (*address, &half[..]));
        for (address, bytes) in halves.chain([(site, &stub.jump[..])]) {
            let trouble = |error: Errno| Fault::End(Error::system("patching a system call in a program's code")(error));
            poke(call.tid, address, bytes).map_err(trouble)?;
        }
        let sites = &mut self.process(call).sites;
        if made.is_none() {
            sites.stubs.insert(zone, count + 1);
            sites.numbers.insert(site, count);
        }
        sites.changed.insert(site, (before, stub.jump));
        // The call goes on from the stub.
        Ok(Some(Registers { rip: stub.slow_end, ..call.entry }))
    }

    /// Whether another thread is in the middle of what a jump would replace.
    fn others_stand_at(&self, call: &Call, site: u64) -> bool {
        let middle = site + 1..site + SITE_BYTES as u64;
        let mut others =
            self.tasks.threads.iter().filter(|&(&id, other)| other.process == call.process && id != call.thread);
        others.any(|(_, other)| ptrace::getregs(other.tid).is_ok_and(|registers| middle.contains(&registers.rip)))
    }

    /// Makes room for stubs, and says how many there are. Where something else is there already, there can't be any.
    fn make_zone(&mut self, call: &Call, zone: u64) -> Result<u64, Fault> {
        let access = (libc::PROT_READ | libc::PROT_EXEC) as u64;
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE) as u64;
        let made = self.call_first(call, libc::SYS_mmap as u64, [zone, ZONE_BYTES, access, flags, u64::MAX, 0])?;
        let number = if made as u64 == zone { 0 } else { STUBS };
        self.process(call).sites.stubs.insert(zone, number);
        Ok(number)
    }

    /// Gives the programs of a node their code back. Who is in a stub comes out of it as always.
    pub(crate) fn restore_sites(&mut self, node: NodeId) -> Result<(), Error> {
        for (&id, process) in self.tasks.processes.iter_mut().filter(|(_, process)| process.node == node) {
            let Some(thread) = self.tasks.threads.values().find(|thread| thread.process == id) else { continue };
            process.sites.calls.clear();
            for (site, (before, jump)) in std::mem::take(&mut process.sites.changed) {
                // A library may have gone since, and another be there.
                if Memory(thread.tid).read(site) != Ok(jump) {
                    continue;
                }
                match poke(thread.tid, site, &before) {
                    // The code is gone, or the process is.
                    Ok(()) | Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
                    Err(error) => return Err(Error::system("restoring a program's code")(error)),
                }
            }
        }
        Ok(())
    }
}
