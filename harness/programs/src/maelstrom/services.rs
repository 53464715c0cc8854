//! The services that nodes may ask: stores and a clock of Maelstrom's, with what each promises there (`src/maelstrom/service.clj`).

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::datagram::Exchange;
use netsplit_runtime::net::message_log::now;
use netsplit_runtime::node::NodeError;
use netsplit_runtime::node::dice::dice;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value as Json, json};
use turmoil::Sim;

use super::Maelstrom;
use super::address::PORT;
use super::message::{Message, fields};
use crate::program_output::{MAX_BYTES_PER_SECOND, RateLimit};
use crate::recording::mistakes;

/// Their names.
pub(crate) const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// So many states of `seq-kv` may be read.
const STATES: usize = 32;

/// How many copies `lww-kv` has.
const REPLICAS: usize = 2;

/// Starts them all, each on a host of its own, which no fault hits.
pub(crate) fn start(sim: &mut Sim<'_>, options: &Maelstrom, seed: u64, net: impl Fn(&str) -> Net) {
    for name in SERVICES {
        let (net, options) = (net(name), options.clone());
        sim.host(name, move || serve(name, net.clone(), options.clone(), dice(seed, name)));
    }
}

async fn serve(name: &'static str, net: Net, options: Maelstrom, mut dice: ChaCha8Rng) -> Result<(), NodeError> {
    let post = net.datagrams(PORT).await?;
    let mut service = Service::new(name);
    let mut number = 0_u16;
    let mut response_bytes = RateLimit::new(MAX_BYTES_PER_SECOND);
    loop {
        let (from, line) = post.receive().await?;
        let Ok(request) = Message::read(&line) else { continue };
        // Short requests for a large value would otherwise fill the memory with responses.
        if !response_bytes.admit(now(), 0) {
            let text = format!("requested more than {} MiB from {name} in one second", MAX_BYTES_PER_SECOND >> 20);
            mistakes::note(&from, "excess", text);
            continue;
        }
        let mut body = fields(service.answer(&mut dice, &request));
        body.insert("in_reply_to".into(), request.msg_id().map_or(Json::Null, Json::from));
        let answer = Message::new(name, &request.src, body);
        number = number.wrapping_add(1);
        let exchange = Exchange { number, is_answer: true };
        let wait = options.wait(&mut dice, false);
        let response = answer.line();
        response_bytes.admit(now(), response.len());
        post.send((&from, PORT), exchange, &response, answer.says().as_bytes(), wait);
    }
}

/// Values by the JSON of their keys.
type Store = BTreeMap<String, Rc<Json>>;

enum Service {
    /// One store, whose operations happen one after the other.
    Linearizable(Store),
    Sequential(Sequential),
    /// Copies that are merged at random; the last write wins, by a clock of each copy.
    LastWriteWins(Vec<Replica>),
    /// The next timestamp.
    Clock(u64),
}

/// What changes nothing may read an earlier state, but never one before that which its client knows.
#[derive(Default)]
struct Sequential {
    /// The last states, the newest last.
    states: VecDeque<Store>,
    /// The number of the newest.
    newest: u64,
    /// The number of the state that each client read last.
    seen: BTreeMap<String, u64>,
}

#[derive(Clone, Default)]
struct Replica {
    clock: u64,
    values: Store,
    written: BTreeMap<String, u64>,
}

impl Service {
    fn new(name: &str) -> Service {
        match name {
            "seq-kv" => {
                Service::Sequential(Sequential { states: VecDeque::from([Store::new()]), ..Sequential::default() })
            }
            "lww-kv" => Service::LastWriteWins(vec![Replica::default(); REPLICAS]),
            "lin-tso" => Service::Clock(0),
            _ => Service::Linearizable(Store::new()),
        }
    }

    fn answer(&mut self, dice: &mut ChaCha8Rng, request: &Message) -> Json {
        match self {
            Service::Linearizable(store) => {
                let (answer, write) = handle(store, &request.body, true);
                store.extend(write);
                answer
            }
            Service::Sequential(sequential) => sequential.answer(dice, request),
            Service::LastWriteWins(replicas) => {
                let (from, into) = (dice.random_range(0..REPLICAS), dice.random_range(0..REPLICAS));
                let other = replicas[from].clone();
                replicas[into].merge(&other);
                replicas[dice.random_range(0..REPLICAS)].answer(&request.body)
            }
            Service::Clock(next) if request.kind() == "ts" => {
                *next += 1;
                json!({ "type": "ts_ok", "ts": *next - 1 })
            }
            Service::Clock(_) => unknown(&request.body),
        }
    }
}

impl Sequential {
    fn answer(&mut self, dice: &mut ChaCha8Rng, request: &Message) -> Json {
        let oldest = self.newest + 1 - self.states.len() as u64;
        let seen = self.seen.get(&request.src).copied().unwrap_or_default().max(oldest);
        let read = dice.random_range(seen..=self.newest);
        let state = &self.states[usize::try_from(read - oldest).expect("the index is less than STATES")];
        let (answer, write) = handle(state, &request.body, true);
        if write.as_ref().is_none_or(|(key, value)| state.get(key) == Some(value)) {
            self.seen.insert(request.src.clone(), read);
            return answer;
        }
        let mut newest = self.states.back().expect("the list of states is never empty").clone();
        let (answer, write) = handle(&newest, &request.body, true);
        newest.extend(write);
        self.states.push_back(newest);
        if self.states.len() > STATES {
            self.states.pop_front();
        }
        self.newest += 1;
        self.seen.insert(request.src.clone(), self.newest);
        answer
    }
}

