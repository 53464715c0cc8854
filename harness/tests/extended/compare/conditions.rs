//! Tests that each cell names the fault behind it, and the number of runs that it rests on.

use super::{oracle, parse_table, screen_of};
use crate::program::{netsplit, run_expecting_exit, run_to_completion};

#[test]
fn a_write_that_only_a_cache_has_missed_is_stale_and_not_lost() {
    let screen = screen_of("redis-cache:ttl=24h --nodes 3 --nemeses none --seeds 0..1");
    let cell = |label: &str| &screen.iter().find(|((_, own), _)| own == label).unwrap().1[..];

    assert!(
        cell("Lost writes").starts_with("none") && cell("Lost writes").ends_with("unless Redis is lost"),
        "{screen:?}"
    );
    assert!(cell("Stale reads").contains("up to the TTL of 1day if one host fails"), "{screen:?}");
    assert!(cell("Takedown delay").ends_with("if one host fails; unbounded in a partition"), "{screen:?}");
}

#[test]
fn a_takedown_after_a_host_loss_is_measured_with_deletes_and_only_exact_figures_have_no_interval() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "compare redis-cache:ttl=1h --nodes 3 --nemeses none --seeds 0..1 --out .";
    run_expecting_exit(0, netsplit().args(arguments.split(' ')).current_dir(&dir));
    let metrics = oracle::read_rows(&dir.path().join("metrics.csv"));
    let interval = |metric: &str| {
        let row = metrics.iter().find(|row| row["metric"] == metric).unwrap();
        ["value", "low", "high"].map(|column| row[column].parse::<f64>().unwrap())
    };

    let [takedown, seen_ms, _] = interval("during.node-loss.takedown");
    assert!(takedown.is_infinite() && seen_ms > 3000.0, "{takedown} {seen_ms}");

    for figure in ["healthy.reads_served", "healthy.takedown", "rolling-deploy.stale_reads", "node-loss.read_p99"] {
        let [_, low, high] = interval(&format!("during.{figure}"));
        assert!(low < high, "{figure}: {low}");
    }
}

#[test]
fn a_guarantee_has_all_of_its_conditions() {
    let screen = screen_of("quorum:versions=timestamp:fsync=periodic --nodes 3 --nemeses none --seeds 0..1");
    let guarantee = screen.iter().find(|((_, label), _)| label == "Guarantee").unwrap().1;
    assert_eq!(guarantee, "linearizable if clocks agree, not under power-loss");
}

#[test]
fn a_design_that_loses_writes_can_bring_back_a_deleted_link() {
    let screen = screen_of("redis:fsync=everysec --nodes 1 --nemeses none --seeds 0..1");
    for label in ["Creator gets 404", "Takedown delay"] {
        let cell = screen.iter().find(|((_, own), _)| own == label).unwrap().1;
        assert_eq!(cell, "none seen unless writes are lost", "{label}");
    }
}

/// Runs a study with one seed and the schedule `faults.toml`, and returns its directory and its screen.
fn run_study(study: &str, schedule: &str) -> (tempfile::TempDir, String) {
    let dir = tempfile::tempdir().expect("the temporary directory is writable");
    std::fs::write(dir.path().join("faults.toml"), schedule).expect("the temporary directory is writable");
    std::fs::write(dir.path().join("study.toml"), format!("seeds = 1\nnemeses = ['none']\n{study}"))
        .expect("the temporary directory is writable");
    let output =
        run_expecting_exit(0, netsplit().args(["compare", "--study", "study.toml", "--out", "."]).current_dir(&dir));
    (dir, output.stdout)
}

#[test]
fn requests_that_wait_at_a_frozen_node_are_no_pause_of_the_others() {
    let study = "systems = ['quorum']\nnodes = 3\nsituations = ['faults.toml']";
    let (dir, _) = run_study(study, "[[fault]]\nat = '1s'\nfor = '8s'\npause = 'n1'");
    let metrics = oracle::read_rows(&dir.path().join("metrics.csv"));
    let value = |figure: &str| -> f64 {
        let row = metrics.iter().find(|row| row["metric"] == format!("during.faults.toml.{figure}")).unwrap();
        row["value"].parse().unwrap()
    };
    assert!(value("reads_served") < 0.9);
    assert!(value("downtime") <= 0.0);
}

#[test]
fn a_cache_with_a_low_hit_rate_also_fails_reads_while_redis_is_down() {
    let (_, screen) =
        run_study("systems = ['redis-cache:ttl=1s']\nnodes = 2\nworkload = { rate = 20, keys = 100 }", "");
    let cell = &parse_table(&screen)[&("redis-cache:ttl=1s".into(), "One host fails".into())];
    assert_eq!(cell, "no writes and only some reads if Redis fails");
}

