//! Uses the playground in a real browser, as a student would.

use std::io::Write;
use std::net::TcpStream;
use std::time::Duration;

use serde_json::{Value, json};

use crate::chromium::Chromium;
use crate::page_server::PageServer;
use crate::program::{netsplit, run_to_completion};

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

/// Performs steps such as `crash:n1` or `cut:n1-n2`: clicks the host or the link in the first diagram, and then the
/// choice in its menu. A step without a target is a button of the toolbar.
fn play(browser: &mut Chromium, steps: &str) {
    for step in steps.split(' ') {
        let ids = match step.split_once(':') {
            Some((choice, link)) if link.contains('-') => format!("wire-0-{link} {choice}-{link}"),
            Some((choice, host)) => format!("host-0-{host} {choice}-{host}"),
            None => format!("do-{step}"),
        };
        click(browser, &ids);
    }
}

fn press(browser: &mut Chromium, keys: &str) {
    for key in keys.split(' ') {
        let (code, text) = match key {
            "Tab" => (9, ""),
            "Enter" => (13, "\r"),
            "Escape" => (27, ""),
            _ => panic!("{key} has no key code here"),
        };
        let event = json!({ "type": "keyDown", "key": key, "text": text, "windowsVirtualKeyCode": code });
        browser.send_request("Input.dispatchKeyEvent", &event);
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
fn assert_capsule_replays(browser: &mut Chromium, server: &PageServer) {
    let file = tempfile::NamedTempFile::with_suffix(".json").expect("there is a temporary directory");
    std::fs::write(&file, server.get(&attribute(browser, "a.capsule", "href"), None).1).expect("it is writable");
    let output = run_to_completion(netsplit().args(["replay", "--format", "json"]).arg(file.path()));
    let replay: Value = serde_json::from_str(output.stdout.lines().last().unwrap_or_default()).expect("it is JSON");
    assert_eq!(replay["verdict"], attribute(browser, ".verdict", "data-verdict"), "{replay}");
    assert_eq!(replay["same"], true, "{replay}");
}

#[test]
fn clicks_on_the_diagram_solve_every_possible_challenge_and_each_capsule_replays_to_its_verdict() {
    let stale_read = "create:n1 cut:n1-n3 cut:n2-n3 update:n1 read:n3";
    let solutions = [
        stale_read,
        "create:n1 read:n3 partition:n3 update:n1 read:n3",
        "create:n1 power-off:redis",
        "partition:n3 claim:n1 claim:n3",
        "partition:n1 ping:n1 crash:n1",
        "create:n1 cut:n1-n2 cut:n1-n3 update:n1 wait wait heal wait",
        "create:n1 skew:n3 update:n3 update:n1",
        stale_read,
    ];
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    for (index, clicks) in solutions.iter().enumerate() {
        browser.open(&server.start_url);
        assert_eq!(browser.eval("document.querySelectorAll('.challenges li').length"), solutions.len());
        assert_eq!(browser.eval("document.querySelectorAll('.challenges .done').length"), index);
        browser.click(&format!(".challenges li:nth-child({}) a", index + 1));
        browser.wait_for_event("Page.loadEventFired");
        assert_eq!(texts(&mut browser, "#solved"), json!([]));
        play(&mut browser, clicks);
        let is_possible = index + 1 < solutions.len();
        assert_eq!(browser.eval_bool("!!document.getElementById('solved')"), is_possible, "{clicks}");
        assert_eq!(browser.eval_bool("document.querySelectorAll('.evidence').length > 1"), is_possible, "{clicks}");
        assert_capsule_replays(&mut browser, &server);
        if is_possible {
            let (status, report) = server.get(&attribute(&mut browser, ".anomaly a", "href"), None);
            assert!(status == "200" && report.contains("Observed"), "{clicks}");
            let shows_cause = browser.eval_bool("!!document.querySelector('.anomaly:first-child .cause')");
            assert!(shows_cause && report.contains("<dt>Cause"), "{clicks}");
        }
    }
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn one_partition_makes_redis_refuse_and_the_crdt_give_an_alias_twice_on_a_phone() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    let screen = json!({ "width": 380, "height": 800, "deviceScaleFactor": 1, "mobile": false });
    browser.send_request("Emulation.setDeviceMetricsOverride", &screen);
    browser.open(&format!("{}?system=redis&versus=crdt", server.start_url));
    play(&mut browser, "partition:n3 claim:n1 claim:n3");
    let outcomes =
        "[...document.querySelectorAll('.results > .history b.response')].map(found => found.matches('.ok'))";
    assert_eq!(browser.eval(outcomes), json!([true, false, true, true]));
    assert_eq!(texts(&mut browser, ".pane + .pane .anomaly strong"), json!(["⚠ Lost write.", "⚠ Alias given twice."]));
    assert_eq!(browser.eval("document.querySelectorAll('.anomaly').length"), 2);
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
    press(&mut browser, "Enter");
    assert_eq!(texts(&mut browser, ".anomaly"), json!([]));
    assert_eq!(browser.console_errors, Vec::<String>::new());
}

#[test]
fn the_keyboard_operates_the_nodes_and_the_links() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    browser.open(&format!("{}?system=quorum", server.start_url));
    browser.eval("document.getElementById('host-0-n1').focus()");

    // The focus returns to the diagram after a choice, and after Escape.
    press(&mut browser, "Enter Enter Tab Enter Escape Tab Tab Enter Enter");
    let address = browser.eval("location.search").to_string();
    assert!(address.contains("create.n1.soup~") && address.contains("cut-link.n1.n2"), "{address}");
    assert_eq!(browser.eval("document.activeElement.id"), "wire-0-n1-n2");
    assert_eq!(browser.eval("document.activeElement.ariaDescription"), "cut");

    press(&mut browser, "Enter Enter Enter Tab Enter");
    assert_eq!(browser.eval("document.activeElement.ariaDescription"), "slow");
}

#[test]
fn the_diagram_stays_in_view_on_a_phone() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    let screen = json!({ "width": 380, "height": 700, "deviceScaleFactor": 1, "mobile": false });
    browser.send_request("Emulation.setDeviceMetricsOverride", &screen);
    browser.open(&format!("{}?challenge=stale-raft", server.start_url));
    let covered_hosts = "[...document.querySelectorAll('.node, .card')].filter(host => {
        const { x, y, width, height } = host.getBoundingClientRect();
        return !host.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }).length";

    for id in ["host-0-n1", "create-n1", "host-0-n2", "update-n2", "wire-0-n1-n3", "cut-n1-n3"] {
        click(&mut browser, id);
        assert_eq!(browser.eval(covered_hosts), 0, "{id}");
    }
}

