//! Replaces system files that would expose details of the host or vary between runs. Programs see the files of a
//! simulated machine instead.
//!
//! [`crate::engine::process_files`] provides the per-process files under `/proc`. Every simulated machine reports one
//! CPU and 8 GiB of memory, half of it free, regardless of its load. The contents therefore do not depend on the host's
//! speed.

use nix::libc;

use crate::NodeId;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::random::random_uuid;
use crate::engine::sockets::dns::RESOLVER_FILES;
use crate::engine::stable_hash::hash_name;
use crate::engine::time::to_clock_ticks;
use crate::engine::{Action, Call, CallResult, Engine, Node};
use crate::program::NODE_DIR_PATH;

/// The kernel release that `uname` reports. This release has every feature that the engine offers to programs.
const KERNEL_RELEASE: &str = "6.1.0";
const KERNEL_VERSION: &str = "#1 SMP";

/// The users and groups of common images. All of them name the node's only user, so a program can switch to them.
const ACCOUNTS: &str = "user adm apache app backup bin daemon mail memcache mongodb mysql nginx nobody node nogroup \
                        postgres proxy rabbitmq redis staff sys users valkey www-data";

/// The paths and contents of the files that are identical on every node.
const STATIC_FILES: [(&str, &str); 32] = [
    ("/etc/resolv.conf", ""),
    ("/proc/meminfo", MEMINFO),
    ("/proc/loadavg", "0.00 0.00 0.00 1/100 100\n"),
    ("/proc/cpuinfo", "processor\t: 0\nmodel name\t: virtual\ncpu MHz\t\t: 1000.000\n\n"),
    ("/proc/cgroups", "#subsys_name\thierarchy\tnum_cgroups\tenabled\n"),
    ("/proc/swaps", "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"),
    ("/proc/diskstats", ""),
    ("/proc/vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\n"),
    ("/proc/pressure/cpu", "some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"),
    ("/proc/sys/fs/file-max", "9223372036854775807\n"),
    ("/proc/sys/fs/nr_open", "1048576\n"),
    ("/proc/sys/kernel/domainname", "(none)\n"),
    ("/proc/sys/kernel/osrelease", "6.1.0\n"),
    ("/proc/sys/kernel/ostype", "Linux\n"),
    ("/proc/sys/kernel/pid_max", "4194304\n"),
    ("/proc/sys/kernel/random/entropy_avail", "256\n"),
    ("/proc/sys/kernel/threads-max", "65536\n"),
    ("/proc/sys/kernel/version", "#1 SMP\n"),
    ("/proc/sys/net/core/somaxconn", "4096\n"),
    ("/proc/sys/vm/max_map_count", "262144\n"),
    ("/proc/sys/vm/overcommit_memory", "1\n"),
    ("/proc/sys/vm/swappiness", "60\n"),
    ("/proc/version", "Linux version 6.1.0 (netsplit) #1 SMP\n"),
    ("/sys/devices/system/cpu/online", "0\n"),
    ("/sys/devices/system/cpu/possible", "0\n"),
    ("/sys/devices/system/cpu/present", "0\n"),
    ("/sys/devices/system/node/online", "0\n"),
    ("/sys/fs/cgroup/cpu.max", "max 100000\n"),
    ("/sys/fs/cgroup/cpuset.cpus.effective", "0\n"),
    ("/sys/fs/cgroup/memory.high", "max\n"),
    ("/sys/fs/cgroup/memory.max", "max\n"),
    ("/sys/kernel/mm/transparent_hugepage/enabled", "always [madvise] never\n"),
];

const MEMINFO: &str = "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\nBuffers: 0 kB\nCached: 0 kB
SwapCached: 0 kB\nActive: 0 kB\nInactive: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\nDirty: 0 kB\nWriteback: 0 kB\nShmem: 0 kB\nSlab: 0 kB
SReclaimable: 0 kB\nSUnreclaim: 0 kB\nCommitLimit: 4194304 kB\nCommitted_AS: 0 kB\n";

