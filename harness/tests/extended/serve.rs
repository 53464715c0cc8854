//! Tests `netsplit serve`: nodes on real sockets, the example requests that it prints, restarting a killed node, and
//! cleanup on exit.
#![cfg(unix)]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crate::program::{netsplit, run_expecting_exit};

/// A running `netsplit serve` process and its output.
struct ServedCluster {
    process: Child,
    /// The lines that the process printed during startup.
    startup_lines: Vec<String>,
    stdout_lines: std::io::Lines<BufReader<std::process::ChildStdout>>,
}

impl ServedCluster {
    fn start(arguments: &[&str]) -> ServedCluster {
        let process = netsplit().arg("serve").args(arguments).stdout(Stdio::piped()).spawn();
        let mut process = process.expect("the program starts");
        let mut stdout_lines = BufReader::new(process.stdout.take().expect("the output is piped")).lines();
        let mut startup_lines: Vec<String> = Vec::new();
        // The last startup line is the command that restarts a node.
        while !startup_lines.last().is_some_and(|line| line.contains("--node n")) {
            startup_lines.push(stdout_lines.next().expect("it serves").expect("it is text"));
        }
        ServedCluster { process, startup_lines, stdout_lines }
    }

    /// Returns the words of the startup line that describes `host`.
    fn host_fields(&self, host: &str) -> Vec<&str> {
        let line = self.startup_lines.iter().find(|line| line.trim_start().starts_with(&format!("{host} ")));
        line.expect("every host has a line").split_whitespace().collect()
    }

    /// Returns the address that a node listens on, such as `127.0.0.1:8001`.
    fn address(&self, node: &str) -> String {
        self.host_fields(node)[1].trim_start_matches("http://").to_owned()
    }

    fn request(&self, node: &str, method: &str, path: &str, form_body: &str) -> Option<HttpResponse> {
        send_request(&self.address(node), method, path, form_body)
    }

    /// Kills a node with SIGKILL and returns the printed command that restarts it.
    fn kill(&mut self, node: &str) -> String {
        let pid = self.host_fields(node)[3].to_owned();
        assert!(Command::new("kill").args(["-9", &pid]).status().expect("there is a kill").success());
        let exit_line = self.stdout_lines.next().expect("it tells").expect("it is text");
        assert!(exit_line.starts_with(&format!("{node} exited (signal: 9")), "{exit_line}");
        self.stdout_lines.next().expect("the server prints the restart command").expect("it is text")
    }

    /// Stops the cluster with SIGINT (Ctrl-C), and asserts that no child process or temporary data is left behind.
    fn stop(mut self) {
        let pids: Vec<String> = self.startup_lines.iter().filter_map(|line| parse_pid(line)).collect();
        assert!(pids.len() > 1);
        let kill_status = Command::new("kill").args(["-INT", &self.process.id().to_string()]).status();
        assert!(kill_status.expect("there is a kill").success());
        assert_eq!(self.process.wait().expect("it ends").code(), Some(0));
        for pid in pids {
            assert!(!is_alive(&pid), "process {pid} is left");
        }
        let data_fields = self.host_fields("data");
        assert_eq!(Path::new(data_fields[1]).exists(), data_fields[2] == "kept", "{data_fields:?}");
    }
}

/// Extracts the process ID from a line such as `… process 4711 …`.
fn parse_pid(line: &str) -> Option<String> {
    let mut tokens = line.split_whitespace().skip_while(|word| *word != "process");
    Some(tokens.nth(1)?.trim_end_matches(',').to_owned())
}

/// A parsed HTTP response.
#[derive(Debug)]
struct HttpResponse {
    /// The HTTP status code.
    status: u16,
    /// The status line and headers, in lowercase.
    head: String,
    body: String,
}

/// Sends an HTTP request on a new connection. Returns `None` if there is no valid response.
fn send_request(address: &str, method: &str, path: &str, form_body: &str) -> Option<HttpResponse> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(5))).expect("the timeout is not zero");
    let length = form_body.len();
    let head = format!("{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Length: {length}");
    write!(stream, "{head}\r\nContent-Type: application/x-www-form-urlencoded\r\n\r\n{form_body}").ok()?;
    let mut raw_response = String::new();
    stream.read_to_string(&mut raw_response).ok()?;
    let (head, body) = raw_response.split_once("\r\n\r\n")?;
    Some(HttpResponse { status: head.get(9..12)?.parse().ok()?, head: head.to_lowercase(), body: body.to_owned() })
}

