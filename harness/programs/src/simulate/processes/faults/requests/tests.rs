//! Tests the request reader on each protocol.

use proptest::prelude::*;

use super::*;

/// Asserts that a stream has the expected requests, however it is split into segments.
#[track_caller]
fn assert_requests(greeting: &[u8], stream: &[u8], expected: &[&str]) {
    for segment_bytes in [1, 2, 3, 7, 100, stream.len()] {
        let mut reader = RequestReader::new(1);
        reader.read_from_server(greeting);
        let requests = stream.chunks(segment_bytes).flat_map(|segment| reader.read_from_caller(segment).requests);
        assert_eq!(requests.map(|request| request.name).collect::<Vec<_>>(), expected, "{segment_bytes}");
    }
}

fn postgres_message(tag: u8, body: &[u8]) -> Vec<u8> {
    [&[tag][..], &u32::try_from(body.len() + 4).unwrap().to_be_bytes(), body].concat()
}

#[test]
fn http_bodies_are_not_requests() {
    let stream = b"POST /a HTTP/1.1\r\nContent-Length: 19\r\n\r\nGET /b HTTP/1.1\r\n\r\n\
        PUT /c/1 HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n4\r\nGET \r\n0\r\n\r\nGET /d?e HTTP/1.1\r\n\r\n";
    assert_requests(b"", stream, &["POST /a", "PUT /c/*", "GET /d"]);
}

#[test]
fn redis_arguments_are_not_requests() {
    let stream = b"*1\r\n$5\r\nmulti\r\n*3\r\n$5\r\nLPUSH\r\n$0\r\n\r\n$4\r\n*1\r\n\r\n*1\r\n$4\r\nEXEC\r\n";
    assert_requests(b"", stream, &["MULTI", "LPUSH", "EXEC"]);
}

#[test]
fn a_prepared_postgres_statement_is_a_request_each_time_it_is_bound() {
    let long_query = [b"UPDATE t SET v = '".as_slice(), &b"x".repeat(3 * PREFIX_BYTES), b"'\0"].concat();
    let stream = [
        b"\0\0\0\x08\x04\xd2\x16\x2f\0\0\0\x10\0\x03\0\0user\0a\0\0".to_vec(),
        postgres_message(b'P', b"s1\0commit\0\0\0"),
        postgres_message(b'Q', &long_query),
        postgres_message(b'B', b"\0s1\0\0\0"),
        postgres_message(b'S', b""),
        postgres_message(b'B', b"\0s1\0\0\0"),
    ];
    assert_requests(b"", &stream.concat(), &["UPDATE t", "COMMIT", "COMMIT"]);
}

#[test]
fn reads_mysql_queries_and_prepared_statements() {
    let greeting = b"\x4a\0\0\0\x0a8.0";
    assert_requests(greeting, b"\x02\0\0\x01\x03a\x09\0\0\0\x03\0\x01COMMIT", &["COMMIT"]);
    let mut reader = RequestReader::new(3306);
    reader.read_from_server(greeting);
    assert_eq!(reader.read_from_caller(b"\x0e\0\0\0\x16DELETE FROM t").requests, []);
    reader.read_from_server(b"\x0c\0\0\x01\0\x07\0\0\0");
    assert_eq!(reader.read_from_caller(b"\x06\0\0\0\x17\x07\0\0\0\0").requests[0].name, "DELETE t");
}

#[test]
fn an_unknown_protocol_has_one_request_per_turn() {
    let mut reader = RequestReader::new(443);
    assert_eq!(reader.read_from_caller(b"\x16\x03\x01").requests, [Request::opaque(443)]);
    assert_eq!(reader.read_from_caller(b"more").requests, []);
    reader.read_from_server(b"response");
    assert_eq!(reader.read_from_caller(b"next").requests, [Request::opaque(443)]);
}

proptest! {
    #[test]
    fn arbitrary_bytes_never_cause_a_panic(start in 0..5_usize, tail in any::<Vec<Vec<u8>>>()) {
        let starts: [&[u8]; 5] = [b"", b"*2\r\n$", b"GET / HTTP/1.1\r\n", b"\0\0\0\x08\0\x03\0\0", b"\0\0"];
        let mut reader = RequestReader::new(1);
        reader.read_from_caller(starts[start]);
        for bytes in tail {
            reader.read_from_caller(&bytes);
            reader.read_from_server(&bytes);
        }
    }
}
