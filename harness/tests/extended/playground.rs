//! Uses the playground in a real browser, as a student would.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use crate::chromium::Chromium;
use crate::program::{netsplit, run_to_completion};

/// A running playground, which is stopped on drop.
struct Server {
    process: Child,
    /// The host and the port.
    host: String,
    start_url: String,
}

impl Server {
    fn start(arguments: &[&str]) -> Server {
        let mut command = netsplit();
        command.args(["playground", "--port", "0"]).args(arguments).stdout(Stdio::piped());
        let mut process = command.spawn().expect("netsplit starts");
        let mut line = String::new();
        BufReader::new(process.stdout.as_mut().expect("it is piped")).read_line(&mut line).expect("it prints a line");
        let start_url = line.split(' ').find(|word| word.starts_with("http://")).expect("it prints the address");
        let host = start_url.split('/').nth(2).expect("the address has a host").to_owned();
        Server { process, host, start_url: start_url.to_owned() }
    }

    /// Returns the status and the body of a response. `headers` replaces the `Host` header.
    fn get(&self, path: &str, headers: Option<&str>) -> (String, String) {
        let mut stream = TcpStream::connect(&self.host).expect("the server listens");
        let headers = headers.map_or_else(|| format!("Host: {}", self.host), str::to_owned);
        write!(stream, "GET {path} HTTP/1.0\r\n{headers}\r\n\r\n").expect("the server reads");
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the response is text");
        (response[9..12].to_owned(), response.split_once("\r\n\r\n").unwrap_or_default().1.to_owned())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ignored_result = self.process.kill();
        let _ignored_result = self.process.wait();
    }
}

fn wait_until_loaded(browser: &mut Chromium) {
    browser.eval(
        "new Promise(function poll(done) { document.body.ariaBusy ? setTimeout(() => poll(done), 5) : done(); })",
    );
    assert_eq!(browser.eval("document.getElementById('error').textContent"), "");
}

/// Clicks the elements with these IDs.
fn click(browser: &mut Chromium, ids: &str) {
    for id in ids.split(' ') {
        browser.click(&format!("#{id}"));
        wait_until_loaded(browser);
    }
}

fn texts(browser: &mut Chromium, selector: &str) -> Value {
    browser.eval(&format!("[...document.querySelectorAll({selector:?})].map(found => found.textContent)"))
}

fn attribute(browser: &mut Chromium, selector: &str, name: &str) -> String {
    let value = browser.eval(&format!("document.querySelector({selector:?}).getAttribute({name:?})"));
    value.as_str().unwrap_or_default().to_owned()
}

/// Downloads the first design's capsule, and checks that it replays to the verdict on the page.
fn assert_capsule_replays(browser: &mut Chromium, server: &Server) {
    let file = tempfile::NamedTempFile::with_suffix(".json").expect("there is a temporary directory");
    std::fs::write(&file, server.get(&attribute(browser, "a.capsule", "href"), None).1).expect("it is writable");
    let output = run_to_completion(netsplit().args(["replay", "--format", "json"]).arg(file.path()));
    let replay: Value = serde_json::from_str(output.stdout.lines().last().unwrap_or_default()).expect("it is JSON");
    assert_eq!(replay["verdict"], attribute(browser, ".verdict", "data-verdict"), "{replay}");
    assert_eq!(replay["same"], true, "{replay}");
}