#[test]
fn a_cache_shows_the_value_that_makes_its_read_stale() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    browser.open(&format!("{}?system=redis-stale-cache", server.start_url));
    play(&mut browser, "create:n1 read:n1 update:n1");
    // After a click, the player is still on its way to the end of the step.
    let address = browser.eval("location.href");
    browser.open(address.as_str().unwrap());
    assert_eq!(texts(&mut browser, ".value"), json!(["36fBTQ soup", "36fBTQ pizza"]));
}

#[test]
fn arrow_keys_pass_over_a_design_without_choosing_it() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    browser.open(&format!("{}?system=tables-majority&steps=2000.create.n1.soup", server.start_url));
    browser.eval("document.getElementById('first').focus()");
    let arrow_down = json!({ "type": "rawKeyDown", "key": "ArrowDown", "windowsVirtualKeyCode": 40 });
    browser.send_request("Input.dispatchKeyEvent", &arrow_down);
    wait_until_loaded(&mut browser);
    assert_eq!(browser.eval("document.getElementById('first').value"), "ping-pong");
    assert_eq!(browser.eval("document.querySelectorAll('.steps li').length"), 1);
}

#[test]
fn a_click_during_a_pending_request_is_not_lost() {
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    browser.open(&server.start_url);
    browser.eval("for (const id of ['create-n1', 'do-wait', 'create-n1']) document.getElementById(id).click()");
    wait_until_loaded(&mut browser);
    assert_eq!(browser.eval("document.querySelectorAll('.steps li').length"), 3);
}