impl Replica {
    fn answer(&mut self, body: &Map<String, Json>) -> Json {
        let (answer, write) = handle(&self.values, body, false);
        if let Some((key, value)) = write {
            self.written.insert(key.clone(), self.clock);
            self.values.insert(key, value);
            self.clock += 1;
        }
        answer
    }

    fn merge(&mut self, other: &Replica) {
        self.clock = self.clock.max(other.clock);
        for (key, value) in &other.values {
            if self.written.get(key).is_none_or(|written| *written <= other.written[key]) {
                self.written.insert(key.clone(), other.written[key]);
                self.values.insert(key.clone(), value.clone());
            }
        }
    }
}

/// The answer of a store, and what it writes.
fn handle(store: &Store, body: &Map<String, Json>, creates: bool) -> (Json, Option<(String, Rc<Json>)>) {
    let field = |name: &str| body.get(name).cloned().unwrap_or_default();
    let key = field("key").to_string();
    let known = store.get(&key);
    let missing = || json!({ "type": "error", "code": 20, "text": "key does not exist" });
    let write = |answer: &str, value: &str| (json!({ "type": answer }), Some((key.clone(), Rc::new(field(value)))));
    match (super::message::kind(body), known) {
        ("read", Some(value)) => (json!({ "type": "read_ok", "value": **value }), None),
        ("write", _) => write("write_ok", "value"),
        ("cas", Some(value)) if **value == field("from") => write("cas_ok", "to"),
        ("cas", Some(value)) => {
            let text = format!("current value {value} is not {}", field("from"));
            (json!({ "type": "error", "code": 22, "text": text }), None)
        }
        ("cas", None) if creates && field("create_if_not_exists") == json!(true) => write("cas_ok", "to"),
        ("read" | "cas", None) => (missing(), None),
        _ => (unknown(body), None),
    }
}

fn unknown(body: &Map<String, Json>) -> Json {
    let text = format!("this service knows no `{}`", super::message::kind(body));
    json!({ "type": "error", "code": 10, "text": text })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ask(service: &mut Service, dice: &mut ChaCha8Rng, client: &str, body: Json) -> Json {
        service.answer(dice, &Message::new(client, "", fields(body)))
    }

    #[test]
    fn a_linearizable_store_compares_sets_and_creates() {
        let (mut store, mut dice) = (Service::new("lin-kv"), dice(1, "test"));
        let mut ask = |body| ask(&mut store, &mut dice, "n0", body);
        let cas = |from, to| json!({ "type": "cas", "key": "x", "from": from, "to": to });
        assert_eq!(ask(cas(0, 1))["code"], 20);
        let mut creates = cas(0, 1);
        creates["create_if_not_exists"] = json!(true);
        assert_eq!(ask(creates)["type"], "cas_ok");
        assert_eq!(ask(cas(0, 2))["code"], 22);
        assert_eq!(ask(cas(1, 2))["type"], "cas_ok");
        assert_eq!(ask(json!({ "type": "read", "key": "x" }))["value"], 2);
        assert_eq!(ask(json!({ "type": "read", "key": "y" }))["code"], 20);
        assert_eq!(ask(json!({ "type": "delete", "key": "y" }))["code"], 10);
    }

    #[test]
    fn a_sequential_store_shows_old_states_and_never_goes_back() {
        let (mut store, mut dice) = (Service::new("seq-kv"), dice(1, "test"));
        for value in 1..=20 {
            ask(&mut store, &mut dice, "n0", json!({ "type": "write", "key": 0, "value": value }));
        }
        let read = json!({ "type": "read", "key": 0 });
        let seen: Vec<i64> = (0..30)
            .map(|_| ask(&mut store, &mut dice, "n1", read.clone())["value"].as_i64().unwrap_or_default())
            .collect();
        assert!(seen.is_sorted() && seen[0] < 20, "{seen:?}");
        assert_eq!(ask(&mut store, &mut dice, "n0", read)["value"], 20, "a client must see its own write");
    }

    #[test]
    fn a_store_where_the_last_write_wins_may_forget_one_for_a_while_and_then_agrees() {
        let (mut store, mut dice) = (Service::new("lww-kv"), dice(1, "test"));
        ask(&mut store, &mut dice, "n0", json!({ "type": "write", "key": 0, "value": 7 }));
        let read = json!({ "type": "read", "key": 0 });
        let seen: Vec<bool> = (0..50).map(|_| ask(&mut store, &mut dice, "n0", read.clone())["value"] == 7).collect();
        assert!(seen.contains(&false) && seen.ends_with(&[true; 20]), "{seen:?}");
    }

    #[test]
    fn timestamps_count_from_zero() {
        let (mut clock, mut dice) = (Service::new("lin-tso"), dice(1, "test"));
        let stamps = [0, 1, 2].map(|_| ask(&mut clock, &mut dice, "n0", json!({ "type": "ts" }))["ts"].clone());
        assert_eq!(stamps, [0, 1, 2]);
    }
}
