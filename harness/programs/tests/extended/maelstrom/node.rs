//! The nodes of `node.py` in a compiled language: `node WORKLOAD` keeps its promises, `node WORKLOAD wrong` lacks one
//! rule.
//!
//! It stands alone, so that `rustc node.rs` makes it. JSON stays text here: a value is a part of the line that it came
//! in.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{BufRead, Write, stdin, stdout};
use std::sync::{Arc, Mutex};
use std::thread::{sleep, spawn};
use std::time::Duration;

/// The parts of a list or an object, between its commas.
fn parts(json: &str) -> Vec<&str> {
    let (inside, mut found, mut from) = (&json[1..json.len() - 1], Vec::new(), 0);
    let (mut depth, mut is_text, mut is_escaped) = (0, false, false);
    for (at, letter) in inside.char_indices() {
        match letter {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => is_text = !is_text,
            _ if is_text => {}
            '[' | '{' => depth += 1,
            ']' | '}' => depth -= 1,
            ',' if depth == 0 => {
                found.push(inside[from..at].trim());
                from = at + 1;
            }
            _ => {}
        }
    }
    found.extend(Some(inside[from..].trim()).filter(|part| !part.is_empty()));
    found
}

/// The fields of an object; no name here has a quote in it.
fn fields(json: &str) -> BTreeMap<String, String> {
    let field = |part: &str| {
        let (name, value) = part[1..].split_once('"').unwrap();
        (name.to_owned(), value.trim_start().trim_start_matches(':').trim().to_owned())
    };
    parts(json).into_iter().map(field).collect()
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
    others: Vec<String>,
    waiting: VecDeque<String>,
    asked: u64,
    is_wrong: bool,
    /// What is known: elements, or sums by the node that added them.
    known: BTreeMap<String, i64>,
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
    fn tell(&self, body: &str) {
        self.others.iter().for_each(|other| send(&self.name, other, body));
    }

    /// Asks a service, and keeps what else comes meanwhile.
    fn ask(&mut self, service: &str, mut body: BTreeMap<String, String>) -> BTreeMap<String, String> {
        self.asked += 1;
        body.insert("msg_id".into(), self.asked.to_string());
        send(&self.name, &format!("\"{service}\""), &object(&body));
        loop {
            let line = line();
            let answer = fields(&fields(&line)["body"]);
            if answer.get("in_reply_to") == Some(&self.asked.to_string()) {
                return answer;
            }
            self.waiting.push_back(line);
        }
    }

    fn read(&mut self, key: &str) -> Option<String> {
        let read = [("type", "\"read\""), ("key", key)].map(|(name, value)| (name.to_owned(), value.to_owned()));
        self.ask("lin-kv", read.into()).remove("value")
    }

    /// Changes a value of `lin-kv` in one step, or wrongly in two.
    fn change<T>(&mut self, key: &str, first: &str, update: impl Fn(&str) -> (String, T)) -> T {
        loop {
            let old = self.read(key).unwrap_or_else(|| first.to_owned());
            let (new, result) = update(&old);
            let kind = if self.is_wrong { "\"write\"" } else { "\"cas\"" };
            let all = [
                ("type", kind),
                ("key", key),
                ("value", &new),
                ("from", &old),
                ("to", &new),
                ("create_if_not_exists", "true"),
            ];
            let all = all.map(|(name, value)| (name.to_owned(), value.to_owned()));
            if self.ask("lin-kv", all.into())["type"] != "\"error\"" {
                return result;
            }
        }
    }
}

fn transaction(state: &str, steps: &str) -> (String, String) {
    let mut state = fields(state);
    let step = |step: &str| {
        let [f, key, value] = parts(step)[..] else { panic!("{step}") };
        let held = state.entry(key.to_owned()).or_insert_with(|| "null".into());
        match f {
            "\"r\"" => return list([f, key, held]),
            "\"w\"" => *held = value.to_owned(),
            _ if held == "null" => *held = list([value]),
            _ => *held = list(parts(held).into_iter().chain([value])),
        }
        step.to_owned()
    };
    let done = list(parts(steps).into_iter().map(step).collect::<Vec<_>>());
    (object(&state), done)
}

