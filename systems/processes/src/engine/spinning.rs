//! Threads that wait for another one without a system call, such as spin locks and busy queues: while one runs, no other could end its wait.
//!
//! When a thread has been silent for long, it is led from instruction to instruction. If its registers come back to where they were, again
//! and again, only others can end its loop, so it waits until its node has done something. When that was found out depends on the real
//! machine, and what comes of it does not: the loop has no memory. From then on a breakpoint tells when a thread of the process comes there.
//!
//! A long loop, or one that counts its rounds without looking at the count, may take locks on its way. It makes way for a while, each time at
//! another place, which hangs on the loop alone.
//!
//! If registers change from round to round, [`crate::engine::endless_loops`] may still prove that the loop cannot end by itself. Such a loop
//! makes way in the same manner, and also continues as soon as the memory that it reads has changed.
//!
//! Any other loop looks like a computation, and no seed determines a point at which to preempt it. So the engine lets
//! it run. Only when it is halfway to being killed for [`Bounds::silence`](crate::Bounds::silence) does the engine preempt it, and report that
//! the run may not replay.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::endless_loops::{Point, Unproven, point, prove_endless, visited_once};
use crate::engine::memory::Memory;
use crate::engine::processor::{PAUSE, RESUME, Registers, reads_flags};
use crate::engine::sys::{self, Stop, Until};
use crate::engine::tasks::{Thread, ThreadId, Wait};
use crate::engine::turn::survives;
use crate::error::Error;

/// The longest loop that gets a breakpoint, in instructions: an interpreter takes hundreds for an empty one. Each further look at a silent
/// thread finds loops that are so much longer.
const LONGEST_LOOP: usize = 1000;

/// A loop whose registers came back so often looks at no counter, not in memory either: comparing it would change the flags.
const ROUNDS: usize = 16;

/// After the first preemption on a node, the run is already nondeterministic. Later preemptions come after this much CPU time.
const REPEATED_PREEMPTION: Duration = Duration::from_secs(1);

/// The missing feature that is reported at a node's first preemption.
pub(crate) const PREEMPTION: &str =
    "deterministic preemption of a long computation without system calls (this run may not replay)";

/// The search for a loop covers at most this many times [`LONGEST_LOOP`] instructions.
const MAX_LOOKS: u32 = 8;

/// A thread that makes way waits for this long.
const WAY: Duration = Duration::from_millis(100);

/// From one place at which a loop makes way to the next: a prime above the length of any, so that each place has its turn.
const STRIDE: usize = 10_007;

/// Processors have no more breakpoints.
const BREAKPOINTS: usize = 4;

/// Where threads of a process wait by spinning, and how many instructions a round takes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Spin {
    place: u64,
    round: usize,
}

/// What becomes of a thread that was led from instruction to instruction.
#[derive(Debug)]
pub(crate) enum Led {
    /// It goes on.
    On,
    /// It waits.
    Waits,
    /// It stopped for another reason, which is still to be seen to.
    Stopped(Pid, Stop),
}

impl Engine {
    /// A thread is silent for long: finds out whether it waits by spinning, and lets it wait then.
    pub(crate) fn look_at_silence(&mut self, id: ThreadId, silent_for: Duration) -> Result<Led, Error> {
        let tid = self.tasks.threads[&id].tid;
        if !self.others_matter(id) {
            return Ok(Led::On);
        }
        self.thread(id).looks = (self.tasks.threads[&id].looks + 1).min(MAX_LOOKS);
        let (longest, memory) = (LONGEST_LOOP * self.tasks.threads[&id].looks as usize, Memory(tid));
        let mut path = vec![registers(tid)?];
        let round = loop {
            if let stopped @ Led::Stopped(..) = self.lead(id, 1)? {
                return Ok(stopped);
            }
            let now = registers(tid)?;
            match path.len() {
                length if is_alike(memory, &now, &path[0]) => break length,
                length if length == longest => return self.look_at_changing_loop(id, &path, silent_for),
                _ => path.push(now),
            }
        };
        let (mut counts, vectors) = (false, vector_registers(tid)?);
        for step in 1..=ROUNDS * round {
            if let stopped @ Led::Stopped(..) = self.lead(id, 1)? {
                return Ok(stopped);
            }
            let now = registers(tid)?;
            if !is_alike(memory, &now, &path[step % round]) {
                return self.look_at_changing_loop(id, &path, silent_for);
            }
            counts |= now != path[step % round];
        }
        // A floating-point or SIMD computation may leave all general registers unchanged.
        if vector_registers(tid)? != vectors {
            return self.look_at_changing_loop(id, &path, silent_for);
        }
        if counts || round > LONGEST_LOOP {
            return self.make_way_in(id, visited_once(path.iter().map(point)), silent_for);
        }
        // Who does not have to wait never comes to the instruction that is made for this.
        let places = || path.iter().map(|registers| registers.rip);
        let pause = places().find(|&place| memory.read(place).is_ok_and(|code| code == PAUSE));
        let place = pause.or(places().max()).expect("the instruction path is not empty");
        while registers(tid)?.rip != place {
            if let stopped @ Led::Stopped(..) = self.lead(id, 1)? {
                return Ok(stopped);
            }
        }
        let spin = Spin { place, round };
        let known = &mut self
            .tasks
            .processes
            .get_mut(&self.tasks.threads[&id].process)
            .expect("a live thread has a live process")
            .spins;
        if known.iter().all(|known| known.place != place) && known.len() < BREAKPOINTS {
            known.push(spin);
        }
        Ok(self.let_spin(id, spin))
    }

