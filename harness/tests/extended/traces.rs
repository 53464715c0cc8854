//! Tests `replay --pcap` against tshark, and `replay --strace` against strace. The programs are in `traces/`.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

/// The exit code of a run whose only fault hits the probe during its startup, before the load begins.
const INCONCLUSIVE: i32 = 2;

/// A temporary directory that contains the files of `traces/`.
struct Project(TempDir);

impl Project {
    fn new(faults: &str) -> Project {
        let dir = TempDir::new().expect("a temporary directory can be created");
        let source_dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/extended/traces");
        for name in ["probe.c", "probe.toml", "traffic.py", "traffic.toml"] {
            fs::copy(source_dir.join(name), dir.path().join(name)).expect(name);
        }
        fs::write(dir.path().join("faults.toml"), faults).expect("the directory is writable");
        Project(dir)
    }

    /// Performs a run, replays it into `debug/`, and asserts that tracing has not changed the run.
    #[track_caller]
    fn run_and_replay(&self, exit_code: i32, run_arguments: &str, replay_flags: &str) {
        let run = format!("run {run_arguments} --rate 10 --clients 2 --seed 0 --jobs 1 --no-shrink --out runs");
        for arguments in [run, format!("replay runs/latest --out debug {replay_flags}")] {
            let mut command = netsplit();
            command.args(arguments.split(' ')).current_dir(&self.0);
            command.env("XDG_CACHE_HOME", self.0.path().join("cache")).env("XDG_STATE_HOME", self.0.path());
            run_expecting_exit(exit_code, &mut command);
        }
        let digest = |dir: &str| {
            let results: Json = serde_json::from_str(&self.read(&format!("{dir}/results.json"))).expect("valid JSON");
            results["digest"].as_str().expect("the results have a digest").to_owned()
        };
        assert_eq!(digest("debug"), digest("runs/latest"));
        assert_eq!(self.read("debug/log.txt"), self.read("runs/latest/log.txt"));
    }

    /// Runs an installed program in the project's directory, and returns its standard output.
    #[track_caller]
    fn run_tool(&self, expected_exit_code: i32, name: &str, arguments: &[&str]) -> String {
        let path = Path::new("/usr/bin").join(name);
        assert!(path.exists(), "there is no {}: apt-get install {name}", path.display());
        run_expecting_exit(expected_exit_code, Command::new(path).args(arguments).current_dir(&self.0)).stdout
    }

    /// Runs tshark on the capture. It verifies checksums, and takes host names only from the file.
    fn tshark(&self, arguments: &[&str]) -> String {
        let options = "-r debug/capture.pcapng -N n -o ip.check_checksum:TRUE -o tcp.check_checksum:TRUE \
                       -o udp.check_checksum:TRUE";
        self.run_tool(0, "tshark", &[&options.split(' ').collect::<Vec<_>>(), arguments].concat())
    }

    /// Returns one line with the given fields for each packet that matches a display filter.
    fn packets(&self, filter: &str, fields: &[&str]) -> Vec<String> {
        let mut arguments = vec!["-Y", filter, "-T", "fields", "-E", "separator=/s"];
        arguments.extend(fields.iter().flat_map(|field| ["-e", field]));
        self.tshark(&arguments).lines().map(|line| line.trim_end().to_owned()).collect()
    }

    #[track_caller]
    fn assert_capture_has_no_warnings(&self) {
        let filter = "_ws.expert.severity >= warning || tcp.analysis.flags || _ws.malformed || frame.time_delta < 0";
        assert_eq!(self.packets(filter, &["frame.number", "_ws.expert.message"]), [""; 0]);
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }
}