#[test]
fn a_schedule_gets_five_seeds_and_an_interval() {
    let dir = tempfile::tempdir().unwrap();
    let schedule = "[[fault]]\nat = '2s'\nfor = '6s'\nslow = 'leader'\ndelay = { constant = 200 }";
    std::fs::write(dir.path().join("slow.toml"), schedule).unwrap();
    std::fs::write(dir.path().join("study.toml"), "systems = ['raft']\nsituations = ['slow.toml']\nnemeses = ['none']")
        .unwrap();
    let output =
        run_expecting_exit(0, netsplit().args(["compare", "--study", "study.toml", "--out", "."]).current_dir(&dir));

    let cell = &parse_table(&output.stdout)[&("raft".into(), "slow.toml".into())];
    assert!(cell.contains("served (mean of 5 seeds)") && cell.contains("pause, worst of 5"), "{cell}");
    let metrics = oracle::read_rows(&dir.path().join("metrics.csv"));
    for figure in ["reads_served", "writes_served", "downtime"] {
        let row = metrics.iter().find(|row| row["metric"] == format!("during.slow.toml.{figure}")).unwrap();
        assert_ne!(row["low"], row["high"], "{figure}");
    }
}

#[test]
fn a_run_calls_a_failover_a_pause_but_not_the_wait_at_one_slow_node() {
    let pause_of = |arguments: &[&str]| {
        let dir = tempfile::tempdir().unwrap();
        let output =
            run_expecting_exit(0, netsplit().arg("run").args(arguments).args(["--duration", "10s"]).current_dir(&dir));
        output
            .stdout
            .lines()
            .find_map(|line| Some(line.trim().strip_prefix("Longest pause")?.trim().to_owned()))
            .unwrap()
    };

    let slow_node = "slow=n1,delay={constant=600},at=4s,for=5s";
    assert_eq!(pause_of(&["crdt", "--nodes", "3", "--workload", "retarget", "--fault", slow_node]), "none");
    let minority = "cut=[['n1','n2'],['n3','n4','n5']],at=4s,for=5s";
    assert_eq!(pause_of(&["quorum", "--workload", "retarget", "--fault", minority]), "none");

    // In some of these runs, the waiting clients happen to be at one node.
    for (seed, length) in [("0", "1s"), ("0", "6s"), ("3", "6s"), ("4", "6s")] {
        let crash = format!("crash=leader,at=2s,for={length}");
        let pause = pause_of(&["raft", "--nodes", "3", "--seed", seed, "--fault", &crash]);
        assert!(pause.starts_with("0.") && *pause >= *"0.30 s", "{seed}, {length}: {pause}");
    }
}

#[test]
fn a_quorum_loses_writes_in_a_power_loss_unless_it_syncs_each() {
    for (fsync, exit_code) in [("always", 0), ("everysec", 1), ("periodic", 1)] {
        let dir = tempfile::tempdir().unwrap();
        let mut command = netsplit();
        command.args([
            "run",
            &format!("quorum:fsync={fsync}"),
            "--fault",
            "power-loss=['n1','n2','n3'],at=2500ms,for=500ms",
        ]);
        command.args("--nodes 3 --workload set --model durable --duration 4s --rate 30 --no-shrink".split(' '));
        let output = run_to_completion(command.current_dir(&dir));
        assert_eq!(output.code, exit_code, "{fsync}: {}", output.combined_output());
    }
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_guarantee_is_untested_after_a_fault_from_which_the_service_never_recovers() {
    const SERVER: &str = "
import http.server, os
restarted = os.path.exists('started')
os.fsync(os.open('started', os.O_CREAT | os.O_WRONLY))
os.fsync(os.open('.', os.O_RDONLY))
links = []
class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body='', location='/'):
        self.send_response(503 if restarted else status)
        self.send_header('Location', location)
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body.encode())
    def do_GET(self):
        code = self.path[1:]
        self.reply(302, '', links[int(code)]) if code.isdigit() and int(code) < len(links) else self.reply(404)
    def do_POST(self):
        links.append(self.rfile.read(int(self.headers['Content-Length'])).decode())
        self.reply(201, str(len(links) - 1))
http.server.HTTPServer(('', 8000), Handler).serve_forever()";
    const CONFIG: &str =
        "name = 'mine'\nnodes = 1\ncommand = 'python3 {here}/server.py'\nport = 8000\nrate = 5\n[links]
        create = { post = '/', body = '{url}', capture = { code = '{value}' } }\nresolve = { get = '/{code}' }";

    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("server.py"), SERVER).unwrap();
    std::fs::write(dir.path().join("netsplit.toml"), CONFIG).unwrap();
    let arguments = "compare ./netsplit.toml --nemeses none --duration 3s".split(' ');
    let screen = parse_table(&run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout);
    for label in ["Guarantee", "Lost writes", "Stale reads"] {
        assert!(screen[&("mine".into(), label.into())].ends_with(", untested after crash or power loss"), "{screen:?}");
    }
}
