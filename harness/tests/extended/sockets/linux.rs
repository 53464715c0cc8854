//! Runs the probe on Linux. Each row has network namespaces for its client, its server and a router between them, on which
//! nftables drops packets. They all exist inside one user namespace, so the test needs no privileges and leaves nothing.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, thread};

use tokio::net::{TcpListener, TcpStream};
use tokio::task::{LocalSet, spawn_local};

use super::probe::{self, Observation, PORT};
use super::table::{FAULT_MS, Fault, ROWS, Row};
use super::{differences, simulator};

/// The variable that tells a copy of the test which part to play.
const ROLE: &str = "NETSPLIT_SOCKET_ROLE";

const TEST: [&str; 4] = ["--exact", "sockets::linux::simulated_sockets_behave_as_on_linux", "--nocapture", "--quiet"];
const SERVER_ADDRESS: &str = "10.0.2.2";

/// The start of the lines that a copy prints for its parent.
const MARK: &str = "probe: ";

#[test]
fn simulated_sockets_behave_as_on_linux() {
    match env::var(ROLE).as_deref() {
        Err(_) => enter_user_namespace(),
        Ok("lab") => compare_all_rows(),
        Ok("server") => block_on(run_server()),
        Ok(index) => block_on(run_client(&ROWS[index.parse::<usize>().unwrap()])),
    }
}

fn enter_user_namespace() {
    let mut command = Command::new("unshare");
    command.args(["--user", "--map-root-user", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]);
    command.arg(env::current_exe().unwrap()).args(TEST).env(ROLE, "lab");
    command.env("PATH", env::var("PATH").unwrap() + ":/usr/sbin:/sbin");
    assert!(command.status().expect("unshare is installed").success());
}

fn compare_all_rows() {
    shell("mount -t tmpfs tmpfs /run");

    let mut all_differences = Vec::new();
    thread::scope(|scope| {
        // The rows start one after another, so that their commands do not compete for the CPU.
        let mut runs = Vec::new();
        for (index, row) in ROWS.iter().enumerate() {
            runs.push((row, scope.spawn(move || observe(index, row))));
            thread::sleep(Duration::from_millis(700));
        }

        let runs: Vec<_> = runs.into_iter().map(|(row, run)| (row, run.join().unwrap())).collect();
        for (row, on_linux) in runs {
            let [linux_ms, simulated_ms] =
                [&on_linux, &simulator::observe(row)].map(|calls| calls.last().unwrap().end_ms);
            println!("{:40} {linux_ms:>6} ms on Linux, {simulated_ms:>6} ms simulated", row.name);

            all_differences.extend(differences(row, &on_linux));
            if linux_ms.abs_diff(simulated_ms) > row.tolerance_ms {
                all_differences.push(format!("{}: the times differ", row.name));
            }
        }
    });
    assert!(all_differences.is_empty(), "{all_differences:#?}");
}

fn block_on(task: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, task);
}

async fn run_server() {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await.unwrap();
    println!("\n{MARK}ready");
    loop {
        spawn_local(probe::serve(listener.accept().await.unwrap().0));
    }
}

async fn run_client(row: &Row) {
    // The simulated sockets never wait to fill a segment.
    let connect = async || {
        let stream = TcpStream::connect((SERVER_ADDRESS, PORT)).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    };

    println!("\n{MARK}ready");
    println!("{MARK}{}", serde_json::to_string(&probe::run_client(row, connect).await).unwrap());
}

#[expect(clippy::disallowed_methods, reason = "this half of the test runs in real time")]
fn observe(index: usize, row: &Row) -> Vec<Observation> {
    let network = Network::new(index);
    let mut server = Process::start(&network.server, "server");
    let mut client = Process::start(&network.client, &index.to_string());
    let start = Instant::now();
    let sleep_until = |ms| thread::sleep(Duration::from_millis(ms).saturating_sub(start.elapsed()));

    if let Some((fault, end_ms)) = row.fault {
        sleep_until(FAULT_MS);
        begin(fault, &network, &mut server);
        if end_ms < row.limit_ms() {
            sleep_until(end_ms);
            heal(fault, &network, &mut server);
        }
    }
    serde_json::from_str(&client.next_line()).unwrap()
}

