//! Maelstrom's built-in services: three key-value stores and a timestamp oracle. Their guarantees follow
//! `src/maelstrom/service.clj`.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::datagram::Exchange;
use netsplit_runtime::net::message_log::now;
use netsplit_runtime::node::NodeError;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::Serialize;
use serde_json::value::RawValue;

use super::Maelstrom;
use super::address::PORT;
use super::exact_json::ExactBody;
use super::message::Message;
use crate::diagnosis::records::node_errors;
use crate::program_output::{MAX_BYTES_PER_SECOND, RateLimit};

/// The host names of the services.
pub(crate) const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// The number of recent states of `seq-kv` that a read may observe.
const MAX_RETAINED_STATES: usize = 32;

/// The number of replicas of `lww-kv`.
const LWW_REPLICA_COUNT: usize = 2;

pub(crate) async fn serve(
    name: &'static str,
    net: Net,
    options: Maelstrom,
    mut rng: ChaCha8Rng,
) -> Result<(), NodeError> {
    let socket = net.bind_datagram_socket(PORT).await?;
    let mut service = Service::new(name);
    let mut exchange_number = 0_u16;
    let mut response_rate_limit = RateLimit::new(MAX_BYTES_PER_SECOND);
    loop {
        let (sender, line) = socket.receive().await?;
        let Ok(message) = Message::parse(&line) else { continue };
        // Short requests for a large value would otherwise fill the memory with responses.
        if !response_rate_limit.try_consume(now(), 0) {
            let text = format!("requested more than {} MiB from {name} in one second", MAX_BYTES_PER_SECOND >> 20);
            node_errors::record(&sender, "excess", text);
            continue;
        }
        let reply_line = service.reply(&mut rng, &Request::new(&message, &line));
        let summary = Message::parse(&reply_line).map_or_default(|reply| reply.summary());
        exchange_number = exchange_number.wrapping_add(1);
        let exchange = Exchange { number: exchange_number, is_answer: true };
        let delay = options.sample_send_delay(&mut rng, false);
        response_rate_limit.try_consume(now(), reply_line.len());
        socket.send((&sender, PORT), exchange, &reply_line, summary.as_bytes(), delay);
    }
}

/// A message to a service.
struct Request<'m> {
    message: &'m Message,
    body: ExactBody,
}

impl<'m> Request<'m> {
    fn new(message: &'m Message, line: &[u8]) -> Request<'m> {
        Request { message, body: ExactBody::parse(line) }
    }
}

/// A message from a service.
#[derive(Serialize)]
struct Reply<'m> {
    body: Response,
    dest: &'m str,
    src: &'m str,
}

/// The body of a [`Reply`].
#[derive(Default, Serialize)]
struct Response {
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<i64>,
    in_reply_to: Box<RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ts: Option<u64>,
    r#type: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Box<RawValue>>,
}

impl Response {
    fn new(response_type: &'static str) -> Response {
        Response { r#type: response_type, ..Response::default() }
    }

    fn error(code: i64, text: String) -> Response {
        Response { code: Some(code), text: Some(text), ..Response::new("error") }
    }

    fn unsupported(request: &Request<'_>) -> Response {
        Response::error(10, format!("this service knows no `{}`", request.message.message_type()))
    }
}

/// A key-value store, indexed by the JSON text of each key.
type Store = BTreeMap<String, Rc<RawValue>>;

enum Service {
    /// A single store that executes operations one at a time.
    Linearizable(Store),
    Sequential(SequentialStore),
    /// Replicas that are merged at random. The last write wins, according to each replica's logical clock.
    LastWriteWins(Vec<LwwReplica>),
    /// A timestamp oracle, holding the next timestamp.
    TimestampOracle(u64),
}

/// A sequentially consistent store. An operation that changes nothing may observe an old state, but never a state older
/// than its client has already seen.
#[derive(Default)]
struct SequentialStore {
    /// The most recent states, from oldest to newest.
    states: VecDeque<Store>,
    /// The version number of the newest state.
    newest_version: u64,
    /// The version that each client observed last.
    client_versions: BTreeMap<String, u64>,
}

/// One replica of the last-write-wins store.
#[derive(Clone, Default)]
struct LwwReplica {
    logical_clock: u64,
    values: Store,
    /// The logical time of the last write to each key.
    write_times: BTreeMap<String, u64>,
}

impl Service {
    fn new(name: &str) -> Service {
        match name {
            "seq-kv" => Service::Sequential(SequentialStore {
                states: VecDeque::from([Store::new()]),
                ..SequentialStore::default()
            }),
            "lww-kv" => Service::LastWriteWins(vec![LwwReplica::default(); LWW_REPLICA_COUNT]),
            "lin-tso" => Service::TimestampOracle(0),
            _ => Service::Linearizable(Store::new()),
        }
    }

