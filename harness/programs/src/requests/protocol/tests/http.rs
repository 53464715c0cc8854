//! Tests for building HTTP requests and for interpreting status codes, bodies and content encodings.

use std::io::Read;

use axum::http::HeaderMap;
use bytes::Bytes;
use flate2::Compression;
use flate2::read::{DeflateEncoder, GzEncoder, ZlibEncoder};

use super::super::compression::decode_body;
use super::super::framing::{MAX_RESPONSE_BYTES, WireError};
use super::super::http::interpret;
use super::*;
use crate::requests::conventions::Sender;
use crate::requests::requester::RequestArgs;
use crate::requests::{HttpResponse, Message, Values, table_request};

fn response(status: u16, body: &str) -> HttpResponse {
    let headers = HeaderMap::from_iter([(axum::http::header::LOCATION, "http://n2/".parse().unwrap())]);
    HttpResponse { status, headers, body: body.to_owned().into(), ..HttpResponse::default() }
}

/// Checks the outcome of each case, given as `(extra config, status, body, expected outcome)`.
#[track_caller]
fn assert_outcomes(intent: RequestPurpose, cases: &[(&str, u16, &str, &str)]) {
    for (extra_config, status, body, expected) in cases {
        let actual = summarize_outcome(&format!("post = '/'\n{extra_config}"), intent, |interpreter| {
            interpret(interpreter, &response(*status, body))
        });
        assert_eq!(actual, *expected, "{extra_config}: {status} {body}");
    }
}

#[test]
fn classifies_status_codes_according_to_the_http_spec() {
    for (statuses, expected) in [
        (&[200, 201, 204][..], "ok"),
        (&[400, 404, 409, 412, 501], "fail"),
        (&[202, 207, 302, 303, 304, 408, 429, 499, 500, 503, 504], "info"),
        (&[307, 308], "n2"),
        (&[421], "next node"),
    ] {
        for status in statuses {
            assert_outcomes(RequestPurpose::Write, &[("", *status, "", expected)]);
        }
    }
}

