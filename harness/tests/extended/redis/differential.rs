//! Differential tests that check that the embedded Redis and a real Redis return the same replies.

use std::time::Duration;

use bytes::Bytes;
use proptest::test_runner::{Config, TestCaseError, TestRunner};
use proptest::{prop_assert_eq, test_runner};

use super::backends::{EmbeddedRedis, RealRedis, Redis, ReplyNormalizer, dump_all_keys, start_real_redis};
use super::generate::{SESSION_COUNT, Step, steps_strategy};

/// The duration of the step `sleep`.
const SLEEP_TIME: Duration = Duration::from_millis(5);

/// Returns a proptest runner that runs `PROPTEST_CASES` cases. A failing case is shrunk and printed, but not saved.
pub(crate) fn proptest_runner() -> TestRunner {
    TestRunner::new(Config { failure_persistence: None, ..Config::default() })
}

fn compare_replies(steps: &[Step], real_redis: &mut RealRedis) -> Result<(), TestCaseError> {
    let mut embedded_redis = EmbeddedRedis::default();
    let mut normalizers: [(ReplyNormalizer, ReplyNormalizer); SESSION_COUNT] = Default::default();
    for (index, Step { session, request }) in steps.iter().enumerate() {
        if request[0] == "sleep" {
            std::thread::sleep(SLEEP_TIME);
            embedded_redis.elapsed += SLEEP_TIME;
            continue;
        }

        let (embedded_normalizer, real_normalizer) = &mut normalizers[*session];
        let embedded_reply = embedded_normalizer.normalize(request, &embedded_redis.execute(*session, request));
        let real_reply = real_normalizer.normalize(request, &real_redis.execute(*session, request));
        prop_assert_eq!(embedded_reply, real_reply, "step {}: {:?}", index, request);
    }
    for session in 0..SESSION_COUNT {
        let reset_request = [Bytes::from("reset")];
        prop_assert_eq!(embedded_redis.execute(session, &reset_request), real_redis.execute(session, &reset_request));
    }
    prop_assert_eq!(dump_all_keys(&mut embedded_redis), dump_all_keys(real_redis));
    Ok(())
}

#[test]
fn matches_real_redis_on_random_commands() {
    let server = start_real_redis();
    let result = proptest_runner()
        .run(&steps_strategy(60), |steps| compare_replies(&steps, &mut RealRedis::connect_and_flush(&server)));
    result.unwrap_or_else(|failure: test_runner::TestError<_>| panic!("{failure}"));
}