    /// Executes `request`, and returns the line of the reply.
    fn reply(&mut self, rng: &mut ChaCha8Rng, request: &Request<'_>) -> Vec<u8> {
        let body = Response { in_reply_to: request.body.raw("msg_id"), ..self.respond(rng, request) };
        let reply = Reply { body, dest: &request.message.src, src: &request.message.dest };
        serde_json::to_vec(&reply).expect("a reply has only string keys")
    }

    fn respond(&mut self, rng: &mut ChaCha8Rng, request: &Request<'_>) -> Response {
        match self {
            Service::Linearizable(store) => {
                let (response, pending_write) = execute_request(store, request, true);
                store.extend(pending_write);
                response
            }
            Service::Sequential(sequential) => sequential.respond(rng, request),
            Service::LastWriteWins(replicas) => {
                let (source_index, target_index) =
                    (rng.random_range(0..LWW_REPLICA_COUNT), rng.random_range(0..LWW_REPLICA_COUNT));
                let source_replica = replicas[source_index].clone();
                replicas[target_index].merge(&source_replica);
                replicas[rng.random_range(0..LWW_REPLICA_COUNT)].respond(request)
            }
            Service::TimestampOracle(next_timestamp) if request.message.message_type() == "ts" => {
                *next_timestamp += 1;
                Response { ts: Some(*next_timestamp - 1), ..Response::new("ts_ok") }
            }
            Service::TimestampOracle(_) => Response::unsupported(request),
        }
    }
}

impl SequentialStore {
    fn respond(&mut self, rng: &mut ChaCha8Rng, request: &Request<'_>) -> Response {
        let oldest_version = self.newest_version + 1 - self.states.len() as u64;
        let min_version =
            self.client_versions.get(&request.message.src).copied().unwrap_or_default().max(oldest_version);
        let version = rng.random_range(min_version..=self.newest_version);
        let state = &self.states[usize::try_from(version - oldest_version).expect("the index is less than STATES")];
        let (response, pending_write) = execute_request(state, request, true);
        if pending_write.as_ref().is_none_or(|(key, value)| state.get(key).is_some_and(|old| old.get() == value.get()))
        {
            self.client_versions.insert(request.message.src.clone(), version);
            return response;
        }
        let mut new_state = self.states.back().expect("the list of states is never empty").clone();
        let (response, pending_write) = execute_request(&new_state, request, true);
        new_state.extend(pending_write);
        self.states.push_back(new_state);
        if self.states.len() > MAX_RETAINED_STATES {
            self.states.pop_front();
        }
        self.newest_version += 1;
        self.client_versions.insert(request.message.src.clone(), self.newest_version);
        response
    }
}

impl LwwReplica {
    fn respond(&mut self, request: &Request<'_>) -> Response {
        let (response, pending_write) = execute_request(&self.values, request, false);
        if let Some((key, value)) = pending_write {
            self.write_times.insert(key.clone(), self.logical_clock);
            self.values.insert(key, value);
            self.logical_clock += 1;
        }
        response
    }

