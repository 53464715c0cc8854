//! Tests for interpreting Redis replies and enforcing their size limits.

use super::super::framing::{MAX_DEPTH, MAX_RESPONSE_BYTES, WireError};
use super::super::redis::interpret;
use super::super::resp::read_reply;
use super::*;

#[test]
fn maps_replies_to_outcomes() {
    for (intent, command, extra_config, reply, expected) in [
        (RequestPurpose::Write, "SET", "", "+OK", "ok"),
        (RequestPurpose::Write, "HSET", "", ":0", "ok"),
        (RequestPurpose::Write, "SETNX", "", ":0", "info"),
        (RequestPurpose::Write, "ZADD XX", "", ":0", "info"),
        (RequestPurpose::Write, "GETSET", "", "$-1", "info"),
        (RequestPurpose::Write, "GETSET", "ok = ['null']", "$-1", "ok"),
        (RequestPurpose::Write, "EVAL", "refused = ['full']", "-ERR full", "fail"),
        (RequestPurpose::Write, "SET", "unknown = ['OOM']", "-OOM", "info"),
        (RequestPurpose::Write, "EXEC", "", "*2\r\n-WRONGTYPE\r\n:1", "info"),
        (RequestPurpose::Cas, "EVAL", "", ":1", "ok"),
        (RequestPurpose::Cas, "EVAL", "", "$1\r\n0", "fail"),
        (RequestPurpose::Cas, "EVAL", "", "$-1", "fail"),
        (RequestPurpose::Cas, "EVAL", "", ":-1", "info"),
        (RequestPurpose::Cas, "EVAL", "", "*2\r\n:0\r\n:7", "info"),
        (RequestPurpose::Cas, "EVAL", "value = '/0'", "*2\r\n:0\r\n:7", "fail"),
        (RequestPurpose::Read, "GET", "", "$0\r\n", "nil"),
        (RequestPurpose::Read, "MGET", "", "*1\r\n$2\r\n17", "17"),
        (RequestPurpose::Read, "GET", "value = '/v'", "$8\r\n{\"v\":17}", "17"),
        (RequestPurpose::Read, "GET", "none = ['no such']", "-ERR no such key", "nil"),
        (RequestPurpose::ReadList, "XRANGE", "value = '/*/1/1'", "*1\r\n*2\r\n+1-0\r\n*2\r\n+v\r\n+17", "[17]"),
    ] {
        let parsed_reply =
            poll_once(read_reply(&mut scripted_connection(format!("{reply}\r\n").as_bytes(), 3))).unwrap();
        let command_words: Vec<String> = command.split(' ').map(str::to_owned).collect();
        let actual = summarize_outcome(&format!("redis = 'X'\n{extra_config}"), intent, |interpreter| {
            interpret(interpreter, &command_words, parsed_reply)
        });
        assert_eq!(actual, expected, "{command} {extra_config}: {reply:?}");
    }
}

#[test]
fn rejects_an_oversized_reply_from_its_header() {
    let parse_reply = |reply: String| poll_once(read_reply(&mut scripted_connection(reply.as_bytes(), 1 << 16)));
    assert!(parse_reply("*1\r\n".repeat(MAX_DEPTH) + ":1\r\n").is_ok());
    assert!(matches!(parse_reply("*1\r\n".repeat(MAX_DEPTH + 1)), Err(WireError::TooDeep)));
    assert!(matches!(parse_reply(format!("${MAX_RESPONSE_BYTES}\r\n")), Err(WireError::TooLarge)));
    assert!(matches!(parse_reply(format!("${}\r\n", i64::MAX)), Err(WireError::TooLarge)));
    assert!(matches!(parse_reply("*4000000000\r\n".into()), Err(WireError::TooManyElements)));
}

#[test]
fn the_size_limit_covers_the_whole_reply() {
    let one_mib_bulk_string = format!("${}\r\n{}\r\n", 1 << 20, "x".repeat(1 << 20));
    for reply in [format!("*99\r\n{}", one_mib_bulk_string.repeat(16)), "+".repeat(MAX_RESPONSE_BYTES + 1)] {
        assert!(matches!(
            poll_once(read_reply(&mut scripted_connection(reply.as_bytes(), 1 << 16))),
            Err(WireError::TooLarge)
        ));
    }
}
