//! Virtual resource limits and nice values. Programs read and change the engine's copy, which is the same on every
//! host. The kernel enforces a virtual limit as far as the host's hard limit allows.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::io;

use nix::errno::Errno;
use nix::libc::{self, RLIM_INFINITY as UNLIMITED};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::sys::{self, CHANNEL_FD, MAX_OPEN_FILES};
use crate::engine::{Action, Call, CallResult, Engine, ProcessId};

/// A soft limit and a hard limit.
type Limit = (u64, u64);

/// The soft limit on the stack size. The C library also uses it as the default stack size of threads.
const STACK_BYTES: u64 = 8 << 20;

/// The name, unit and initial value of each limit, indexed by resource number. The limit on the file size comes from
/// the engine's bounds instead.
const INITIAL_LIMITS: [(&str, &str, Limit); 16] = [
    ("cpu time", "seconds", (UNLIMITED, UNLIMITED)),
    ("file size", "bytes", (UNLIMITED, UNLIMITED)),
    ("data size", "bytes", (UNLIMITED, UNLIMITED)),
    ("stack size", "bytes", (STACK_BYTES, UNLIMITED)),
    ("core file size", "bytes", (0, 0)),
    ("resident set", "bytes", (UNLIMITED, UNLIMITED)),
    ("processes", "processes", (65_536, 65_536)),
    ("open files", "files", (MAX_OPEN_FILES, MAX_OPEN_FILES)),
    ("locked memory", "bytes", (8 << 20, 8 << 20)),
    ("address space", "bytes", (UNLIMITED, UNLIMITED)),
    ("file locks", "locks", (UNLIMITED, UNLIMITED)),
    ("pending signals", "signals", (65_536, 65_536)),
    ("msgqueue size", "bytes", (819_200, 819_200)),
    ("nice priority", "", (0, 0)),
    ("realtime priority", "", (0, 0)),
    ("realtime timeout", "us", (UNLIMITED, UNLIMITED)),
];

/// The limits that the kernel enforces, with their `ulimit` flags. The other limits either have no effect in the
/// simulation, or count the processes of the whole user, including those outside the run.
const ENFORCED_LIMITS: [(Resource, char); 6] = [
    (Resource::RLIMIT_NOFILE, 'n'),
    (Resource::RLIMIT_STACK, 's'),
    (Resource::RLIMIT_AS, 'v'),
    (Resource::RLIMIT_DATA, 'd'),
    (Resource::RLIMIT_FSIZE, 'f'),
    (Resource::RLIMIT_CPU, 't'),
];

/// The limits and nice values that a process has changed. Children inherit them.
#[derive(Clone, Debug, Default)]
pub(crate) struct VirtualLimits {
    /// The changed limits, keyed by resource number.
    limits: BTreeMap<usize, Limit>,
    /// The nice value of the main thread, which is also the default for the other threads.
    nice: i32,
    /// The nice values of the other threads, keyed by virtual thread ID.
    thread_nice: BTreeMap<i32, i32>,
}

/// Undoes the soft limits that the engine's caller has set. This runs between `fork` and `exec`, so it does not
/// allocate.
pub(crate) fn reset_soft_limits() -> Result<(), Errno> {
    use Resource::{RLIMIT_AS, RLIMIT_CPU, RLIMIT_DATA, RLIMIT_NPROC, RLIMIT_SIGPENDING, RLIMIT_STACK};
    for resource in [RLIMIT_AS, RLIMIT_CPU, RLIMIT_DATA, RLIMIT_NPROC, RLIMIT_SIGPENDING, RLIMIT_STACK] {
        let (_, hard_limit) = getrlimit(resource)?;
        // A larger stack limit would move every mapping of the program.
        let soft_limit = if resource == RLIMIT_STACK { hard_limit.min(STACK_BYTES) } else { hard_limit };
        setrlimit(resource, soft_limit, hard_limit)?;
    }
    Ok(())
}

impl Engine {
    /// Describes the hard limits of the host that are lower than the limits that programs see. Fails if programs cannot
    /// start at all.
    pub fn check_host_limits(&self) -> Result<Vec<String>, Error> {
        let mut descriptions = Vec::new();
        let other_limits = [(Resource::RLIMIT_NPROC, 'u')];
        for (resource, flag) in ENFORCED_LIMITS.into_iter().chain(other_limits) {
            let (_, host_limit) = getrlimit(resource).map_err(Error::system("reading the resource limits"))?;
            let (name, unit, _) = INITIAL_LIMITS[resource as usize];
            let description = format!("the hard limit on {name} is {host_limit} {unit} (`ulimit -H{flag}`)");
            if resource == Resource::RLIMIT_NOFILE && host_limit <= CHANNEL_FD as u64 {
                let message = format!("{description}, but programs need at least {}; raise the limit", CHANNEL_FD + 1);
                return Err(Error::system("checking the resource limits")(io::Error::other(message)));
            }
            let required_limit = match resource {
                // The engine stops a node at its thread limit, long before the virtual limit is reached.
                Resource::RLIMIT_NPROC => self.limits.threads as u64,
                _ => self.initial_limit(resource as usize).0,
            };
            descriptions.extend((host_limit < required_limit).then_some(description));
        }
        Ok(descriptions)
    }