#[test]
fn config_overrides_the_outcome_by_status_or_body() {
    assert_outcomes(
        RequestPurpose::Write,
        &[
            ("ok = [202]", 202, "queued", "ok"),
            ("ok = [302]", 302, "", "ok"),
            ("ok = [200]", 200, "0", "ok"),
            ("ok = ['exists']", 409, "it exists", "ok"),
            ("refused = [204]", 204, "", "fail"),
            ("refused = [302]", 302, "", "n2"),
            ("refused = [429, 503]", 429, "", "next node"),
            ("refused = ['NOT_STORED']\nok = ['STORED']", 200, "NOT_STORED", "fail"),
            ("unknown = [400]", 400, "", "info"),
            ("unknown = ['maybe']\nrefused = [400]", 400, "maybe", "info"),
            ("unavailable = ['leader']", 200, "ask the leader", "next node"),
            ("redirect = 'leader is {value}'", 500, "leader is n3:7", "info"),
            ("redirect = 'leader is {value}'", 400, "leader is n3:7", "n3"),
            ("redirect = '/leader'\nunavailable = ['leader']", 200, r#"{"leader":"n3"}"#, "n3"),
        ],
    );
}

#[test]
fn a_queued_write_is_acknowledged_only_if_the_guarantee_is_eventual() {
    let outcome = |allows_deferred_writes, status, body| {
        summarize_outcome("post = '/'", RequestPurpose::Write, |interpreter| {
            interpret(&ResponseInterpreter { allows_deferred_writes, ..*interpreter }, &response(status, body))
        })
    };
    for body in ["queued", "Pending\n", r#"{"status":"queued","id":7}"#] {
        assert_eq!([outcome(true, 200, body), outcome(false, 200, body)], ["ok", "info"], "{body}");
        assert_eq!(outcome(true, 503, body), "info", "{body}");
    }
    for body in ["not queued", "queued jobs were dropped", r#"{"status":"queued","error":"disk full"}"#] {
        assert_eq!(outcome(true, 200, body), "info", "{body}");
    }
}

#[test]
fn an_error_in_a_successful_response_is_not_an_acknowledgment() {
    for body in [r#"{"error":"no leader"}"#, r#"{"ok":false}"#, r#"{"status":"queued"}"#, "ERROR: busy", "false"] {
        assert_outcomes(RequestPurpose::Write, &[("", 200, body, "info")]);
    }
    for body in [
        "null",
        "None",
        "undefined",
        "{}",
        "[]",
        "17",
        "Saved",
        r#"{"error":null,"created":false}"#,
        r#"{"errors":[]}"#,
    ] {
        assert_outcomes(RequestPurpose::Write, &[("", 200, body, "ok")]);
    }
    assert_outcomes(
        RequestPurpose::Write,
        &[("value = '/ok'", 200, r#"{"ok":false}"#, "fail"), ("value = '/ok'", 200, "{}", "info")],
    );
}

#[test]
fn a_compare_and_set_is_definite_only_with_a_clear_result() {
    assert_outcomes(
        RequestPurpose::Cas,
        &[
            ("", 200, "", "ok"),
            ("", 200, "true", "ok"),
            ("", 200, "false\n", "fail"),
            ("", 200, "0", "fail"),
            ("", 200, "unchanged", "info"),
            ("", 200, r#"{"version":3}"#, "ok"),
            ("", 200, r#"{"swapped":0}"#, "info"),
            ("", 200, r#"{"data":{"swapped":false}}"#, "info"),
            ("", 200, r#"{"code":1001,"msg":"value changed"}"#, "info"),
            ("ok = [200]", 200, r#"{"etag":"a"}"#, "ok"),
            ("value = '/swapped'", 200, r#"{"swapped":1}"#, "ok"),
            ("value = '/swapped'", 200, r#"{"swapped":0}"#, "fail"),
            ("value = '/swapped'", 200, r#"{"swapped":"false"}"#, "fail"),
            ("value = '/swapped'", 200, "{}", "fail"),
            ("value = '/swapped'", 200, r#"{"error":"timeout"}"#, "info"),
            ("value = '/swapped'", 204, "", "info"),
        ],
    );
}

#[test]
fn a_read_distinguishes_a_missing_key_from_an_error() {
    assert_outcomes(
        RequestPurpose::Read,
        &[
            ("", 200, "17\n", "17"),
            ("", 404, "", "nil"),
            ("", 410, "", "nil"),
            ("", 204, "", "nil"),
            ("", 200, "Key not found", "nil"),
            ("", 200, "error: leader not found", "info"),
            ("", 202, "", "info"),
            ("", 206, "1", "info"),
            ("", 429, "", "next node"),
            ("", 200, r#"{"v":17}"#, "info"),
            ("value = '/v'", 200, r#"{"error":"no such key"}"#, "nil"),
            ("value = '/v'", 200, r#"{"error":"no quorum"}"#, "info"),
            ("value = '/v'", 200, r#"{"found":false}"#, "nil"),
            ("value = '/v'", 200, r#"{"code":7,"msg":"busy"}"#, "info"),
            ("value = '/v'", 200, r#"{"code":0,"msg":"ok","v":null}"#, "nil"),
            ("none = 204", 404, "", "fail"),
            ("none = [400, 500]", 500, "", "nil"),
            ("none = ['unset']", 500, "unset", "nil"),
            ("header = 'x-value'", 200, "17", "nil"),
        ],
    );
}

#[test]
fn request_has_one_host_header_and_a_content_length_for_an_empty_body() {
    for (method, headers, host, content_length_count) in
        [("GET", "{}", "n1", 0), ("POST", "{}", "n1", 1), ("PUT", "{ Host = 'a', Content-Length = '0' }", "a", 1)]
    {
        let request = toml::from_str(&format!("{} = '/'\nheaders = {headers}", method.to_lowercase())).unwrap();
        let Ok(Message::Http(request)) = table_request::render(&request, RequestArgs::default(), &Values::new()) else {
            panic!("{method}")
        };
        let http_request = request.to_message(Sender::Table, "n1", None).unwrap();
        assert_eq!(Vec::from_iter(http_request.headers().get_all("host")), [host]);
        assert_eq!(http_request.headers().get_all("content-length").iter().count(), content_length_count);
    }
}

fn read_all(mut reader: impl Read) -> Vec<u8> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes).unwrap();
    bytes
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    read_all(GzEncoder::new(bytes, Compression::fast()))
}

pub(super) fn decode_with_encoding(encoding: &str, body: Vec<u8>) -> Result<Bytes, WireError> {
    decode_body(&HeaderMap::from_iter([("content-encoding".parse().unwrap(), encoding.parse().unwrap())]), body.into())
}

/// Returns the text `17` compressed with each supported content encoding, as `(encoding, body)` pairs.
pub(super) fn encoded_bodies() -> Vec<(&'static str, Vec<u8>)> {
    vec![
        ("GZIP", gzip(b"17")),
        ("gzip", [gzip(b"1"), gzip(b"7")].concat()),
        ("gzip, identity, gzip", gzip(&gzip(b"17"))),
        ("deflate", read_all(ZlibEncoder::new(&b"17"[..], Compression::fast()))),
        ("deflate", read_all(DeflateEncoder::new(&b"17"[..], Compression::fast()))),
        ("br", b"\x8b\x00\x8017\x03".to_vec()),
        ("zstd", b"\x28\xb5\x2f\xfd\x20\x02\x11\x00\x0017".to_vec()),
    ]
}

#[test]
fn compressed_bodies_are_decoded() {
    for (encoding, body) in encoded_bodies() {
        assert_eq!(decode_with_encoding(encoding, body).unwrap(), "17", "{encoding}");
    }
    assert!(decode_with_encoding("compress", vec![1]).unwrap_err().to_string().contains("`compress` is not supported"));
}

#[test]
fn rejects_a_decompression_bomb() {
    let bomb = gzip(&vec![0; MAX_RESPONSE_BYTES / 16]).repeat(1000);
    assert!(matches!(decode_with_encoding("gzip", bomb), Err(WireError::TooLarge)));
}