/// Polls `poll` until it returns a value. Panics after about ten seconds.
fn wait_for<T>(mut poll: impl FnMut() -> Option<T>) -> T {
    for _ in 0..200 {
        if let Some(value) = poll() {
            return value;
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    panic!("not within ten seconds")
}

/// Repeats a request until the response has the given status.
fn retry_until_status(status: u16, mut send: impl FnMut() -> Option<HttpResponse>) -> HttpResponse {
    wait_for(|| send().filter(|response| response.status == status))
}

const GOLDEN_CODES: [(&str, &str); 4] = [
    ("https://elixiroutlaws.com", "m9HS_w"),
    ("https://keathley.io", "FcghcA"),
    ("https://toranbillups.com", "14cUFA"),
    ("https://example.com", "UNCc6Q"),
];

/// Asserts that the URLs get their published short codes at one node, and that the codes resolve at another node.
fn assert_golden_codes(cluster: &ServedCluster) {
    for (url, code) in GOLDEN_CODES {
        let form_body = format!("url={url}");
        let create_response = retry_until_status(201, || cluster.request("n1", "POST", "/", &form_body));
        assert_eq!(create_response.body, code);
        let location_header = format!("location: http://{}/{}", cluster.address("n1"), code.to_lowercase());
        assert!(create_response.head.contains(&location_header), "{}", create_response.head);
        let redirect = retry_until_status(302, || cluster.request("n2", "GET", &format!("/{code}"), ""));
        assert_eq!(redirect.body, url);
    }
    assert_eq!(cluster.request("n3", "GET", "/no/such/route", "").expect("n3 answers").body, "oops");
}

/// Kills `n2` and restarts it with the printed command. Asserts that `n2` then serves a link that was created while it
/// was down.
fn kill_and_rejoin(cluster: &mut ServedCluster) {
    let restart_command = cluster.kill("n2");
    assert!(cluster.request("n2", "GET", "/UNCc6Q", "").is_none(), "n2 is dead");
    let create_response = retry_until_status(201, || cluster.request("n3", "POST", "/", "url=https://during.example"));
    let mut shell_command = Command::new("sh");
    let mut restarted_node =
        shell_command.args(["-c", &format!("exec {restart_command}")]).stdout(Stdio::null()).spawn().expect("a shell");
    let redirect = retry_until_status(302, || cluster.request("n2", "GET", &format!("/{}", create_response.body), ""));
    assert_eq!(redirect.body, "https://during.example");
    let kill_status = Command::new("kill").args(["-INT", &restarted_node.id().to_string()]).status();
    assert!(kill_status.expect("there is a kill").success());
    assert_eq!(restarted_node.wait().expect("it ends").code(), Some(0));
}

/// Asserts that the printed address serves a landing page, and that the response has a `Date` header (RFC 9110, section
/// 6.6.1).
fn assert_serves_landing_page(cluster: &ServedCluster) {
    let page = retry_until_status(200, || cluster.request("n2", "GET", "/", ""));
    assert!(page.body.starts_with("This is node n2 of") && page.body.contains("curl -i http"), "{page:?}");
    assert!(page.head.contains("\r\ndate: "), "{page:?}");
}

#[test]
fn raft_cluster_serves_on_real_sockets_and_survives_a_node_restart() {
    let mut cluster = ServedCluster::start(&["raft", "--port", "0"]);
    assert_serves_landing_page(&cluster);
    assert_golden_codes(&cluster);
    kill_and_rejoin(&mut cluster);
    cluster.stop();
}

#[test]
fn printed_curl_commands_work_verbatim() {
    Command::new("curl").arg("--version").output().expect("this test needs `apt-get install curl`");
    for (system, expected_statuses) in
        [("raft", &[201, 302, 200, 200, 201, 200, 200, 200, 204, 204][..]), ("ping-pong", &[200, 200, 200][..])]
    {
        let cluster = ServedCluster::start(&[system, "--port", "0"]);
        retry_until_status(404, || cluster.request("n1", "GET", "/no-link", ""));
        let curl_commands: Vec<&String> =
            cluster.startup_lines.iter().filter(|line| line.trim_start().starts_with("curl ")).collect();
        let actual_statuses: Vec<u16> = curl_commands.iter().map(|line| run_curl(line)).collect();
        assert_eq!(actual_statuses, expected_statuses, "{curl_commands:#?}");
        cluster.stop();
    }
}

/// Returns whether a process with this ID exists.
fn is_alive(pid: &str) -> bool {
    Command::new("kill").args(["-0", pid]).output().expect("`kill` is installed").status.success()
}

/// Runs a `curl -i` command line and returns the HTTP status code.
fn run_curl(command_line: &str) -> u16 {
    let output = Command::new("sh").args(["-c", command_line]).output().expect("there is a shell");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.get(9..12).and_then(|status| status.parse().ok()).unwrap_or_else(|| panic!("{command_line} gave {text:?}"))
}

#[test]
fn killed_server_leaves_no_child_processes() {
    let mut cluster = ServedCluster::start(&["crdt", "--port", "0"]);
    let pids: Vec<String> = cluster.startup_lines.iter().filter_map(|line| parse_pid(line)).collect();
    cluster.process.kill().expect("it is a child");
    cluster.process.wait().expect("it ends");
    wait_for(|| pids.iter().all(|pid| !is_alive(pid)).then_some(()));
    let data_dir = cluster.host_fields("data")[1].to_owned();
    std::fs::remove_dir_all(data_dir).expect("a killed process cannot remove its directory");
}

#[test]
fn invalid_arguments_produce_a_one_line_error() {
    let occupied_listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let port = occupied_listener.local_addr().expect("it is bound").port().to_string();
    for (arguments, expected_error) in [
        (&["raft", "--redis", "redis://127.0.0.1:1"][..], "does not use Redis"),
        (&["redis", "--redis", "redis://127.0.0.1:1"], "cannot connect to Redis at redis://127.0.0.1:1"),
        (&["redis", "--data", "/tmp", "--node", "n1"], "--redis redis://HOST:PORT"),
        (&["raft", "--data", "/tmp", "--node", "n9"], "unknown node `n9`; the nodes are n1 to n3"),
        (&["raft", "--nodes", "0"], "between 1 and 100"),
        (&["raft", "--port", &port], "choose another --port"),
        (&["rafft"], "did you mean `raft`?"),
    ] {
        let error = run_expecting_exit(64, netsplit().arg("serve").args(arguments)).stderr;
        assert!(error.contains(expected_error) && error.lines().count() == 1, "{arguments:?}: {error}");
    }
}

/// The tests that need `redis-server`.
mod redis {
    use netsplit_programs::redis_server;

    use super::{ServedCluster, assert_golden_codes, kill_and_rejoin, retry_until_status};

    #[test]
    fn redis_backed_cluster_survives_a_node_restart_and_persists_its_data_directory() {
        redis_server::installed_version().unwrap_or_else(|error| panic!("{error}"));
        let temp_dir = tempfile::tempdir().expect("a temporary directory can be created");
        let data_dir = temp_dir.path().to_str().expect("it is text");
        let mut cluster = ServedCluster::start(&["redis-cache", "--port", "0", "--data", data_dir]);
        assert_golden_codes(&cluster);
        kill_and_rejoin(&mut cluster);
        cluster.stop();

        let cluster = ServedCluster::start(&["redis-cache", "--port", "0", "--data", data_dir]);
        let redirect = retry_until_status(302, || cluster.request("n3", "GET", "/UNCc6Q", ""));
        assert_eq!(redirect.body, "https://example.com");
        cluster.stop();
    }

    #[test]
    fn external_redis_is_neither_started_nor_stopped() {
        redis_server::installed_version().unwrap_or_else(|error| panic!("{error}"));
        let first_cluster = ServedCluster::start(&["redis", "--nodes", "1", "--port", "0"]);
        let redis_url = first_cluster.host_fields("redis")[1].to_owned();
        let create_response =
            retry_until_status(201, || first_cluster.request("n1", "POST", "/", "url=https://example.com"));
        let second_cluster = ServedCluster::start(&["redis", "--nodes", "2", "--port", "0", "--redis", &redis_url]);
        let redirect =
            retry_until_status(302, || second_cluster.request("n2", "GET", &format!("/{}", create_response.body), ""));
        assert_eq!(redirect.body, "https://example.com");
        second_cluster.stop();
        retry_until_status(302, || first_cluster.request("n1", "GET", &format!("/{}", create_response.body), ""));
        first_cluster.stop();
    }
}

#[test]
fn a_node_rejects_a_foreign_host_and_a_form_from_another_site() {
    let cluster = ServedCluster::start(&["ping-pong", "--nodes", "2", "--port", "0"]);
    retry_until_status(200, || cluster.request("n1", "GET", "/", ""));

    for (headers, status) in [
        ("Host: other.example\r\n", "421"),
        ("Host: localhost\r\nOrigin: https://other.example\r\n", "403"),
        ("Host: localhost\r\nOrigin: http://localhost\r\n", "200"),
        ("Host: n1\r\n", "200"),
        ("", "200"),
    ] {
        let mut stream = TcpStream::connect(cluster.address("n1")).unwrap();
        write!(stream, "POST /ping HTTP/1.0\r\n{headers}\r\n").unwrap();
        let response = std::io::read_to_string(stream).unwrap();
        assert_eq!(response.split(' ').nth(1), Some(status), "{headers}");
    }
    cluster.stop();
}