    fn initial_limit(&self, resource: usize) -> Limit {
        if resource == libc::RLIMIT_FSIZE as usize {
            return (self.limits.written_bytes, self.limits.written_bytes);
        }
        INITIAL_LIMITS[resource].2
    }

    fn current_limit(&self, process: ProcessId, resource: usize) -> Limit {
        let changed_limit = self.tasks[process].virtual_limits.limits.get(&resource);
        changed_limit.copied().unwrap_or_else(|| self.initial_limit(resource))
    }

    /// Handles `getrlimit`, `setrlimit` and `prlimit64`.
    pub(crate) fn handle_resource_limit(&mut self, call: &Call) -> CallResult {
        let (pid, resource, new_limit, old_limit) = match call.number {
            S::getrlimit => (0, call.int_arg(0), None, Some(call.args[1])),
            S::setrlimit => (0, call.int_arg(0), Some(call.args[1]), None),
            _ => {
                let optional_pointer = |index: usize| Some(call.args[index]).filter(|&address| address != 0);
                (call.int_arg(0), call.int_arg(1), optional_pointer(2), optional_pointer(3))
            }
        };
        let process = if pid == 0 { call.process } else { self.tasks.find_process(call.node, pid)? };
        let resource = usize::try_from(resource).ok().filter(|&resource| resource < INITIAL_LIMITS.len());
        let resource = resource.ok_or(Errno::EINVAL)?;
        let (soft_limit, hard_limit) = self.current_limit(process, resource);
        if let Some(address) = new_limit {
            let limit = (call.memory().read_u64(address)?, call.memory().read_u64(address.wrapping_add(8))?);
            if limit.0 > limit.1 {
                return Err(Errno::EINVAL.into());
            }
            if limit.1 > hard_limit {
                return Err(Errno::EPERM.into());
            }
            let target = self.tasks.process_mut(process);
            if let Some(&(enforced, _)) = ENFORCED_LIMITS.iter().find(|(other, _)| *other as usize == resource) {
                sys::set_soft_limit(target.pid, enforced, limit.0)?;
            }
            target.virtual_limits.limits.insert(resource, limit);
        }
        if let Some(address) = old_limit {
            call.memory().write_words(address, &[soft_limit, hard_limit])?;
        }
        Ok(Action::Return(0))
    }

    /// Formats `/proc/<pid>/limits`.
    pub(crate) fn format_proc_limits(&self, process: ProcessId) -> String {
        let format_value = |value| if value == UNLIMITED { "unlimited".to_owned() } else { format!("{value}") };
        let mut text = format!("{:<25} {:<20} {:<20} {:<10}\n", "Limit", "Soft Limit", "Hard Limit", "Units");
        for (resource, (name, unit, _)) in INITIAL_LIMITS.iter().enumerate() {
            let (soft_limit, hard_limit) = self.current_limit(process, resource);
            let (soft_limit, hard_limit) = (format_value(soft_limit), format_value(hard_limit));
            writeln!(text, "Max {name:<21} {soft_limit:<20} {hard_limit:<20} {unit:<10}")
                .expect("writing to memory does not fail");
        }
        text
    }

    /// Handles `getpriority` and `setpriority` as for an unprivileged user. Calls for a group or a user apply to the
    /// caller.
    pub(crate) fn handle_nice_value(&mut self, call: &Call) -> CallResult {
        let thread = match (call.int_arg(0), call.int_arg(1)) {
            (0, who) if who != 0 => self.tasks.thread_by_tid(self.tasks.host_tid(call.node, who)?),
            (0..=2, _) => self.tasks.threads.get(&call.thread),
            _ => return Err(Errno::EINVAL.into()),
        };
        let (process, tid) = thread.map(|thread| (thread.process, thread.virtual_tid)).ok_or(Errno::ESRCH)?;
        let process = self.tasks.process_mut(process);
        let VirtualLimits { nice, thread_nice, .. } = &mut process.virtual_limits;
        let nice = if tid == process.virtual_pid { nice } else { thread_nice.entry(tid).or_insert(*nice) };
        if call.number == S::getpriority {
            // The system call returns a positive number, which the C library converts back.
            return Ok(Action::Return(i64::from(20 - *nice)));
        }
        let new_nice = call.int_arg(2).min(19);
        if new_nice < *nice {
            return Err(Errno::EACCES.into());
        }
        *nice = new_nice;
        Ok(Action::Return(0))
    }
}
