//! Seeded fuzz tests. No input may cause a panic, and the result must not depend on how the bytes are split into
//! segments.

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use redis_protocol::resp2::decode::decode;
use redis_protocol::resp2::types::OwnedFrame;
use serde_json::Value as Json;

use super::super::resp::read_reply;
use super::super::sql::Dialect;
use super::super::statements::leading_keywords;
use super::super::{mysql, postgres};
use super::sql::{
    MORE_RESULTS, mysql_error, mysql_ok, mysql_packet, mysql_rows, pg_command_complete, pg_error, pg_message, pg_rows,
    run_scripted_query,
};
use super::*;
use crate::config_types::request_config::Login;

/// Runs a test once for each seed, and prints the seed of a failure.
fn for_each_seed(test: impl Fn(&mut ChaCha8Rng)) {
    for seed in 0..2000 {
        let seeded_test = std::panic::AssertUnwindSafe(|| test(&mut ChaCha8Rng::seed_from_u64(seed)));
        assert!(std::panic::catch_unwind(seeded_test).is_ok(), "seed {seed}");
    }
}

/// Changes, inserts or removes up to three bytes, or truncates the input.
fn mutate_bytes(rng: &mut ChaCha8Rng, mut bytes: Vec<u8>) -> Vec<u8> {
    for _ in 0..rng.random_range(0..4).min(bytes.len()) {
        let index = rng.random_range(0..bytes.len().max(1));
        let byte = if rng.random() { rng.random() } else { *b"\0\x01\x7f\xfb\xfc\xfe\xff-9\r\n".choose(rng).unwrap() };
        match rng.random_range(0..8) {
            0 => bytes.truncate(index),
            1 => bytes.insert(index, byte),
            _ if bytes.is_empty() => {}
            2 => drop(bytes.remove(index)),
            _ => bytes[index] = byte,
        }
    }
    bytes
}

/// Concatenates a few random parts.
fn concat_random_parts(rng: &mut ChaCha8Rng, parts: &[impl AsRef<[u8]>]) -> Vec<u8> {
    (0..rng.random_range(0..6)).flat_map(|_| parts.choose(rng).unwrap().as_ref().to_vec()).collect()
}

fn random_resp(rng: &mut ChaCha8Rng, depth: usize) -> String {
    let length = rng.random_range(0..4);
    match rng.random_range(0..if depth < 4 { 7 } else { 5 }) {
        0 => format!(":{}\r\n", rng.random::<i64>()),
        1 => format!("+{}\r\n", "a".repeat(length)),
        2 => format!("${}\r\n{}\r\n", length * 2, "\r\n".repeat(length)),
        3 => "$-1\r\n".into(),
        4 => "*-1\r\n".into(),
        _ => (0..length).fold(format!("*{length}\r\n"), |reply, _| reply + &random_resp(rng, depth + 1)),
    }
}

fn to_json(frame: OwnedFrame) -> Json {
    match frame {
        OwnedFrame::SimpleString(bytes) | OwnedFrame::BulkString(bytes) => String::from_utf8(bytes).unwrap().into(),
        OwnedFrame::Integer(number) => number.into(),
        OwnedFrame::Array(items) => items.into_iter().map(to_json).collect(),
        OwnedFrame::Null | OwnedFrame::Error(_) => Json::Null,
    }
}

#[test]
fn resp_agrees_with_the_redis_protocol_crate_and_survives_mutation() {
    for_each_seed(|rng| {
        let reply = random_resp(rng, 0).into_bytes();
        let parse_reply = |bytes: &[u8], segment_size| {
            poll_once(read_reply(&mut scripted_connection(bytes, segment_size))).map_err(|error| error.to_string())
        };
        assert_eq!(parse_reply(&reply, rng.random_range(1..9)), Ok(Ok(to_json(decode(&reply).unwrap().unwrap().0))));
        assert!(parse_reply(&reply[..rng.random_range(0..reply.len())], 5).is_err(), "a prefix is not a reply");
        let mutated_reply = mutate_bytes(rng, reply);
        assert_eq!(parse_reply(&mutated_reply, 1), parse_reply(&mutated_reply, usize::MAX));
    });
}