#[test]
fn clicks_solve_every_possible_challenge_and_each_capsule_replays_to_its_verdict() {
    let stale_read = "do-create side-n3 do-partition do-update node-n3 do-read";
    let solutions = [
        stale_read,
        "do-create node-n3 do-read side-n3 do-partition node-n1 do-update node-n3 do-read",
        "do-create host-redis do-power-off",
        "side-n3 do-partition do-claim node-n3 do-claim",
        "side-n1 do-partition do-ping do-crash",
        "do-create side-n1 do-partition do-update do-wait do-wait do-heal",
        "do-create host-n3 do-skew node-n3 do-update node-n1 do-update",
        stale_read,
    ];
    let (server, mut browser) = (Server::start(&[]), Chromium::start());
    for (index, clicks) in solutions.iter().enumerate() {
        browser.open(&server.start_url);
        assert_eq!(browser.eval("document.querySelectorAll('.challenges li').length"), solutions.len());
        browser.click(&format!(".challenges li:nth-child({}) a", index + 1));
        browser.wait_for_event("Page.loadEventFired");
        assert_eq!(texts(&mut browser, "#solved"), json!([]));
        click(&mut browser, clicks);
        let is_possible = index + 1 < solutions.len();
        assert_eq!(browser.eval_bool("!!document.getElementById('solved')"), is_possible, "{clicks}");
        assert_eq!(browser.eval_bool("document.querySelectorAll('.evidence').length > 1"), is_possible, "{clicks}");
        assert_capsule_replays(&mut browser, &server);
        if is_possible {
            let (status, report) = server.get(&attribute(&mut browser, ".anomaly a", "href"), None);
            assert!(status == "200" && report.contains("Observed"), "{clicks}");
        }
    }
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn one_partition_makes_redis_refuse_and_the_crdt_give_an_alias_twice_on_a_phone() {
    let (server, mut browser) = (Server::start(&[]), Chromium::start());
    let screen = json!({ "width": 380, "height": 800, "deviceScaleFactor": 1, "mobile": false });
    browser.send_request("Emulation.setDeviceMetricsOverride", &screen);
    browser.open(&format!("{}?system=redis&versus=crdt", server.start_url));
    click(&mut browser, "side-n3 do-partition do-claim node-n3 do-claim");
    let outcomes =
        "[...document.querySelectorAll('.results > .history b.response')].map(found => found.matches('.ok'))";
    assert_eq!(browser.eval(outcomes), json!([true, false, true, true]));
    assert_eq!(texts(&mut browser, ".pane + .pane .anomaly strong"), json!(["⚠ Alias given twice."]));
    assert_eq!(browser.eval("document.querySelectorAll('.anomaly').length"), 1);
    assert!(browser.eval_bool("document.documentElement.scrollWidth <= innerWidth"));

    let stored = ".pane + .pane .value";
    assert_eq!(texts(&mut browser, stored), json!(["lunch soup", "lunch soup", "lunch pizza"]));
    for _ in 0..10 {
        browser.click("#back");
    }
    assert_eq!(texts(&mut browser, stored), json!([]));

    // The address alone restores the scenario.
    let address = browser.eval("location.href");
    browser.open(address.as_str().unwrap());
    assert_eq!(browser.eval(outcomes), json!([true, false, true, true]));
    browser.eval("document.getElementById('undo').focus()");
    browser.send_request(
        "Input.dispatchKeyEvent",
        &json!({ "type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13 }),
    );
    wait_until_loaded(&mut browser);
    assert_eq!(texts(&mut browser, ".anomaly"), json!([]));
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn removing_the_fault_of_a_saved_run_removes_its_anomaly() {
    let capsule = concat!(env!("CARGO_MANIFEST_DIR"), "/../results/lessons/runs/quorum.json");
    let (server, mut browser) = (Server::start(&[capsule]), Chromium::start());
    browser.open(&server.start_url);
    assert_eq!(attribute(&mut browser, ".verdict", "data-verdict"), "invalid");
    click(&mut browser, "saved-0");
    assert_eq!(attribute(&mut browser, ".verdict", "data-verdict"), "valid");
    assert_capsule_replays(&mut browser, &server);
}

#[test]
fn requests_for_another_host_or_from_another_site_are_refused() {
    let server = Server::start(&[]);
    let with_origin = |origin: &str| server.get("/", Some(&format!("Host: {}\r\nOrigin: {origin}", server.host))).0;
    assert_eq!(with_origin(&format!("http://{}", server.host)), "200");
    assert_eq!(with_origin("http://example.com"), "403");
    assert_eq!(server.get("/", Some("Host: example.com")).0, "421");
    assert_eq!(server.get("/?system=etcd", None).0, "400");
}
