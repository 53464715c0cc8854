//! A Rust version of the nodes in `node.py`. `node WORKLOAD` runs a correct node, and `node WORKLOAD wrong` runs a
//! buggy variant.
//!
//! This file has no dependencies, so `rustc node.rs` can build it. JSON values are kept as text: each value is a
//! substring of its input line.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{BufRead, Write, stdin, stdout};
use std::sync::{Arc, Mutex};
use std::thread::{sleep, spawn};
use std::time::Duration;

/// Splits a JSON array or object at its top-level commas.
fn split_items(json: &str) -> Vec<&str> {
    let (inside, mut elements, mut from) = (&json[1..json.len() - 1], Vec::new(), 0);
    let (mut depth, mut in_string, mut is_escaped) = (0, false, false);
    for (index, character) in inside.char_indices() {
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => in_string = !in_string,
            _ if in_string => {}
            '[' | '{' => depth += 1,
            ']' | '}' => depth -= 1,
            ',' if depth == 0 => {
                elements.push(inside[from..index].trim());
                from = index + 1;
            }
            _ => {}
        }
    }
    elements.extend(Some(inside[from..].trim()).filter(|part| !part.is_empty()));
    elements
}

/// Returns the fields of a JSON object. Field names must not contain quotes.
fn fields(json: &str) -> BTreeMap<String, String> {
    let field = |part: &str| {
        let (name, value) = part[1..].split_once('"').unwrap();
        (name.to_owned(), value.trim_start().trim_start_matches(':').trim().to_owned())
    };
    split_items(json).into_iter().map(field).collect()
}

fn object(fields: &BTreeMap<String, String>) -> String {
    let fields: Vec<String> = fields.iter().map(|(name, value)| format!("\"{name}\":{value}")).collect();
    format!("{{{}}}", fields.join(","))
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    format!("[{}]", items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(","))
}

#[derive(Default)]
struct Node {
    name: String,
    peers: Vec<String>,
    queued: VecDeque<String>,
    last_id: u64,
    is_buggy: bool,
    /// The replicated state. It holds either the elements of a set or each node's counter totals.
    replicated: BTreeMap<String, i64>,
}

fn send(src: &str, dest: &str, body: &str) {
    let mut out = stdout().lock();
    writeln!(out, "{{\"src\":{src},\"dest\":{dest},\"body\":{body}}}").unwrap();
    out.flush().unwrap();
}

fn line() -> String {
    let mut line = String::new();
    if stdin().lock().read_line(&mut line).unwrap() == 0 {
        std::process::exit(0);
    }
    line.trim().to_owned()
}

impl Node {
    fn broadcast(&self, body: &str) {
        self.peers.iter().for_each(|peer| send(&self.name, peer, body));
    }

    /// Sends a request to a service and waits for the response. Other messages are queued in the meantime.
    fn call(&mut self, service: &str, mut body: BTreeMap<String, String>) -> BTreeMap<String, String> {
        self.last_id += 1;
        body.insert("msg_id".into(), self.last_id.to_string());
        send(&self.name, &format!("\"{service}\""), &object(&body));
        loop {
            let line = line();
            let response = fields(&fields(&line)["body"]);
            if response.get("in_reply_to") == Some(&self.last_id.to_string()) {
                return response;
            }
            self.queued.push_back(line);
        }
    }

    fn read(&mut self, key: &str) -> Option<String> {
        let read = [("type", "\"read\""), ("key", key)].map(|(name, value)| (name.to_owned(), value.to_owned()));
        self.call("lin-kv", read.into()).remove("value")
    }

    /// Updates a value in `lin-kv` with a compare-and-set. The buggy variant uses an unconditional write instead.
    fn update_value<T>(&mut self, key: &str, initial: &str, update: impl Fn(&str) -> (String, T)) -> T {
        loop {
            let old = self.read(key).unwrap_or_else(|| initial.to_owned());
            let (new, result) = update(&old);
            let kind = if self.is_buggy { "\"write\"" } else { "\"cas\"" };
            let all = [
                ("type", kind),
                ("key", key),
                ("value", &new),
                ("from", &old),
                ("to", &new),
                ("create_if_not_exists", "true"),
            ];
            let all = all.map(|(name, value)| (name.to_owned(), value.to_owned()));
            if self.call("lin-kv", all.into())["type"] != "\"error\"" {
                return result;
            }
        }
    }
}

fn transaction(state: &str, steps: &str) -> (String, String) {
    let mut state = fields(state);
    let step = |step: &str| {
        let [f, key, value] = split_items(step)[..] else { panic!("{step}") };
        let current = state.entry(key.to_owned()).or_insert_with(|| "null".into());
        match f {
            "\"r\"" => return list([f, key, current]),
            "\"w\"" => *current = value.to_owned(),
            _ if current == "null" => *current = list([value]),
            _ => *current = list(split_items(current).into_iter().chain([value])),
        }
        step.to_owned()
    };
    let done = list(split_items(steps).into_iter().map(step).collect::<Vec<_>>());
    (object(&state), done)
}

