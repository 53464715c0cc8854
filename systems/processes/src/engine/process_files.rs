//! What `/proc` shows of processes: those of the node, by the numbers that programs know, and nothing that differs from run to run.

use std::fs;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::identity::USER;
use crate::engine::paths::open_flags;
use crate::engine::tasks::{Process, ProcessId, Thread};
use crate::engine::time::ticks;
use crate::program::NodeId;

/// The memory that each process seems to have: its address space in bytes, and how many pages of it are there.
const SIZE: u64 = 100_000_000;
const RESIDENT: u64 = 3000;

/// The files of a process that are made up; the kernel has the others.
const MADE_UP: [&str; 4] = ["stat", "status", "statm", "comm"];

/// What is in `/proc` besides processes.
const OTHERS: [&str; 12] = [
    "cpuinfo",
    "diskstats",
    "loadavg",
    "meminfo",
    "mounts",
    "net",
    "self",
    "stat",
    "sys",
    "uptime",
    "version",
    "vmstat",
];

impl Engine {
    /// The content of a file below `/proc` that tells of a process.
    pub(crate) fn process_file(&mut self, call: &Call, path: &str) -> Option<String> {
        if let Some(name) = path.strip_prefix("/proc/net/") {
            return Some(self.network_file(call, name));
        }
        let (process, thread, file) = self.named_by(call, path)?;
        if let Some(name) = file.strip_prefix("net/") {
            return Some(self.network_file(call, name));
        }
        if file == "comm" && open_flags(call).is_ok_and(|flags| flags & libc::O_ACCMODE != libc::O_RDONLY) {
            // The program is about to rename a thread, which the kernel must see.
            self.tasks.processes.get_mut(&process)?.name.take();
            return None;
        }
        let known = &self.tasks.processes[&process];
        Some(match file {
            "stat" => self.stat(call, known, thread),
            "status" => self.status(call, known, thread)?,
            "statm" => format!("{} {RESIDENT} 1000 100 0 4000 0\n", SIZE / 4096),
            "comm" => format!("{}\n", self.name(known, thread)),
            "smaps" | "smaps_rollup" | "numa_maps" => String::new(),
            "io" => ["rchar", "wchar", "syscr", "syscw", "read_bytes", "write_bytes", "cancelled_write_bytes"]
                .map(|field| format!("{field}: 0\n"))
                .concat(),
            "schedstat" => "0 0 0\n".to_owned(),
            "cgroup" => "0::/\n".to_owned(),
            "mountinfo" => "1 0 0:1 / / rw - ext4 /dev/root rw\n2 1 0:2 / /proc rw - proc proc rw\n".to_owned(),
            "mounts" => "/dev/root / ext4 rw 0 0\nproc /proc proc rw 0 0\n".to_owned(),
            _ => return None,
        })
    }