    fn merge(&mut self, other: &LwwReplica) {
        self.logical_clock = self.logical_clock.max(other.logical_clock);
        for (key, value) in &other.values {
            if self.write_times.get(key).is_none_or(|write_time| *write_time <= other.write_times[key]) {
                self.write_times.insert(key.clone(), other.write_times[key]);
                self.values.insert(key.clone(), value.clone());
            }
        }
    }
}

/// Executes a request against `store`. Returns the response, and the entry to write if there is one.
fn execute_request(
    store: &Store,
    request: &Request<'_>,
    allows_create: bool,
) -> (Response, Option<(String, Rc<RawValue>)>) {
    let body = &request.body;
    let key = body.text("key");
    let write = |response_type, field| (Response::new(response_type), Some((key.to_owned(), body.raw(field).into())));
    let may_create = allows_create && !matches!(body.text("create_if_not_exists"), "null" | "false");

    match (request.message.message_type(), store.get(key)) {
        ("read", Some(value)) => {
            (Response { value: Some(RawValue::to_owned(value)), ..Response::new("read_ok") }, None)
        }
        ("write", _) => write("write_ok", "value"),
        ("cas", Some(value)) if value.get() == body.text("from") => write("cas_ok", "to"),
        ("cas", Some(value)) => {
            (Response::error(22, format!("current value {value} is not {}", body.text("from"))), None)
        }
        ("cas", None) if may_create => write("cas_ok", "to"),
        ("read" | "cas", None) => (Response::error(20, "key does not exist".into()), None),
        _ => (Response::unsupported(request), None),
    }
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::rng::labeled_rng;
    use serde_json::{Value as Json, json};

    use super::*;

    fn reply_to(service: &mut Service, rng: &mut ChaCha8Rng, client: &str, body: &str) -> String {
        let line = format!(r#"{{"src": "{client}", "dest": "kv", "body": {body}}}"#).into_bytes();
        let message = Message::parse(&line).unwrap();
        String::from_utf8(service.reply(rng, &Request::new(&message, &line))).unwrap()
    }

    #[expect(clippy::needless_pass_by_value, reason = "the callers build each body in place")]
    fn call(service: &mut Service, rng: &mut ChaCha8Rng, client: &str, body: Json) -> Json {
        serde_json::from_str::<Json>(&reply_to(service, rng, client, &body.to_string())).unwrap()["body"].take()
    }

    #[test]
    fn a_reply_has_the_exact_value_and_any_message_id() {
        let (mut store, mut rng) = (Service::new("lin-kv"), labeled_rng(1, "test"));
        let mut reply_to = |body| reply_to(&mut store, &mut rng, "n0", body);
        reply_to(r#"{"type": "write", "key": 0, "value": 100000000000000000000001}"#);
        assert!(reply_to(r#"{"type": "cas", "key": 0, "from": 100000000000000000000002}"#).contains(r#""code":22"#));
        assert_eq!(
            reply_to(r#"{"type": "read", "key": 0, "msg_id": "a7"}"#),
            r#"{"body":{"in_reply_to":"a7","type":"read_ok","value":100000000000000000000001},"dest":"n0","src":"kv"}"#
        );
    }

    #[test]
    fn lin_kv_supports_cas_and_create_if_not_exists() {
        let (mut store, mut rng) = (Service::new("lin-kv"), labeled_rng(1, "test"));
        let mut call = |body| call(&mut store, &mut rng, "n0", body);
        let cas = |from, to| json!({ "type": "cas", "key": "x", "from": from, "to": to });
        assert_eq!(call(cas(0, 1))["code"], 20);
        let mut cas_with_create = cas(0, 1);
        cas_with_create["create_if_not_exists"] = json!(true);
        assert_eq!(call(cas_with_create)["type"], "cas_ok");
        assert_eq!(call(cas(0, 2))["code"], 22);
        assert_eq!(call(cas(1, 2))["type"], "cas_ok");
        assert_eq!(call(json!({ "type": "read", "key": "x" }))["value"], 2);
        assert_eq!(call(json!({ "type": "read", "key": "y" }))["code"], 20);
        assert_eq!(call(json!({ "type": "delete", "key": "y" }))["code"], 10);
    }

    #[test]
    fn seq_kv_reads_may_be_stale_but_are_monotonic() {
        let (mut store, mut rng) = (Service::new("seq-kv"), labeled_rng(1, "test"));
        for value in 1..=20 {
            call(&mut store, &mut rng, "n0", json!({ "type": "write", "key": 0, "value": value }));
        }
        let read_request = json!({ "type": "read", "key": 0 });
        let values: Vec<i64> = (0..30)
            .map(|_| call(&mut store, &mut rng, "n1", read_request.clone())["value"].as_i64().unwrap_or_default())
            .collect();
        assert!(values.is_sorted() && values[0] < 20, "{values:?}");
        assert_eq!(call(&mut store, &mut rng, "n0", read_request)["value"], 20, "a client must see its own write");
    }

    #[test]
    fn lww_kv_may_miss_a_write_but_converges() {
        let (mut store, mut rng) = (Service::new("lww-kv"), labeled_rng(1, "test"));
        call(&mut store, &mut rng, "n0", json!({ "type": "write", "key": 0, "value": 7 }));
        let read_request = json!({ "type": "read", "key": 0 });
        let saw_write: Vec<bool> =
            (0..50).map(|_| call(&mut store, &mut rng, "n0", read_request.clone())["value"] == 7).collect();
        assert!(saw_write.contains(&false) && saw_write.ends_with(&[true; 20]), "{saw_write:?}");
    }

    #[test]
    fn timestamps_count_from_zero() {
        let (mut clock, mut rng) = (Service::new("lin-tso"), labeled_rng(1, "test"));
        let timestamps = [0, 1, 2].map(|_| call(&mut clock, &mut rng, "n0", json!({ "type": "ts" }))["ts"].clone());
        assert_eq!(timestamps, [0, 1, 2]);
    }
}