/// Handles a request and returns the JSON fields of the response, except for `type`. A response from a service is
/// returned as a complete object after a leading space.
fn handle_request(node: &mut Node, workload: &str, body: &BTreeMap<String, String>) -> String {
    let (is_buggy, kind) = (node.is_buggy, body["type"].trim_matches('"'));
    match (workload, kind) {
        ("echo", _) if is_buggy => ",\"echo\":\"something else\"".into(),
        ("echo", _) => format!(",\"echo\":{}", body["echo"]),
        ("unique-ids", _) => {
            node.last_id += 1;
            let name = if is_buggy { "" } else { node.name.trim_matches('"') };
            format!(",\"id\":\"{name} {}\"", node.last_id)
        }
        ("broadcast" | "g-set", "broadcast" | "add") => {
            let element = body.get("message").unwrap_or_else(|| &body["element"]);
            node.replicated.insert(element.clone(), 1);
            if is_buggy {
                node.broadcast(&format!("{{\"type\":\"tell\",\"known\":{{\"{element}\":1}}}}"));
            }
            String::new()
        }
        ("broadcast", "read") => format!(",\"messages\":{}", list(node.replicated.keys())),
        ("g-set", "read") => format!(",\"value\":{}", list(node.replicated.keys())),
        (_, "add") => {
            let delta: i64 = body["delta"].parse().unwrap();
            let key = format!("{}{}", node.name.trim_matches('"'), if delta > 0 { "+" } else { "-" });
            *node.replicated.entry(key.clone()).or_default() += delta.abs();
            if is_buggy {
                node.broadcast(&format!("{{\"type\":\"more\",\"key\":\"{key}\",\"amount\":{}}}", delta.abs()));
            }
            String::new()
        }
        ("g-counter" | "pn-counter", "read") => {
            let signed = |(key, amount): (&String, &i64)| if key.ends_with('+') { *amount } else { -amount };
            format!(",\"value\":{}", node.replicated.iter().map(signed).sum::<i64>())
        }
        ("lin-kv", _) => {
            let mut response = node.call(if is_buggy { "seq-kv" } else { "lin-kv" }, body.clone());
            response.remove("in_reply_to");
            format!(" {}", object(&response))
        }
        (_, "txn") => {
            format!(",\"txn\":{}", node.update_value("\"state\"", "{}", |state| transaction(state, &body["txn"])))
        }
        (_, "send") => {
            let add = |log: &str| {
                let log = split_items(log);
                (list(log.iter().chain([&&*body["msg"]])), log.len())
            };
            format!(",\"offset\":{}", node.update_value(&body["key"], "[]", add))
        }
        (_, "poll") => {
            let mut messages = BTreeMap::new();
            for (key, from) in fields(&body["offsets"]) {
                let log = node.read(&format!("\"{key}\"")).unwrap_or_else(|| "[]".into());
                let new = split_items(&log).into_iter().enumerate().skip(from.parse().unwrap()).take(50);
                messages.insert(key, list(new.map(|(offset, message)| format!("[{offset},{message}]"))));
            }
            format!(",\"msgs\":{}", object(&messages))
        }
        (_, "list_committed_offsets") => ",\"offsets\":{}".into(),
        _ => String::new(),
    }
}

/// Applies a gossip message from another node.
fn handle_gossip(node: &mut Node, body: &BTreeMap<String, String>) {
    if let Some(replicated) = body.get("known") {
        for (key, amount) in fields(replicated) {
            let current = node.replicated.entry(key).or_default();
            *current = amount.parse::<i64>().unwrap().max(*current);
        }
    } else if let Some(amount) = body.get("amount") {
        *node.replicated.entry(body["key"].trim_matches('"').to_owned()).or_default() += amount.parse::<i64>().unwrap();
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let node = Arc::new(Mutex::new(Node { is_buggy: arguments.len() > 1, ..Node::default() }));
    let gossips = ["broadcast", "g-set", "g-counter", "pn-counter"].contains(&&*arguments[0]) && arguments.len() == 1;
    loop {
        let queued_line = node.lock().unwrap().queued.pop_front();
        let message = fields(&queued_line.unwrap_or_else(line));
        let (src, body) = (&message["src"], fields(&message["body"]));
        let mut locked_node = node.lock().unwrap();
        if body["type"] == "\"init\"" {
            locked_node.name = body["node_id"].clone();
            let all: BTreeSet<&str> = split_items(&body["node_ids"]).into_iter().collect();
            locked_node.peers = all.into_iter().filter(|peer| *peer != locked_node.name).map(str::to_owned).collect();
            if gossips {
                let node = node.clone();
                spawn(move || {
                    loop {
                        sleep(Duration::from_millis(500));
                        let node = node.lock().unwrap();
                        let replicated =
                            node.replicated.iter().map(|(key, amount)| (key.clone(), amount.to_string())).collect();
                        node.broadcast(&format!("{{\"type\":\"tell\",\"known\":{}}}", object(&replicated)));
                    }
                });
            }
        }
        let Some(msg_id) = body.get("msg_id") else {
            handle_gossip(&mut locked_node, &body);
            continue;
        };
        let is_workload_request = !["\"init\"", "\"topology\""].contains(&&*body["type"]);
        let response =
            if is_workload_request { handle_request(&mut locked_node, &arguments[0], &body) } else { String::new() };
        // A response from a service is forwarded with all of its fields.
        let reply = match response.strip_prefix(" {") {
            Some(rest) => format!("{{\"in_reply_to\":{msg_id},{rest}"),
            None => {
                format!("{{\"type\":\"{}_ok\",\"in_reply_to\":{msg_id}{response}}}", body["type"].trim_matches('"'))
            }
        };
        send(&locked_node.name, src, &reply);
    }
}