fn fuzz_query(dialect: Dialect, parts: &[Vec<u8>], terminator: &[u8]) {
    for_each_seed(|rng| {
        let valid_response = [&concat_random_parts(rng, parts), terminator].concat();
        let parse_response = |bytes: &[u8], segment_size| {
            run_scripted_query(dialect, "CALL p(); UPDATE t", bytes, segment_size).map_err(|error| error.to_string())
        };
        assert!(
            parse_response(&valid_response[..rng.random_range(0..valid_response.len())], 5).is_err(),
            "a prefix is not a result"
        );
        let mutated_response = mutate_bytes(rng, valid_response);
        assert_eq!(parse_response(&mutated_response, 1), parse_response(&mutated_response, usize::MAX));
    });
}

#[test]
fn postgres_results_survive_mutation() {
    let parts = [
        pg_rows(17, &["\\x31", ""]),
        pg_rows(16, &["t"]),
        pg_command_complete("INSERT 0 1"),
        pg_error("ERROR", "40001"),
    ];
    fuzz_query(Dialect::Postgres, &parts, &pg_message(b'Z', b"I"));
}

#[test]
fn mysql_results_survive_mutation() {
    let rows = mysql_rows(16, &[b"\x0217", b"\xfb", b"\xfd\x01\0\0a"], MORE_RESULTS);
    fuzz_query(
        Dialect::Mysql,
        &[rows.clone(), rows, mysql_ok(1, MORE_RESULTS), mysql_error(1213, "40001")],
        &mysql_ok(0, 2),
    );
}

#[test]
fn logins_survive_mutation() {
    let login = Login { password: Some("secret".into()), ..Login::default() };
    let scram_messages =
        [&b"\0\0\0\x0aSCRAM-SHA-256\0\0"[..], b"\0\0\0\x0br=a,s=YQ==,i=2", b"\0\0\0\x0cv=", b"\0\0\0\0"];
    let greeting = [&b"\x0a8.0\0"[..], &[7; 43], b"\0mysql_native_password\0"].concat();
    let auth_switch = [&b"\xfemysql_native_password\0"[..], &[7; 20], b"\0"].concat();
    for (dialect, valid_handshake) in [
        (
            Dialect::Postgres,
            [scram_messages.map(|body| pg_message(b'R', body)).concat(), pg_message(b'Z', b"I")].concat(),
        ),
        (
            Dialect::Mysql,
            [mysql_packet(&greeting), mysql_packet(&auth_switch), mysql_ok(0, 0), mysql_ok(0, 2)].concat(),
        ),
    ] {
        let try_login = |bytes: &[u8], segment_size| {
            let connection = &mut scripted_connection(bytes, segment_size);
            let result = match dialect {
                Dialect::Postgres => poll_once(postgres::log_in(connection, &login)),
                Dialect::Mysql => poll_once(mysql::log_in(connection, &login)),
            };
            result.map_err(|error| error.to_string())
        };
        assert_eq!(try_login(&valid_handshake, 3), Ok(()));
        for_each_seed(|rng| {
            let mutated_handshake = mutate_bytes(rng, valid_handshake.clone());
            assert_eq!(try_login(&mutated_handshake, 1), try_login(&mutated_handshake, usize::MAX));
        });
    }
}

#[test]
fn compressed_bodies_survive_mutation() {
    let bodies = super::http::encoded_bodies();
    for_each_seed(|rng| {
        let (encoding, body) = bodies.choose(rng).unwrap();
        let decode_result = super::http::decode_with_encoding(encoding, mutate_bytes(rng, body.clone()));
        assert!(
            decode_result.is_err()
                || decode_result.is_ok_and(|body| body.len() <= super::super::framing::MAX_RESPONSE_BYTES)
        );
    });
}

#[test]
fn interprets_arbitrary_text_without_panicking() {
    let parts =
        ["[", "]", "{", "}", "\"", "'", "\"v\":", "17", ",", ";", "é", "\n", "error", "$$", "/*", "--", "<b>", "="];
    let selectors = ["", "value = '/v/*'", "value = '<b>{value}'", "value = '{value},'", "base64 = true"];
    for_each_seed(|rng| {
        let text =
            String::from_utf8([concat_random_parts(rng, &parts), concat_random_parts(rng, &parts)].concat()).unwrap();
        assert!(leading_keywords(&text, Dialect::Mysql).len() <= 1 + text.matches(';').count());
        let config = format!("redis = 'X'\n{}", selectors.choose(rng).unwrap());
        for intent in [RequestPurpose::Write, RequestPurpose::Cas, RequestPurpose::Read, RequestPurpose::ReadList] {
            assert_ne!(
                summarize_outcome(&config, intent, |interpreter| interpreter.interpret_value(text.clone().into())),
                "next node"
            );
        }
    });
}