/// What a node answers beside the type: fields of JSON.
fn answer(node: &mut Node, workload: &str, body: &BTreeMap<String, String>) -> String {
    let (is_wrong, kind) = (node.is_wrong, body["type"].trim_matches('"'));
    match (workload, kind) {
        ("echo", _) if is_wrong => ",\"echo\":\"something else\"".into(),
        ("echo", _) => format!(",\"echo\":{}", body["echo"]),
        ("unique-ids", _) => {
            node.asked += 1;
            let name = if is_wrong { "" } else { node.name.trim_matches('"') };
            format!(",\"id\":\"{name} {}\"", node.asked)
        }
        ("broadcast" | "g-set", "broadcast" | "add") => {
            let element = body.get("message").unwrap_or_else(|| &body["element"]);
            node.known.insert(element.clone(), 1);
            if is_wrong {
                node.tell(&format!("{{\"type\":\"tell\",\"known\":{{\"{element}\":1}}}}"));
            }
            String::new()
        }
        ("broadcast", "read") => format!(",\"messages\":{}", list(node.known.keys())),
        ("g-set", "read") => format!(",\"value\":{}", list(node.known.keys())),
        (_, "add") => {
            let delta: i64 = body["delta"].parse().unwrap();
            let key = format!("{}{}", node.name.trim_matches('"'), if delta > 0 { "+" } else { "-" });
            *node.known.entry(key.clone()).or_default() += delta.abs();
            if is_wrong {
                node.tell(&format!("{{\"type\":\"more\",\"key\":\"{key}\",\"amount\":{}}}", delta.abs()));
            }
            String::new()
        }
        ("g-counter" | "pn-counter", "read") => {
            let signed = |(key, amount): (&String, &i64)| if key.ends_with('+') { *amount } else { -amount };
            format!(",\"value\":{}", node.known.iter().map(signed).sum::<i64>())
        }
        ("lin-kv", _) => {
            let mut answer = node.ask(if is_wrong { "seq-kv" } else { "lin-kv" }, body.clone());
            answer.remove("in_reply_to");
            format!(" {}", object(&answer))
        }
        (_, "txn") => format!(",\"txn\":{}", node.change("\"state\"", "{}", |state| transaction(state, &body["txn"]))),
        (_, "send") => {
            let add = |log: &str| {
                let log = parts(log);
                (list(log.iter().chain([&&*body["msg"]])), log.len())
            };
            format!(",\"offset\":{}", node.change(&body["key"], "[]", add))
        }
        (_, "poll") => {
            let mut messages = BTreeMap::new();
            for (key, from) in fields(&body["offsets"]) {
                let log = node.read(&format!("\"{key}\"")).unwrap_or_else(|| "[]".into());
                let new = parts(&log).into_iter().enumerate().skip(from.parse().unwrap()).take(50);
                messages.insert(key, list(new.map(|(offset, message)| format!("[{offset},{message}]"))));
            }
            format!(",\"msgs\":{}", object(&messages))
        }
        (_, "list_committed_offsets") => ",\"offsets\":{}".into(),
        _ => String::new(),
    }
}

/// What another node says.
fn hear(node: &mut Node, body: &BTreeMap<String, String>) {
    if let Some(known) = body.get("known") {
        for (key, amount) in fields(known) {
            let held = node.known.entry(key).or_default();
            *held = amount.parse::<i64>().unwrap().max(*held);
        }
    } else if let Some(amount) = body.get("amount") {
        *node.known.entry(body["key"].trim_matches('"').to_owned()).or_default() += amount.parse::<i64>().unwrap();
    }
}

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let node = Arc::new(Mutex::new(Node { is_wrong: words.len() > 1, ..Node::default() }));
    let tells = ["broadcast", "g-set", "g-counter", "pn-counter"].contains(&&*words[0]) && words.len() == 1;
    loop {
        let early = node.lock().unwrap().waiting.pop_front();
        let message = fields(&early.unwrap_or_else(line));
        let (src, body) = (&message["src"], fields(&message["body"]));
        let mut node_now = node.lock().unwrap();
        if body["type"] == "\"init\"" {
            node_now.name = body["node_id"].clone();
            let all: BTreeSet<&str> = parts(&body["node_ids"]).into_iter().collect();
            node_now.others = all.into_iter().filter(|other| *other != node_now.name).map(str::to_owned).collect();
            if tells {
                let node = node.clone();
                spawn(move || {
                    loop {
                        sleep(Duration::from_millis(500));
                        let node = node.lock().unwrap();
                        let known = node.known.iter().map(|(key, amount)| (key.clone(), amount.to_string())).collect();
                        node.tell(&format!("{{\"type\":\"tell\",\"known\":{}}}", object(&known)));
                    }
                });
            }
        }
        let Some(msg_id) = body.get("msg_id") else {
            hear(&mut node_now, &body);
            continue;
        };
        let has_begun = !["\"init\"", "\"topology\""].contains(&&*body["type"]);
        let answer = if has_begun { answer(&mut node_now, &words[0], &body) } else { String::new() };
        // What a service answered is passed on whole.
        let reply = match answer.strip_prefix(" {") {
            Some(rest) => format!("{{\"in_reply_to\":{msg_id},{rest}"),
            None => format!("{{\"type\":\"{}_ok\",\"in_reply_to\":{msg_id}{answer}}}", body["type"].trim_matches('"')),
        };
        send(&node_now.name, src, &reply);
    }
}