/// Covers sequences that random generation rarely produces.
#[test]
fn matches_real_redis_on_handwritten_sequences() {
    let server = start_real_redis();
    let long_argument = "y".repeat(150);
    let unknown_command = format!("0 nosuch {long_argument} more");
    let many_args = format!("0 nosuch {}", "0123456789 ".repeat(15).trim_end());
    let sequences: &[&[&str]] = &[
        &[&unknown_command, &many_args, "0 nosuch", "0 no\\r\\nsuch a\\r\\nb", "0 client no\\nsuch"],
        &["0 client", "0 client setname", "0 client getname x", "0 client setname a\\sb", "0 hello x"],
        &[
            "0 hello",
            "0 hello 2",
            "0 hello 9",
            "0 client setinfo lib-name redis-rs",
            "0 select 1",
            "0 select -1",
            "0 select x",
        ],
        &["0 watch s", "1 set s x", "0 multi", "0 set n 1", "0 exec", "0 get n"],
        &["0 watch s", "0 set s x", "0 multi", "0 exec"],
        &["0 watch s", "1 flushall", "0 multi", "0 exec"],
        &["0 set s x", "0 watch s", "1 flushall", "0 multi", "0 exec"],
        &["0 set s x", "0 watch s", "1 rename s n", "0 multi", "0 exec"],
        &["0 set s x", "0 watch s", "1 rename s s", "0 multi", "0 exec"],
        &["0 watch s", "1 set s x", "1 del s", "0 multi", "0 exec"],
        &["0 hset h f v", "0 watch h", "1 hset h f v", "0 multi", "0 exec"],
        &["0 sadd t f", "0 watch t", "1 sadd t f", "0 multi", "0 ping", "0 exec"],
        &["0 watch s", "1 set s x", "0 unwatch", "0 multi", "0 ping", "0 exec"],
        &["0 watch s", "0 multi", "0 discard", "1 set s x", "0 multi", "0 ping", "0 exec"],
        &["0 watch s", "1 set s x", "0 multi", "0 exec", "0 multi", "0 ping", "0 exec"],
        &["0 multi", "0 multi", "0 ping", "0 exec"],
        &["0 multi", "0 watch s", "0 ping", "0 exec"],
        &["0 multi", "0 nosuch", "0 set s x", "0 exec", "0 get s", "0 exec"],
        &["0 multi", "0 get", "0 exec"],
        &["0 multi", "0 exec x", "0 exec"],
        &["0 multi", "0 client nosuch", "0 exec"],
        &["0 multi", "0 set s x", "0 incr s", "0 lpush s x", "0 get s", "0 exec"],
        &["0 multi", "0 lpop l 1", "0 lpop l", "0 hset h f", "0 exec"],
        &["0 multi", "0 wait 1 1", "0 unwatch", "0 select 0", "0 reset", "0 exec"],
        &["0 set s x nx get", "0 set s y nx get", "0 set s z xx get", "0 set n 1 xx get"],
        &["0 set s x nx xx", "0 lpush l a", "0 set l x get", "0 set l x", "0 type l"],
        &["0 set s 9223372036854775807", "0 incr s", "0 decrby s -9223372036854775808"],
        &["0 hset h f 9223372036854775807", "0 hincrby h f 1", "0 hincrby n f x", "0 type n"],
        &["0 auth x", "0 auth default x", "0 auth nobody x", "0 auth a b c", "0 client id x"],
        &["0 hello 2 auth default x setname y", "0 client getname", "0 hello 2 auth nobody x", "0 hello 2 setname"],
        &["0 ttl s", "0 pttl s", "0 expiretime s", "0 set s x", "0 ttl s", "0 pttl s", "0 expiretime s"],
        &["0 set s x pxat 9000000000499", "0 expiretime s", "0 pexpireat s 9000000000500", "0 expiretime s"],
        &["0 multi", "0 setex s 300 x", "0 ttl s", "0 getex s px 7400", "0 ttl s", "0 exec", "0 persist s"],
        &["0 set s x nx px 1", "0 sleep", "1 set s y nx", "0 get s"],
        &["0 psetex n 1 41", "0 sleep", "0 incr n", "0 ttl n"],
        &["0 psetex s 1 x", "0 sleep", "0 set s y keepttl", "0 get s", "0 ttl s"],
        &["0 rpush l x", "0 pexpire l 1", "0 sleep", "0 keys *", "0 rename l k", "0 persist l"],
        &["0 rpush l x", "0 expire l 300", "0 lpop l", "0 rpush l y", "0 ttl l"],
        &["0 set s x", "0 set s y exat 1 get", "0 get s", "0 set s x", "0 getex s pxat 1", "0 get s"],
        &["0 psetex s 1 x", "0 sleep", "0 watch s", "1 get s", "0 multi", "0 exec"],
        &["0 set s x", "0 watch s", "1 expire s 300", "0 multi", "0 exec"],
        &["0 setex s 300 x", "0 watch s", "1 persist s", "0 multi", "0 exec"],
        &["0 set s x", "0 watch s", "1 persist s", "1 expire s 300 xx", "1 getex s", "0 multi", "0 exec"],
    ];
    for sequence in sequences {
        let steps: Vec<Step> = sequence.iter().map(|line| parse_step(line)).collect();
        compare_replies(&steps, &mut RealRedis::connect_and_flush(&server)).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// Parses a step of the form `session command argument …`.
fn parse_step(line: &str) -> Step {
    let (session, request) = line.split_once(' ').expect("a session and a command");
    let unescape = |word: &str| Bytes::from(word.replace("\\r", "\r").replace("\\n", "\n").replace("\\s", " "));
    let request = request.split(' ').map(unescape).collect();
    Step { session: session.parse().expect("a session's number"), request }
}