    /// The process of the caller's node that a path is about, the thread if it names one, and what is asked about it.
    fn named_by<'a>(&self, call: &Call, path: &'a str) -> Option<(ProcessId, Option<i32>, &'a str)> {
        let (who, file) = path.strip_prefix("/proc/")?.split_once('/')?;
        let process = match who {
            "self" | "thread-self" => call.process,
            number => self.tasks.find_process(call.node, number.parse().ok()?).ok()?,
        };
        let Some((thread, file)) = file.strip_prefix("task/").and_then(|rest| rest.split_once('/')) else {
            return Some((process, None, file));
        };
        let thread = thread.parse().ok()?;
        let is_one = |other: &Thread| other.process == process && other.number == thread;
        self.tasks.threads.values().any(is_one).then_some((process, Some(thread), file))
    }

    fn state(&self, call: &Call, process: &Process) -> char {
        match () {
            () if process.stopped => 'T',
            () if process.number == self.tasks.processes[&call.process].number => 'R',
            () => 'S',
        }
    }

    fn threads_of(&self, process: &Process) -> impl Iterator<Item = &Thread> {
        self.tasks
            .node_threads(process.node)
            .map(|(_, thread)| thread)
            .filter(|thread| self.tasks.processes[&thread.process].number == process.number)
    }

    /// The name that a process or a thread gave itself, or that of its program.
    fn name(&self, process: &Process, thread: Option<i32>) -> String {
        let name = |real| fs::read_to_string(format!("/proc/{real}/comm")).unwrap_or_default().trim_end().to_owned();
        match thread.and_then(|thread| self.tasks.host_tid(process.node, thread).ok()) {
            Some(real) => name(real),
            None => process.name.get_or_init(|| name(process.pid)).clone(),
        }
    }

    fn parent(&self, process: &Process) -> i32 {
        process.parent.map_or(1, |parent| self.tasks.processes[&parent].number)
    }

    /// Its 52 fields: see `proc_pid_stat(5)`. Redis asks ten times a second.
    fn stat(&self, call: &Call, process: &Process, thread: Option<i32>) -> String {
        let Process { number, group, session, .. } = process;
        let (state, parent, threads) =
            (self.state(call, process), self.parent(process), self.threads_of(process).count());
        let began = ticks(self.nodes[process.node.0].clock.since_boot(process.began));
        let used = [process.used, process.used_by_children].map(ticks);
        format!(
            "{} ({}) {state} {parent} {group} {session} 0 -1 0 0 0 0 0 {} 0 {} 0 20 0 {threads} 0 {began} {SIZE} {RESIDENT}{}\n",
            thread.unwrap_or(*number),
            self.name(process, thread),
            used[0],
            used[1],
            " 0".repeat(28)
        )
    }

    /// The kernel's own text has the signals, and the other lines are the same in every run.
    fn status(&self, call: &Call, process: &Process, thread: Option<i32>) -> Option<String> {
        let real = fs::read_to_string(format!("/proc/{}/status", process.pid)).ok()?;
        let number = process.number.to_string();
        let (shown, users) =
            (thread.map_or(number.clone(), |thread| thread.to_string()), format!("{USER}\t{USER}\t{USER}\t{USER}"));
        let state = match self.state(call, process) {
            'T' => "T (stopped)",
            'R' => "R (running)",
            _ => "S (sleeping)",
        };
        let field = |name: &str, value: &str| match name {
            "State" => state.to_owned(),
            "Tgid" | "NStgid" => number.clone(),
            "Pid" | "NSpid" => shown.clone(),
            "PPid" => self.parent(process).to_string(),
            "NSpgid" => process.group.to_string(),
            "NSsid" => process.session.to_string(),
            "Uid" | "Gid" => users.clone(),
            "Groups" => String::new(),
            "FDSize" => "256".to_owned(),
            "VmPeak" | "VmSize" | "VmData" => format!("{} kB", SIZE / 1024),
            "VmHWM" | "VmRSS" | "RssAnon" => format!("{} kB", RESIDENT * 4),
            "Threads" => self.threads_of(process).count().to_string(),
            "SigQ" => "0/65536".to_owned(),
            "Name" | "SigPnd" | "ShdPnd" | "SigBlk" | "SigIgn" | "SigCgt" | "Umask" => value.to_owned(),
            "CapInh" | "CapPrm" | "CapEff" | "CapBnd" | "CapAmb" => "0".repeat(16),
            "Cpus_allowed" | "Mems_allowed" => "1".to_owned(),
            _ if name.starts_with("Vm") || name.starts_with("Rss") || name.starts_with("Huge") => "0 kB".to_owned(),
            _ => "0".to_owned(),
        };
        let lines = real.lines().filter_map(|line| line.split_once(':'));
        Some(lines.map(|(name, value)| [name, ":\t", &field(name, value.trim()), "\n"].concat()).collect())
    }

    /// A folder to list in the place of `/proc`, or of the threads of a process: its entries are the processes and threads of the node.
    pub(crate) fn listed_instead(&mut self, call: &Call, path: &str) -> Option<PathBuf> {
        let path = path.trim_end_matches('/');
        let machine = self.folder.join(".system").join(&self.node(call).machine.name);
        if path == "/proc" {
            return self.list_processes(call, machine.join("proc")).ok();
        }
        let (process, _, "task") = self.named_by(call, path)? else { return None };
        let known = &self.tasks.processes[&process];
        let numbers: Vec<i32> = self.threads_of(known).map(|thread| thread.number).collect();
        let folder = machine.join(format!("task-{}", known.number));
        let listed = empty(&folder)
            .and_then(|()| numbers.iter().try_for_each(|number| fs::create_dir(folder.join(number.to_string()))));
        listed.ok().map(|()| folder)
    }

    /// Returns the directory of `/proc` for which [`Engine::listed_instead`] created the directory at this real path.
    pub(crate) fn listed_in_place_of(&self, node: NodeId, real: &Path) -> Option<PathBuf> {
        let name = real.file_name()?.to_str()?;
        let directory = match name.strip_prefix("task-") {
            Some(number) => format!("/proc/{number}/task"),
            None => (name == "proc").then(|| "/proc".to_owned())?,
        };
        (real.parent()? == self.nodes[node.0].system_folder()).then(|| directory.into())
    }

    fn list_processes(&mut self, call: &Call, folder: PathBuf) -> std::io::Result<PathBuf> {
        empty(&folder)?;
        for number in self.numbers(call.node) {
            let below = folder.join(number.to_string());
            fs::create_dir(&below)?;
            for file in MADE_UP {
                let content = self.process_file(call, &format!("/proc/{number}/{file}")).unwrap_or_default();
                fs::write(below.join(file), content)?;
            }
            let real = self.tasks.find_process(call.node, number).map(|id| self.tasks.processes[&id].pid);
            let pid = real.map_err(|_| Errno::ESRCH)?;
            fs::write(below.join("cmdline"), fs::read(format!("/proc/{pid}/cmdline"))?)?;
        }
        for name in OTHERS {
            fs::write(folder.join(name), "")?;
        }
        Ok(folder)
    }

    fn numbers(&self, node: NodeId) -> Vec<i32> {
        self.tasks.processes.values().filter(|process| process.node == node).map(|process| process.number).collect()
    }
}

/// Makes an empty folder, in the place of one that may be there.
fn empty(folder: &Path) -> std::io::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)
}
