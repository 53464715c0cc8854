//! Provides a common interface to the embedded Redis and a real Redis, and normalizes their replies for comparison.

use std::sync::LazyLock;
use std::time::{Duration, UNIX_EPOCH};

use super::server::{Conn, RedisServer};
use bytes::{Bytes, BytesMut};
use netsplit_runtime::redis::{Engine, Session, encode_request};
use redis_protocol::resp2::decode::decode_bytes;
use redis_protocol::resp2::types::BytesFrame;

use super::generate::{KEYS, SESSION_COUNT};

/// The time of the embedded Redis. It is close to the real time, because each server loads the other's deadlines.
static NOW: LazyLock<Duration> = LazyLock::new(|| UNIX_EPOCH.elapsed().expect("the clock is past 1970"));

/// Starts a real server. Panics with an installation hint if `redis-server` is missing.
pub(crate) fn start_real_redis() -> RedisServer {
    RedisServer::start_temporary().unwrap_or_else(|error| panic!("{error}"))
}

/// A Redis implementation that executes a request and returns the encoded reply.
pub(crate) trait Redis {
    fn execute(&mut self, session: usize, request: &[Bytes]) -> Bytes;
}

/// The embedded Redis engine with its sessions and its append-only log.
#[derive(Default)]
pub(crate) struct EmbeddedRedis {
    pub(crate) engine: Engine,
    pub(crate) log: Vec<u8>,
    /// The time that has passed since [`NOW`].
    pub(crate) elapsed: Duration,
    sessions: [Session; SESSION_COUNT],
}

impl EmbeddedRedis {
    pub(crate) fn from_engine(engine: Engine) -> EmbeddedRedis {
        EmbeddedRedis { engine, ..EmbeddedRedis::default() }
    }
}

impl Redis for EmbeddedRedis {
    fn execute(&mut self, session: usize, request: &[Bytes]) -> Bytes {
        self.log.extend_from_slice(&self.engine.set_time(*NOW + self.elapsed));
        let response = self.engine.execute(&mut self.sessions[session], request);
        self.log.extend_from_slice(&response.log);
        let mut encoded_reply = BytesMut::new();
        response.reply.encode(&mut encoded_reply);
        encoded_reply.freeze()
    }
}

/// One connection per session to a real server. Each test case opens new connections.
pub(crate) struct RealRedis([Conn; SESSION_COUNT]);

impl RealRedis {
    pub(crate) fn connect(server: &RedisServer) -> RealRedis {
        RealRedis(std::array::from_fn(|_| server.connect().expect("the server runs")))
    }

    pub(crate) fn connect_and_flush(server: &RedisServer) -> RealRedis {
        let mut real_redis = RealRedis::connect(server);
        assert_eq!(real_redis.execute(0, &["flushall".into()]), "+OK\r\n");
        real_redis
    }
}

impl Redis for RealRedis {
    fn execute(&mut self, session: usize, request: &[Bytes]) -> Bytes {
        let mut encoded_request = BytesMut::new();
        encode_request(request, &mut encoded_request);
        self.0[session].send_requests(&encoded_request).expect("the real Redis responds").into()
    }
}

/// A reply in a form that does not depend on the order in which the server stores collection members.
#[derive(Debug, PartialEq)]
pub(crate) enum NormalizedReply {
    Exact(Bytes),
    Sorted(String),
    /// A deadline that was computed from the server's clock.
    RelativeDeadline,
}

/// Normalizes the replies of one session. It tracks the queued commands so that the replies nested in an `EXEC` reply
/// can also be sorted.
#[derive(Default)]
pub(crate) struct ReplyNormalizer {
    queued_requests: Vec<Vec<Bytes>>,
}

impl ReplyNormalizer {
    pub(crate) fn normalize(&mut self, request: &[Bytes], reply: &Bytes) -> NormalizedReply {
        let command_name = request[0].to_ascii_lowercase();
        // The generated Unix times start with a 9.
        if command_name == b"pexpiretime" && matches!(reply[..], [b':', b'1'..=b'8', ..]) {
            return NormalizedReply::RelativeDeadline;
        }
        if reply == "+QUEUED\r\n" {
            self.queued_requests.push(request.to_vec());
        }
        let needs_sorting = if command_name == b"exec" && reply.starts_with(b"*") && reply != "*-1\r\n" {
            self.queued_requests.iter().any(|request| has_unordered_reply(request))
        } else {
            has_unordered_reply(request) && reply.starts_with(b"*")
        };
        let normalized_reply = if needs_sorting {
            let (frame, _) = decode_bytes(reply).expect("RESP2").expect("a whole reply");
            NormalizedReply::Sorted(self.format_sorted(request, frame))
        } else {
            NormalizedReply::Exact(reply.clone())
        };
        // A rejected DISCARD or a nested MULTI keeps the queue. A rejected EXEC clears it.
        let clears_queue = [&b"multi"[..], b"discard", b"reset"].contains(&command_name.as_slice());
        if command_name == b"exec" || (clears_queue && !reply.starts_with(b"-")) {
            self.queued_requests.clear();
        }
        normalized_reply
    }

    fn format_sorted(&self, request: &[Bytes], frame: BytesFrame) -> String {
        let BytesFrame::Array(mut members) = frame else { return format!("{frame:?}") };
        if request[0] == "hello" {
            // Ignore the connection ID, which is internal to Redis.
            members[7] = BytesFrame::Null;
            return format!("{members:?}");
        }
        if has_unordered_reply(request) {
            let entry_width = if request[0].eq_ignore_ascii_case(b"hgetall") { 2 } else { 1 };
            let mut members: Vec<_> = members.chunks(entry_width).map(|entry| format!("{entry:?}")).collect();
            members.sort();
            return format!("{members:?}");
        }
        let replies = members.into_iter().zip(&self.queued_requests);
        let replies: Vec<_> =
            replies
                .map(|(reply, request)| {
                    if has_unordered_reply(request) { self.format_sorted(request, reply) } else { format!("{reply:?}") }
                })
                .collect();
        format!("{replies:?}")
    }
}

/// Returns whether the reply to `request` may differ in ways that clients cannot rely on, such as the order of members.
fn has_unordered_reply(request: &[Bytes]) -> bool {
    let unordered_commands = ["hgetall", "hkeys", "hvals", "smembers", "keys", "hello"];
    unordered_commands.iter().any(|name| request[0].eq_ignore_ascii_case(name.as_bytes()))
}

/// Reads every key with each read command, and returns the requests with their normalized replies.
pub(crate) fn dump_all_keys(redis: &mut impl Redis) -> Vec<(Vec<Bytes>, NormalizedReply)> {
    let read_commands = ["type", "get", "hgetall", "smembers", "lrange", "pexpiretime"];
    let queries = KEYS.iter().flat_map(|key| read_commands.map(|name| (name, *key)));
    queries
        .map(|(name, key)| {
            let mut request = vec![Bytes::from(name), Bytes::from(key)];
            if name == "lrange" {
                request.extend(["0".into(), "-1".into()]);
            }
            let reply = redis.execute(0, &request);
            let normalized_reply = ReplyNormalizer::default().normalize(&request, &reply);
            (request, normalized_reply)
        })
        .collect()
}