#[test]
fn hosts_with_long_texts_cover_neither_each_other_nor_a_link() {
    let claims =
        "2000.claim.n1.summerwork.strawberry~2200.claim.n1.newsletter.watermelon~2400.claim.n1.conference.restaurant";
    let faults = "2600.slow.n2~2650.skew.n2~2700.slow.n4~2720.skew.n4~2750.partition.n2.n4";
    let overlaps = "(boxes => boxes.flatMap((a, index) => boxes.slice(index + 1).filter(b =>
        a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)).length)(
        [...document.querySelectorAll('.node, .card, .results, .title')].map(found => found.getBoundingClientRect()))";
    let hidden_links = "[...document.querySelectorAll('.link')].filter(link => {
        const { x, y } = link.getPointAtLength(link.getTotalLength() / 2).matrixTransform(link.getScreenCTM());
        const hosts = [...link.closest('.stage').querySelectorAll('.node, .card')].map(host => host.getBoundingClientRect());
        return hosts.some(box => box.left < x && x < box.right && box.top < y && y < box.bottom);
    }).length";
    let (server, mut browser) = (PageServer::start("playground", &[]), Chromium::start());
    for width in [380, 1280] {
        let screen = json!({ "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": false });
        browser.send_request("Emulation.setDeviceMetricsOverride", &screen);
        let designs = "system=redis-failover&versus=raft&nodes=7";
        browser.open(&format!("{}?{designs}&steps={claims}~{faults}", server.start_url));
        assert_eq!(browser.eval("document.querySelectorAll('.node').length"), 14);
        assert_eq!(browser.eval(overlaps), 0, "{width} px");
        assert_eq!(browser.eval(hidden_links), 0, "{width} px");
        assert!(browser.eval_bool("document.documentElement.scrollWidth <= innerWidth"), "{width} px");
    }
}

#[test]
fn removing_the_fault_of_a_saved_run_removes_its_anomaly() {
    let capsule = concat!(env!("CARGO_MANIFEST_DIR"), "/../results/lessons/runs/quorum.json");
    let (server, mut browser) = (PageServer::start("playground", &[capsule.as_ref()]), Chromium::start());
    browser.open(&server.start_url);
    assert_eq!(attribute(&mut browser, ".verdict", "data-verdict"), "invalid");
    click(&mut browser, "saved-0");
    assert_eq!(attribute(&mut browser, ".verdict", "data-verdict"), "valid");
    assert_capsule_replays(&mut browser, &server);
}

#[test]
fn requests_for_another_host_or_from_another_site_are_refused() {
    let server = PageServer::start("playground", &[]);
    let with_origin = |origin: &str| server.get("/", Some(&format!("Host: {}\r\nOrigin: {origin}", server.host))).0;
    assert_eq!(with_origin(&format!("http://{}", server.host)), "200");
    assert_eq!(with_origin("http://example.com"), "403");
    assert_eq!(server.get("/", Some("Host: example.com")).0, "421");
    assert_eq!(server.get("/?system=etcd", None).0, "400");
}

#[test]
fn another_site_can_link_to_the_playground_but_cannot_embed_it() {
    let server = PageServer::start("playground", &[]);
    for (site, mode, destination, status) in [
        ("cross-site", "no-cors", "image", "403"),
        ("same-site", "no-cors", "script", "403"),
        ("cross-site", "navigate", "iframe", "403"),
        ("cross-site", "navigate", "document\r\nSec-Purpose: prefetch", "403"),
        ("cross-site", "navigate", "document", "200"),
        ("same-origin", "cors", "empty", "200"),
    ] {
        let host = &server.host;
        let headers = format!(
            "Host: {host}\r\nSec-Fetch-Site: {site}\r\nSec-Fetch-Mode: {mode}\r\nSec-Fetch-Dest: {destination}"
        );
        assert_eq!(server.get("/", Some(&headers)).0, status, "{headers}");
    }
}

#[test]
fn abandoned_simulations_do_not_block_the_start_page() {
    let server = PageServer::start("playground", &[]);
    let responds_within = |path: &str, seconds| {
        let mut stream = TcpStream::connect(&server.host).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {}\r\n\r\n", server.host).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(seconds))).unwrap();
        stream.peek(&mut [0]).is_ok()
    };

    for _ in 0..2 {
        responds_within("/?system=crdt:gossip=10ms&versus=raft:election-timeout=30ms&nodes=7&steps=300000.wait", 1);
    }
    assert!(responds_within("/", 15));
}