    /// Handles a thread whose registers change from round to round of `path`. It makes way if the changes cannot end its loop.
    fn look_at_changing_loop(&mut self, id: ThreadId, path: &[Registers], silent_for: Duration) -> Result<Led, Error> {
        let tid = self.tasks.threads[&id].tid;
        let start = registers(tid)?;
        if !path.iter().any(|before| point(before) == point(&start)) {
            return Ok(self.make_way(id, silent_for));
        }
        // A breakpoint would look like a completed step.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoints = 0;
        let endless = match prove_endless(tid, start) {
            Ok(endless) => endless,
            Err(Unproven::MayEnd) => return Ok(self.make_way(id, silent_for)),
            Err(Unproven::Ended(stop)) => return Ok(Led::Stopped(tid, stop)),
        };
        let led = self.make_way_in(id, endless.points, silent_for)?;
        if matches!(led, Led::Waits) {
            let read = |(address, size)| Some((address, Memory(tid).bytes(address, size).ok()?));
            self.thread(id).spin_inputs = endless.inputs.into_iter().filter_map(read).collect();
        }
        Ok(led)
    }

    /// A thread came to a breakpoint, or waits there: says whether it spins still.
    pub(crate) fn look_at_spin(&mut self, id: ThreadId, spin: Spin) -> Result<Led, Error> {
        let tid = self.tasks.threads[&id].tid;
        let start = registers(tid)?;
        // None of them may stop it on its way round.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoints = 0;
        if let stopped @ Led::Stopped(..) = self.lead(id, spin.round)? {
            return Ok(stopped);
        }
        if registers(tid)? == start && self.others_matter(id) {
            return Ok(self.let_spin(id, spin));
        }
        Ok(Led::On)
    }

    /// The place at which a thread stands, if threads of its process spin there.
    pub(crate) fn known_spin(&self, id: ThreadId) -> Result<Option<Spin>, Error> {
        let thread = &self.tasks.threads[&id];
        let known = &self.tasks.processes[&thread.process].spins;
        if known.is_empty() {
            return Ok(None);
        }
        let place = registers(thread.tid)?.rip;
        Ok(known.iter().find(|spin| spin.place == place).copied())
    }

    /// Sets the breakpoints of a thread that is about to run, and lets it pass the one at which it may stand.
    pub(crate) fn watch_spins(&mut self, id: ThreadId) -> Result<(), Error> {
        let thread = &self.tasks.threads[&id];
        let tid = thread.tid;
        let spins = &self.tasks.processes[&thread.process].spins;
        if spins.len() == thread.breakpoints {
            return Ok(());
        }
        let places: Vec<u64> = spins.iter().map(|spin| spin.place).collect();
        // Where a machine has none, each wait takes its time to be found out.
        sys::set_breakpoints(tid, &places);
        self.thread(id).breakpoints = places.len();
        let start = registers(tid)?;
        if places.contains(&start.rip) {
            survives(ptrace::setregs(tid, Registers { eflags: start.eflags | RESUME, ..start }))?;
        }
        Ok(())
    }

    fn let_spin(&mut self, id: ThreadId, spin: Spin) -> Led {
        self.thread(id).spin = Some(spin);
        self.watchdog.preempted();
        self.hold(id, Wait::Spin, None);
        Led::Waits
    }