#[test]
fn tshark_decodes_a_fault_free_run_without_warnings() {
    let project = Project::new("");
    project.run_and_replay(0, "traffic.toml --nemesis none --duration 4s", "--pcap");
    project.assert_capture_has_no_warnings();

    let hosts_and = |field| ["ip.src_host", "ip.dst_host", field];
    let requests = project.packets("http.request", &hosts_and("http.request.uri"));
    assert_eq!(requests[..3], ["peer1 peer1 /local", "n1 peer1 /0", "n1 peer1 /1"]);
    assert_eq!(project.packets("http.response", &["http.content_length"]), vec!["5000"; requests.len()]);
    assert_eq!(project.packets("pgsql.query", &hosts_and("pgsql.query")), ["n1 peer1 DELETE FROM t"]);
    assert_eq!(project.packets("udp", &hosts_and("udp.payload")), ["n1 peer1 68656c6c6f", "peer1 n1 48454c4c4f"]);

    // The bulk transfer has a handshake, full-size segments and a FIN from each side.
    let bulk = project.packets("tcp.port == 7001", &["tcp.flags.syn", "tcp.flags.fin", "tcp.len", "tcp.stream"]);
    let column = |index: usize| bulk.iter().map(move |line| line.split(' ').nth(index).unwrap());
    let count_set = |index| column(index).filter(|flag| ["1", "True"].contains(flag)).count();
    assert_eq!((count_set(0), count_set(1)), (2, 2));
    assert_eq!(column(2).map(|size| size.parse::<u32>().unwrap()).max(), Some(1460));
    let stream = project.tshark(&["-q", "-z", &format!("follow,tcp,ascii,{}", column(3).next().unwrap())]);
    // The output has a line with the size of each segment, and a segment can end within a number.
    let received: String = stream
        .lines()
        .skip_while(|line| !line.starts_with('\t'))
        .filter(|line| !line.starts_with(['\t', '=']))
        .collect();
    assert_eq!(received, (0..20_000).map(|number| format!("{number:07}")).collect::<Vec<_>>().concat());

    // The last request leaves on an open connection, at the time of its invocation in the history.
    let events: Vec<Json> =
        project.read("debug/history.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let adds: Vec<&Json> = events.iter().filter(|event| event["type"] == "invoke" && event["f"] == "add").collect();
    let sent = project.packets("resp && frame contains \"SADD\"", &["ip.src_host", "frame.time_relative"]);
    let time = std::time::Duration::from_nanos(adds[adds.len() - 1]["time"].as_u64().unwrap());
    assert_eq!(sent.len(), adds.len());
    assert_eq!(sent[sent.len() - 1], format!("clients {:.9}", time.as_secs_f64()));
}

#[test]
fn the_capture_shows_dropped_retransmitted_and_injected_packets() {
    let project = Project::new(
        "[[fault]]\nat = '1s'\nfor = '500ms'\ncut = [['n1'], ['peer1']]\nkind = 'drop'
         [[fault]]\nat = '2500ms'\nfor = '100ms'\nreset = 'n1'",
    );
    project.run_and_replay(0, "traffic.toml --schedule faults.toml --duration 4s", "--pcap --strace peer1");
    let comments = |filter| project.packets(filter, &["frame.comment"]);
    assert_eq!(comments("frame.comment && http.request"), ["Dropped by a fault"]);
    assert_eq!(comments("tcp.analysis.retransmission"), ["Dropped by a fault", ""]);
    let resets = project.packets("tcp.flags.reset == 1", &["frame.time_epoch", "frame.comment"]);
    assert_eq!(resets, ["2.500000000 Injected by a fault"; 2]);
    assert!(project.read("debug/strace-peer1.txt").contains("= -1 ECONNRESET (Connection reset by peer)"));
}

#[test]
fn a_simulated_system_has_a_capture_but_no_system_calls() {
    let project = Project::new("");
    project.run_and_replay(0, "redis --nodes 2 --nemesis none --duration 3s", "--pcap");
    project.assert_capture_has_no_warnings();
    assert!(project.packets("http.request", &["ip.src_host", "ip.dst_host"]).contains(&"clients n1".to_owned()));
    assert!(project.packets("resp", &["ip.src_host", "ip.dst_host"]).contains(&"n1 redis".to_owned()));
    let mut command = netsplit();
    command.args("replay runs/latest --out other --strace n1".split(' ')).current_dir(&project.0);
    assert!(run_expecting_exit(64, &mut command).stderr.contains("--strace applies only to real programs"));
}

/// Returns the calls of the probe's main thread between its last two markers. `prefix_words` is the number of words
/// before the call on each line. Interrupted lines are joined, and addresses are removed.
fn probe_calls(log: &str, prefix_words: usize) -> Vec<String> {
    let lines: Vec<Vec<&str>> = log.lines().map(|line| line.split_whitespace().collect()).collect();
    let position_of = |marker| lines.iter().rposition(|words| words[prefix_words] == marker).expect(marker);
    let (begin, end) = (position_of("access(\"begin\","), position_of("access(\"end\","));
    let mut calls: Vec<String> = Vec::new();
    for words in lines[begin..end].iter().filter(|words| words[0] == lines[begin][0]) {
        let text = words[prefix_words..].join(" ");
        match (text.split_once(" resumed>"), calls.last_mut()) {
            (Some((_, rest)), Some(call)) => *call = call.replace("<unfinished ...>", rest),
            _ => calls.push(text),
        }
    }
    let normalize = |call: &String| {
        let mut parts = call.split("0x");
        let start = parts.next().unwrap_or_default().to_owned();
        let call = parts.fold(start, |call, part| call + part.trim_start_matches(|c: char| c.is_ascii_hexdigit()));
        // strace reads the signal mask from the stack, which is not an argument.
        call.replace(' ', "").replace("rt_sigreturn({mask=[CHLD]})", "rt_sigreturn()")
    };
    calls.iter().map(normalize).collect()
}

#[test]
fn the_system_call_log_matches_strace() {
    let project = Project::new("[[fault]]\nat = '300ms'\nfor = '200ms'\ncrash = 'n1'");
    project.run_tool(0, "gcc", &["-O1", "-w", "-pthread", "-o", "probe", "probe.c"]);
    project.run_and_replay(INCONCLUSIVE, "probe.toml --schedule faults.toml --duration 1s", "--strace n1");
    project.run_tool(3, "strace", &["-f", "-s", "256", "-o", "native.txt", "./probe"]);

    let log = project.read("debug/strace-n1.txt");
    let (calls, native_calls) = (probe_calls(&log, 2), probe_calls(&project.read("native.txt"), 1));
    for (call, native_call) in calls.iter().zip(&native_calls) {
        assert_eq!(call, native_call);
    }
    assert!(calls.len() == native_calls.len() && calls.len() > 500, "{} and {}", calls.len(), native_calls.len());

    let mut rest = log.as_str();
    for text in [
        "0.300000 +++ killed by SIGKILL +++",
        "0.500000 execve(",
        "pause( <unfinished ...>",
        "execve(\"/bin/sh\", [\"sh\", \"-c\", \"kill -SEGV $$\"]",
        "--- SIGSEGV {si_signo=SIGSEGV, si_code=SI_USER",
        "+++ killed by SIGSEGV +++",
        "<... pause resumed>) = ? ERESTARTNOHAND",
        "+++ exited with 0 +++",
        "[{WIFSIGNALED(s) && WTERMSIG(s) == SIGSEGV}]",
        "+++ exited with 3 +++",
    ] {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("the log lacks `{text}` in the expected order")).1;
    }
    assert!(!log.contains(project.0.path().to_str().unwrap()), "the log shows a path of the host");
}

#[test]
fn logging_does_not_change_a_run_with_randomized_threads() {
    let project = Project::new("[[fault]]\nat = '1ms'\nfor = '900ms'\ninterleave = ['n1']\norder = 3");
    project.run_tool(0, "gcc", &["-O1", "-w", "-static", "-pthread", "-o", "probe", "probe.c"]);
    project.run_and_replay(INCONCLUSIVE, "probe.toml --schedule faults.toml --duration 1s", "--strace n1");
    let calls = probe_calls(&project.read("debug/strace-n1.txt"), 2);
    assert_eq!(calls.iter().filter(|call| call.starts_with("epoll_wait(") && !call.contains('?')).count(), 240);
}