fn begin(fault: Fault, network: &Network, server: &mut Process) {
    match fault {
        Fault::Kill => server.kill(),
        Fault::Pause => server.signal("STOP"),
        Fault::DropBoth => network.drop_packets(""),
        Fault::DropRequests => network.drop_packets(&format!("ip daddr {SERVER_ADDRESS}")),
        Fault::DropResponses => network.drop_packets(&format!("ip saddr {SERVER_ADDRESS}")),
        Fault::Loss(permille) => network.drop_packets(&format!("numgen random mod 1000 le {}", permille - 1)),
        // The machine that returns is a new namespace, whose kernel knows none of the connections.
        Fault::PowerLoss => {
            network.drop_packets("");
            server.kill();
            network.replace_server();
            *server = Process::start(&network.server, "server");
        }
    }
}

fn heal(fault: Fault, network: &Network, server: &mut Process) {
    match fault {
        Fault::Kill => *server = Process::start(&network.server, "server"),
        Fault::Pause => server.signal("CONT"),
        _ => network.pass_packets(),
    }
}

fn shell(script: &str) {
    assert!(Command::new("sh").args(["-ec", script]).status().unwrap().success(), "{script}");
}

/// The names of the namespaces of one row.
struct Network {
    client: String,
    router: String,
    server: String,
}

impl Network {
    fn new(index: usize) -> Network {
        let [client, router, server] = ["client", "router", "server"].map(|name| format!("{name}{index}"));
        let network = Network { client, router, server };

        shell(&format!("ip netns add {}", network.router));
        network.attach(&network.client, 1);
        network.attach(&network.server, 2);
        network.on_router("sysctl -qw net.ipv4.ip_forward=1");
        // A chain before the routing decision also hides that the server's link is gone while it is replaced.
        network
            .on_router("nft 'add table ip lab; add chain ip lab faults { type filter hook prerouting priority 0; }'");
        network
    }

    /// Creates the namespace `host` with the address 10.0.`subnet`.2.
    fn attach(&self, host: &str, subnet: u8) {
        let router = &self.router;
        shell(&format!(
            "ip netns add {host}
             ip -n {router} link add net{subnet} up type veth peer eth0 netns {host}
             ip -n {router} address add 10.0.{subnet}.1/24 dev net{subnet}
             ip -n {host} address add 10.0.{subnet}.2/24 dev eth0
             ip -n {host} link set eth0 up
             ip -n {host} route add default via 10.0.{subnet}.1"
        ));
    }

    fn replace_server(&self) {
        shell(&format!("ip -n {} link delete net2; ip netns delete {}", self.router, self.server));
        self.attach(&self.server, 2);
    }

    fn drop_packets(&self, condition: &str) {
        self.on_router(&format!("nft add rule ip lab faults {condition} drop"));
    }

    fn pass_packets(&self) {
        self.on_router("nft flush chain ip lab faults");
    }

    fn on_router(&self, command: &str) {
        shell(&format!("ip netns exec {} {command}", self.router));
    }
}

/// A copy of the test that plays the client or the server.
struct Process {
    child: Child,
    output: BufReader<ChildStdout>,
}

impl Process {
    /// Starts the copy, and waits until it is ready.
    fn start(namespace: &str, role: &str) -> Process {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", namespace]).arg(env::current_exe().unwrap()).args(TEST).env(ROLE, role);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();

        let mut process = Process { output: BufReader::new(child.stdout.take().unwrap()), child };
        assert_eq!(process.next_line(), "ready");
        process
    }

    fn next_line(&mut self) -> String {
        let mut lines = self.output.by_ref().lines().map(Result::unwrap);
        lines.find_map(|line| Some(line.strip_prefix(MARK)?.to_owned())).expect("the copy prints its result")
    }

    fn signal(&self, name: &str) {
        shell(&format!("kill -{name} {}", self.child.id()));
    }

    fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}