    /// Preempts a thread that is not known to spin, but only as the last resort before the watchdog kills it.
    fn make_way(&mut self, id: ThreadId, silent_for: Duration) -> Led {
        let node = self.tasks.threads[&id].node;
        let is_repeated = self.nodes[node.0].lacks.contains(&PREEMPTION) && silent_for >= REPEATED_PREEMPTION;
        if !is_repeated && silent_for < self.bounds.silence / 2 {
            return Led::On;
        }
        self.lacks(node, PREEMPTION);
        self.let_others_run(id)
    }

    /// Lets a thread make way at one of the `points` that each round of its loop passes. The first choice is in the outermost function, which
    /// holds the fewest locks.
    fn make_way_in(&mut self, id: ThreadId, points: BTreeSet<Point>, silent_for: Duration) -> Result<Led, Error> {
        let mut points = Vec::from_iter(points);
        points.sort_by_key(|&(rsp, rip)| (Reverse(rsp), rip));
        let Some(nth) = (self.tasks.threads[&id].ways * STRIDE).checked_rem(points.len()) else {
            return Ok(self.make_way(id, silent_for));
        };
        for _ in 0..=LONGEST_LOOP * MAX_LOOKS as usize {
            if point(&registers(self.tasks.threads[&id].tid)?) == points[nth] {
                self.thread(id).ways += 1;
                return Ok(self.let_others_run(id));
            }
            if let stopped @ Led::Stopped(..) = self.lead(id, 1)? {
                return Ok(stopped);
            }
        }
        Ok(Led::On)
    }

    fn let_others_run(&mut self, id: ThreadId) -> Led {
        self.thread(id).looks = 0;
        self.watchdog.preempted();
        let soon = self.time.now() + WAY;
        self.hold(id, Wait::Spin, Some(soon));
        Led::Waits
    }

    /// Leads a thread over so many instructions.
    fn lead(&self, id: ThreadId, instructions: usize) -> Result<Led, Error> {
        let tid = self.tasks.threads[&id].tid;
        let mut left = instructions;
        while left > 0 {
            survives(sys::run(tid, Until::Step, 0))?;
            match sys::wait(Some(tid)).map_err(Error::system("waiting for a program"))? {
                // A late interruption by the watchdog arrives before the instruction has run.
                (_, Stop::Signal(libc::SIGSTOP)) => {}
                (_, Stop::Signal(libc::SIGTRAP)) if is_step(tid) => left -= 1,
                (tid, stop) => return Ok(Led::Stopped(tid, stop)),
            }
        }
        Ok(Led::On)
    }

    /// Whether anything but the thread itself can change what it sees: another thread of its node, or a timer's signal.
    fn others_matter(&self, id: ThreadId) -> bool {
        let thread = &self.tasks.threads[&id];
        let acts = |wait: &Option<Wait>| !matches!(wait, Some(Wait::Child | Wait::Borrower(_)));
        let others = self.tasks.node_threads(thread.node).any(|(other, thread)| other != id && acts(&thread.wait));
        others || !self.tasks.processes[&thread.process].timers.is_empty()
    }
}

/// Returns whether another thread has changed the memory that could end this thread's loop.
pub(crate) fn has_new_input(thread: &Thread) -> bool {
    let memory = Memory(thread.tid);
    thread.spin_inputs.iter().any(|(address, bytes)| memory.bytes(*address, bytes.len()).as_ref() != Ok(bytes))
}

/// Whether a thread is where it was, but for flags that its next instruction does not look at: adding to a counter sets them.
fn is_alike(memory: Memory, now: &Registers, before: &Registers) -> bool {
    Registers { eflags: before.eflags, ..*now } == *before
        && (now.eflags == before.eflags || memory.read::<8>(now.rip).is_ok_and(|code| !reads_flags(&code)))
}

/// A breakpoint sets a flag, which is none of the program's.
fn registers(tid: Pid) -> Result<Registers, Error> {
    let now = ptrace::getregs(tid).map_err(Error::system("reading registers"))?;
    Ok(Registers { eflags: now.eflags & !RESUME, ..now })
}

/// Returns whether a `SIGTRAP` comes from single-stepping or a debug register, and not from an `int3` instruction or another thread.
fn is_step(tid: Pid) -> bool {
    ptrace::getsiginfo(tid).is_ok_and(|info| info.si_code > 0 && info.si_code != libc::SI_KERNEL)
}

/// Returns the x87 and SSE registers.
fn vector_registers(tid: Pid) -> Result<([u32; 32], [u32; 64]), Error> {
    let all = ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tid).map_err(Error::system("reading registers"))?;
    Ok((all.st_space, all.xmm_space))
}