impl Engine {
    /// Adds a host name for a node, which all nodes can resolve.
    pub fn add_host_alias(&mut self, node: NodeId, alias: &str) {
        self.nodes[node.0].aliases.push(alias.to_owned());
    }

    /// Returns the simulated contents of a system file, or `None` if the engine does not replace this path.
    pub(crate) fn simulated_file_contents(&mut self, call: &Call, path: &str) -> Option<String> {
        let has_dns_server = self.sockets.dns_server.is_some();
        let resolver_files = RESOLVER_FILES.iter().filter(|_| has_dns_server);
        if let Some((_, content)) = resolver_files.chain(&STATIC_FILES).find(|(name, _)| *name == path) {
            return Some((*content).to_owned());
        }
        Some(match path {
            "/etc/hosts" if has_dns_server => {
                let machine = &self.node(call).machine;
                format!("127.0.0.1 localhost\n{} {}\n", machine.address, machine.name)
            }
            "/etc/hosts" if self.node(call).has_failed_lookup.is_some() => {
                let node = self.node(call);
                node.has_failed_lookup = Some(true);
                format!("127.0.0.1 localhost\n{}", node.hosts_line())
            }
            "/etc/hosts" => {
                let host_lines = self.nodes.iter().map(Node::hosts_line);
                host_lines.fold("127.0.0.1 localhost\n".to_owned(), |contents, line| contents + &line)
            }
            "/etc/hostname" | "/proc/sys/kernel/hostname" => format!("{}\n", self.node(call).machine.name),
            "/etc/machine-id" => format!("{0:016x}{0:016x}\n", hash_name(&self.node(call).machine.name)),
            "/etc/passwd" => Self::list_accounts(
                "root:x:0:0:root:/root:/bin/sh\n",
                &format!("{VIRTUAL_UID}:user:{NODE_DIR_PATH}:/bin/sh"),
            ),
            "/etc/group" => Self::list_accounts("root:x:0:\n", ""),
            "/proc/uptime" => {
                let uptime = self.node(call).clock.read(libc::CLOCK_BOOTTIME).as_secs_f64();
                format!("{uptime:.2} {uptime:.2}\n")
            }
            "/proc/stat" => {
                let clock = &self.node(call).clock;
                let (date, uptime) = (clock.read(libc::CLOCK_REALTIME), clock.read(libc::CLOCK_BOOTTIME));
                let (idle_ticks, boot_time) = (to_clock_ticks(uptime), date.saturating_sub(uptime).as_secs());
                let process_count = self.node(call).last_tid;
                format!(
                    "cpu  0 0 0 {idle_ticks} 0 0 0 0 0 0\ncpu0 0 0 0 {idle_ticks} 0 0 0 0 0 0\nintr 0\nctxt 0\nbtime {boot_time}\n\
                     processes {process_count}\nprocs_running 1\nprocs_blocked 0\n"
                )
            }
            "/proc/sys/kernel/random/boot_id" => format!("{}\n", self.node(call).clock.boot_id),
            "/proc/sys/kernel/random/uuid" => {
                format!("{}\n", random_uuid(&mut self.node(call).rng))
            }
            _ => return self.emulate_process_file(call, path),
        })
    }

    /// Formats `/etc/passwd` or `/etc/group`. `fields` follow the name and the ID of each account.
    fn list_accounts(root_line: &str, fields: &str) -> String {
        ACCOUNTS
            .split(' ')
            .map(|name| format!("{name}:x:{VIRTUAL_UID}:{fields}\n"))
            .fold(root_line.to_owned(), |text, line| text + &line)
    }

    /// Handles `uname`. Programs identify their node by the host name that this call returns.
    pub(crate) fn handle_uname(&mut self, call: &Call) -> CallResult {
        let name = self.node(call).machine.name.clone();
        let mut utsname = Vec::new();
        for text in ["Linux", &name, KERNEL_RELEASE, KERNEL_VERSION, "x86_64", "(none)"] {
            let mut field = text.as_bytes()[..text.len().min(64)].to_vec();
            field.resize(65, 0);
            utsname.extend(field);
        }
        call.memory().write(call.args[0], &utsname)?;
        Ok(Action::Return(0))
    }
}
