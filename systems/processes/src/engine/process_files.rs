//! Emulates the per-process files in `/proc`. Programs see only their own node's processes, with virtual PIDs and
//! deterministic values.

use std::fs;
use std::path::{Path, PathBuf};

use nix::libc;

use crate::NodeId;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::paths::open_flags;
use crate::engine::time::to_clock_ticks;
use crate::engine::{Call, Engine, Process, ProcessId, Thread};

/// The memory usage reported for every process: the address space size in bytes, followed by the resident set size in
/// pages.
const VIRTUAL_SIZE_BYTES: u64 = 100_000_000;
const RESIDENT_PAGES: u64 = 3000;

/// The per-process files that the engine generates for a listing of `/proc`. The kernel provides the other files.
const EMULATED_FILES: [&str; 4] = ["stat", "status", "statm", "comm"];

/// The entries of `/proc` that are not process directories.
const NON_PROCESS_ENTRIES: [&str; 12] = [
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
    /// Returns the contents of a per-process file in `/proc`, or `None` if the engine does not emulate the file.
    pub(crate) fn emulate_process_file(&mut self, call: &Call, path: &str) -> Option<String> {
        if let Some(name) = path.strip_prefix("/proc/net/") {
            return Some(self.network_file_contents(call, name));
        }
        let (process, thread, file) = self.parse_proc_path(call, path)?;
        if let Some(name) = file.strip_prefix("net/") {
            return Some(self.network_file_contents(call, name));
        }
        if file == "comm" && open_flags(call).is_ok_and(|flags| flags & libc::O_ACCMODE != libc::O_RDONLY) {
            // The program is about to rename a thread, which the kernel must see.
            self.tasks.processes.get_mut(&process)?.comm_name.take();
            return None;
        }
        let process_info = &self.tasks[process];
        Some(match file {
            "stat" => self.format_proc_stat(call, process_info, thread),
            "status" => self.format_proc_status(call, process_info, thread)?,
            "statm" => format!("{} {RESIDENT_PAGES} 1000 100 0 4000 0\n", VIRTUAL_SIZE_BYTES / 4096),
            "comm" => format!("{}\n", self.task_comm(process_info, thread)),
            "smaps" | "smaps_rollup" | "numa_maps" => String::new(),
            "io" => ["rchar", "wchar", "syscr", "syscw", "read_bytes", "write_bytes", "cancelled_write_bytes"]
                .map(|field| format!("{field}: 0\n"))
                .concat(),
            "limits" => self.format_proc_limits(process),
            "maps" => self.format_proc_maps(process)?,
            "schedstat" => "0 0 0\n".to_owned(),
            "cgroup" => "0::/\n".to_owned(),
            "mountinfo" => "1 0 0:1 / / rw - ext4 /dev/root rw\n2 1 0:2 / /proc rw - proc proc rw\n".to_owned(),
            "mounts" => "/dev/root / ext4 rw 0 0\nproc /proc proc rw 0 0\n".to_owned(),
            _ => return None,
        })
    }

    /// Parses a `/proc` path into a process on the caller's node, an optional virtual thread ID, and the rest of the
    /// path.
    fn parse_proc_path<'a>(&self, call: &Call, path: &'a str) -> Option<(ProcessId, Option<i32>, &'a str)> {
        let (pid_component, file) = path.strip_prefix("/proc/")?.split_once('/')?;
        let process = match pid_component {
            "self" | "thread-self" => call.process,
            pid_text => self.tasks.find_process(call.node, pid_text.parse().ok()?).ok()?,
        };
        let Some((thread, file)) = file.strip_prefix("task/").and_then(|rest| rest.split_once('/')) else {
            return Some((process, None, file));
        };
        let thread = thread.parse().ok()?;
        let is_named_thread = |candidate: &Thread| candidate.process == process && candidate.virtual_tid == thread;
        self.tasks.threads.values().any(is_named_thread).then_some((process, Some(thread), file))
    }

    /// Returns the process's state, as shown in `/proc/<pid>/status`. `/proc/<pid>/stat` shows only its letter.
    fn process_state(&self, call: &Call, process: &Process) -> &'static str {
        if process.is_stopped {
            "T (stopped)"
        } else if process.virtual_pid == self.tasks[call.process].virtual_pid {
            "R (running)"
        } else {
            "S (sleeping)"
        }
    }

    fn threads_of(&self, process: &Process) -> impl Iterator<Item = &Thread> {
        self.tasks
            .node_threads(process.node)
            .map(|(_, thread)| thread)
            .filter(|thread| self.tasks[thread.process].virtual_pid == process.virtual_pid)
    }

    /// Returns the name of a process or thread. The default is the program's name.
    fn task_comm(&self, process: &Process, virtual_tid: Option<i32>) -> String {
        let read_comm =
            |host_id| fs::read_to_string(format!("/proc/{host_id}/comm")).unwrap_or_default().trim_end().to_owned();
        match virtual_tid.and_then(|virtual_tid| self.tasks.host_tid(process.node, virtual_tid).ok()) {
            Some(host_id) => read_comm(host_id),
            None => process.comm_name.get_or_init(|| read_comm(process.pid)).clone(),
        }
    }

    pub(crate) fn virtual_parent_pid(&self, process: &Process) -> i32 {
        process.parent.map_or(1, |parent| self.tasks[parent].virtual_pid)
    }

    /// Formats the 52 fields of `/proc/<pid>/stat` (see `proc_pid_stat(5)`). Redis reads this file ten times per
    /// second.
    fn format_proc_stat(&self, call: &Call, process: &Process, virtual_tid: Option<i32>) -> String {
        let Process { virtual_pid: pid, pgid: group, session_id: session, .. } = process;
        let state = &self.process_state(call, process)[..1];
        let parent_pid = self.virtual_parent_pid(process);
        let thread_count = self.threads_of(process).count();
        let start_ticks = to_clock_ticks(self.nodes[process.node.0].clock.to_uptime(process.start_time));
        let cpu_ticks = [process.cpu_time, process.children_cpu_time].map(to_clock_ticks);
        format!(
            "{} ({}) {state} {parent_pid} {group} {session} 0 -1 0 0 0 0 0 {} 0 {} 0 20 0 {thread_count} 0 {start_ticks} {VIRTUAL_SIZE_BYTES} {RESIDENT_PAGES}{}\n",
            virtual_tid.unwrap_or(*pid),
            self.task_comm(process, virtual_tid),
            cpu_ticks[0],
            cpu_ticks[1],
            " 0".repeat(28)
        )
    }

    /// Formats `/proc/<pid>/status`. The name, umask and signal masks come from the kernel. All other fields get
    /// deterministic values.
    fn format_proc_status(&self, call: &Call, process: &Process, virtual_tid: Option<i32>) -> Option<String> {
        let host_status = fs::read_to_string(format!("/proc/{}/status", process.pid)).ok()?;
        let tgid = process.virtual_pid.to_string();
        let (task_id, user_ids) = (
            virtual_tid.map_or(tgid.clone(), |virtual_tid| virtual_tid.to_string()),
            format!("{VIRTUAL_UID}\t{VIRTUAL_UID}\t{VIRTUAL_UID}\t{VIRTUAL_UID}"),
        );
        let field_value = |name: &str, value: &str| match name {
            "State" => self.process_state(call, process).to_owned(),
            "Tgid" | "NStgid" => tgid.clone(),
            "Pid" | "NSpid" => task_id.clone(),
            "PPid" => self.virtual_parent_pid(process).to_string(),
            "NSpgid" => process.pgid.to_string(),
            "NSsid" => process.session_id.to_string(),
            "Uid" | "Gid" => user_ids.clone(),
            "Groups" => String::new(),
            "FDSize" => "256".to_owned(),
            "VmPeak" | "VmSize" | "VmData" => format!("{} kB", VIRTUAL_SIZE_BYTES / 1024),
            "VmHWM" | "VmRSS" | "RssAnon" => format!("{} kB", RESIDENT_PAGES * 4),
            "Threads" => self.threads_of(process).count().to_string(),
            "SigQ" => "0/65536".to_owned(),
            "Name" | "SigPnd" | "ShdPnd" | "SigBlk" | "SigIgn" | "SigCgt" | "Umask" => value.to_owned(),
            "CapInh" | "CapPrm" | "CapEff" | "CapBnd" | "CapAmb" => "0".repeat(16),
            "Cpus_allowed" | "Mems_allowed" => "1".to_owned(),
            _ if name.starts_with("Vm") || name.starts_with("Rss") || name.starts_with("Huge") => "0 kB".to_owned(),
            _ => "0".to_owned(),
        };
        let lines = host_status.lines().filter_map(|line| line.split_once(':'));
        Some(lines.map(|(name, value)| [name, ":\t", &field_value(name, value.trim()), "\n"].concat()).collect())
    }

    /// Creates a directory to list in place of `/proc` or `/proc/<pid>/task`. Its entries are the node's processes or
    /// the process's threads. Returns `None` for other paths and on I/O errors.
    pub(crate) fn create_proc_listing(&mut self, call: &Call, path: &str) -> Option<PathBuf> {
        let path = path.trim_end_matches('/');
        let system_dir = self.node(call).system_dir();
        if path == "/proc" {
            return self.write_process_listing(call, system_dir.join("proc")).ok();
        }
        let (process, _, "task") = self.parse_proc_path(call, path)? else { return None };
        let process_info = &self.tasks[process];
        let tids: Vec<i32> = self.threads_of(process_info).map(|thread| thread.virtual_tid).collect();
        let dir = system_dir.join(format!("task-{}", process_info.virtual_pid));
        let result =
            recreate_dir(&dir).and_then(|()| tids.iter().try_for_each(|tid| fs::create_dir(dir.join(tid.to_string()))));
        result.ok().map(|()| dir)
    }

    /// Returns the `/proc` directory that a host path replaces, if [`Engine::create_proc_listing`] created that path.
    pub(crate) fn proc_path_for_listing(&self, node: NodeId, host_path: &Path) -> Option<PathBuf> {
        let name = host_path.file_name()?.to_str()?;
        let directory = match name.strip_prefix("task-") {
            Some(pid) => format!("/proc/{pid}/task"),
            None => (name == "proc").then(|| "/proc".to_owned())?,
        };
        (host_path.parent()? == self.nodes[node.0].system_dir()).then(|| directory.into())
    }

    fn write_process_listing(&mut self, call: &Call, dir: PathBuf) -> std::io::Result<PathBuf> {
        recreate_dir(&dir)?;
        for id in self.tasks.process_ids(|process| process.node == call.node) {
            let Process { pid, virtual_pid, .. } = self.tasks[id];
            let process_dir = dir.join(virtual_pid.to_string());
            fs::create_dir(&process_dir)?;
            for file in EMULATED_FILES {
                let content =
                    self.emulate_process_file(call, &format!("/proc/{virtual_pid}/{file}")).unwrap_or_default();
                fs::write(process_dir.join(file), content)?;
            }
            fs::write(process_dir.join("cmdline"), fs::read(format!("/proc/{pid}/cmdline"))?)?;
        }
        for name in NON_PROCESS_ENTRIES {
            fs::write(dir.join(name), "")?;
        }
        Ok(dir)
    }
}

/// Creates an empty directory, replacing any existing directory at that path.
fn recreate_dir(dir: &Path) -> std::io::Result<()> {
    if dir.exists() {
        fs::remove_dir_all(dir)?;
    }
    fs::create_dir_all(dir)
}
