//! Tests the protocol decoders on handwritten traffic. `tests/extended/beam.rs` tests the Erlang decoder on real nodes.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use netsplit_core::report::MessageDecoder;
use netsplit_runtime::net::message_log::{Message, MessageEvent};
use netsplit_runtime::net::message_text;
use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::ConnectionDecoders;
use super::Side::{self, Client, Server};
use crate::fuzz;

fn packet(side: Side, size_bytes: usize) -> Message {
    let (is_from_client, size_bytes) = (side == Client, size_bytes.try_into().expect("it is short"));
    let (from, to) = if is_from_client { (0, 1) } else { (1, 0) };
    Message { time_ns: 0, from, to, port: 7, dialled: is_from_client, what: MessageEvent::Send, size_bytes }
}

impl ConnectionDecoders {
    fn decode_to_text(&mut self, side: Side, bytes: &[u8]) -> String {
        self.read(&packet(side, bytes.len()), bytes).join(" · ")
    }

    #[track_caller]
    fn assert_decodes_to(&mut self, side: Side, bytes: &[u8], expected: &str) {
        assert_eq!(self.decode_to_text(side, bytes), expected);
    }
}

/// The first message of an Erlang distribution handshake, sent by the node `a@b`.
const ERLANG_HELLO: &[u8] = b"\0\x12Nflagsxxxborn\0\x03a@b";

fn erlang_connection() -> ConnectionDecoders {
    let mut connections = ConnectionDecoders::default();
    connections.assert_decodes_to(Client, ERLANG_HELLO, "handshake: this is a@b");
    connections.assert_decodes_to(Server, b"\0\x03sok\0\x01N", "handshake: ok · handshake: challenge");
    connections.assert_decodes_to(Client, b"\0\x01r", "handshake: reply to the challenge");
    connections.assert_decodes_to(Server, b"\0\x01a", "handshake: connected");
    connections
}

/// Concatenates `parts` and prepends the length as a 4-byte big-endian integer.
fn length_prefixed(parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&u32::try_from(body.len()).expect("it is short").to_be_bytes()[..], &body].concat()
}

/// Two distribution headers. `NEW_ATOM_HEADER` adds `:pg` to the atom cache, and `CACHED_ATOM_HEADER` refers to the
/// cached atom.
const NEW_ATOM_HEADER: &[u8] = b"\x83D\x01\x0b\x05\x02pg";
const CACHED_ATOM_HEADER: &[u8] = b"\x83D\x01\x03\x05";
/// A control message that sends to the process named by the first atom of the header.
const SEND_CONTROL_MESSAGE: &[u8] = b"h\x04a\x06jjR\0";

#[test]
fn each_direction_has_its_own_atom_cache() {
    let mut connections = erlang_connection();
    connections.assert_decodes_to(
        Client,
        &length_prefixed(&[NEW_ATOM_HEADER, SEND_CONTROL_MESSAGE, b"a\x01"]),
        ":pg ← 1",
    );
    connections.assert_decodes_to(
        Client,
        &length_prefixed(&[CACHED_ATOM_HEADER, SEND_CONTROL_MESSAGE, b"a\x02"]),
        ":pg ← 2",
    );
    connections.assert_decodes_to(Server, &length_prefixed(&[CACHED_ATOM_HEADER, SEND_CONTROL_MESSAGE, b"a\x03"]), "");
}

#[test]
fn a_split_message_is_decoded_with_its_last_packet() {
    let (mut connections, bytes) = (
        erlang_connection(),
        [length_prefixed(&[NEW_ATOM_HEADER, SEND_CONTROL_MESSAGE, b"j"]), length_prefixed(&[])].concat(),
    );
    connections.assert_decodes_to(Client, &bytes[..9], "");
    connections.assert_decodes_to(Client, &bytes[9..], ":pg ← [] · tick");
}

#[test]
fn decoding_stops_after_missing_bytes_until_the_port_is_reused() {
    let mut connections = erlang_connection();
    assert_eq!(connections.read(&packet(Client, 500), &[0; 400]), [""; 0]);
    connections.assert_decodes_to(Client, &length_prefixed(&[]), "");
    connections.assert_decodes_to(Client, ERLANG_HELLO, "handshake: this is a@b");
}

#[test]
fn formats_otp_25_terms_in_elixir_syntax() {
    for (base64_term, expected) in [
        ("g2gGZAABYWQADkVsaXhpci5Gb28uQmFyZAADbmlsZAADYSBiZAAB6XcD4piD", r#"{:a, Foo.Bar, nil, :"a b", :"é", :"☃"}"#),
        (
            "g2wAAAAFYv////9iAAABLEY/+AAAAAAAAG4JAAAAAAAAAAAAQG4aAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABag==",
            "[-1, 300, 1.5, 1180591620717411303424, #Integer<26 bytes>]",
        ),
        ("g3QAAAABbQAAAAFrawACAQI=", r#"%{"k" => [1, 2]}"#),
        ("g2wAAAACbQAAAAIAAU0AAAABAyBkAAF0", "[<<0, 1>>, <<3 bits>> | :t]"),
        ("g3FkAAtFbGl4aXIuRW51bWQAA21hcGEC", "&Enum.map/2"),
        (
            "g2gDWGQADW5vbm9kZUBub2hvc3QAAABgAAAAAAAAAABaAANkAA1ub25vZGVAbm9ob3N0AAAAAAABroFb7AAB4+nfg1lkAA1ub25vZGVAbm9ob3N0AAAAAAAAAAA=",
            "{#PID<nonode@nohost.96.0>, #Ref<nonode@nohost.110209>, #Port<nonode@nohost.0>}",
        ),
    ] {
        let term = BASE64_STANDARD.decode(base64_term).expect("it is base64");
        erlang_connection().assert_decodes_to(
            Client,
            &length_prefixed(&[b"p\x83h\x04a\x06jjw\x02pg", &term]),
            &format!(":pg ← {expected}"),
        );
    }
}

#[test]
fn formats_erlang_signals_with_sender_and_receiver() {
    for (signal, expected) in [
        (&b"h\x03a\x01w\x01aw\x01b"[..], ":a links to :b"),
        (b"h\x04a\x13w\x01aw\x01bj", ":a monitors :b"),
        (b"h\x04a\x03w\x01aw\x01bw\x01x", ":b ← EXIT of :a: :x"),
        (b"h\x04a\x1cw\x01aw\x01bjw\x01x", ":b ← DOWN of :a: :x"),
        (b"h\x04a\x25a\x01w\x01aw\x01bw\x01x", ":b ← :x"),
        (b"h\x05a\x25a\x12w\x01aw\x01bjw\x01x", "Process.exit(:b, :x)"),
        (b"h\x04a\x25a\x04w\x01ajh\x02l\0\0\0\x01w\x05aliasw\x01rw\x02ok", "→ :ok"),
        (b"h\x02a\x63j", "signal {99, []}"),
    ] {
        erlang_connection().assert_decodes_to(Client, &length_prefixed(&[b"\x83D\0", signal]), expected);
    }
}

#[test]
fn truncates_long_or_deeply_nested_terms() {
    erlang_connection().assert_decodes_to(
        Client,
        &length_prefixed(&[b"\x83E", &[0; 16], &NEW_ATOM_HEADER[2..], SEND_CONTROL_MESSAGE, b"l\xff\xff\xff\xffa\x01"]),
        ":pg ← [1, …]",
    );
    let nested_text = erlang_connection()
        .decode_to_text(Client, &length_prefixed(&[NEW_ATOM_HEADER, SEND_CONTROL_MESSAGE, &b"h\x01".repeat(100_000)]));
    assert!(nested_text.contains("{…}") && nested_text.len() < 100, "{nested_text}");
}

#[test]
fn decodes_an_epmd_port_lookup() {
    let mut connections = ConnectionDecoders::default();
    connections.assert_decodes_to(Client, b"\0\x03zn2", "epmd: the port of n2?");
    connections.assert_decodes_to(Server, b"w\0\x80\x01M\0", "→ port 32769");
}

fn postgres_connection() -> ConnectionDecoders {
    let mut connections = ConnectionDecoders::default();
    connections.assert_decodes_to(Client, b"\0\0\0\x10\0\x03\0\0user\0u\0\0", "starts a session");
    connections
}

#[test]
fn postgres_shows_statements_and_results_and_no_password() {
    let mut connections = postgres_connection();
    connections.assert_decodes_to(Client, b"p\0\0\0\x07pw\0Q\0\0\0\x0dSELECT 7\0", "SELECT 7");
    connections.assert_decodes_to(Client, b"B\0\0\0\x12\0s\0\0\0\0\x01\0\0\0\x017\0\0", "bind s(7)");
    connections.assert_decodes_to(Server, b"D\0\0\0\x0f\0\x02\0\0\0\x017\xff\xff\xff\xffZ\0\0\0\x05I", "→ (7, NULL)");
    connections.assert_decodes_to(Server, b"E\0\0\0\x10C40001\0Mno\0\0", "→ error 40001: no");
}

#[test]
fn postgres_decoding_continues_after_a_truncated_greeting() {
    let mut connections = postgres_connection();
    assert_eq!(connections.read(&packet(Server, 415), b"R\0\0\0\x08\0\0\0\0S\0\0"), ["→ authenticated", "…"]);
    connections.assert_decodes_to(Server, b"C\0\0\0\x0aBEGIN\0", "→ BEGIN");
}

fn nats_connection() -> ConnectionDecoders {
    let mut connections = ConnectionDecoders::default();
    connections.assert_decodes_to(Server, b"INFO {}\r\n", "INFO");
    connections
}

#[test]
fn nats_shows_payloads_and_no_password() {
    let mut connections = nats_connection();
    connections.assert_decodes_to(
        Client,
        b"CONNECT {\"pass\":\"x\"}\r\nPUB set 4\r\n1\r\n2\r\nPING\r\n",
        "CONNECT · PUB set 1 2 · PING",
    );
    connections.assert_decodes_to(Server, b"RMSG $G log 6\r\n\0name\x01\r\n", "RMSG $G log (6 bytes) name");
}

#[test]
fn an_endless_nats_line_is_not_buffered() {
    let mut connections = nats_connection();
    for _ in 0..100 {
        connections.assert_decodes_to(Client, &[b'x'; 1000], "");
    }
    assert!(connections.0.is_empty());
}

#[test]
fn an_overlong_erlang_atom_is_not_cached() {
    let mut connections = erlang_connection();
    connections.assert_decodes_to(
        Client,
        &length_prefixed(&[b"\x83D\x01\x18\0\xff\xff", &vec![b'a'; 0xffff], b"R\0R\0"]),
        "",
    );
    assert!(connections.0.is_empty());
}

/// Generates a corrupted message in one of the supported protocols.
fn corrupted_message() -> impl Strategy<Value = Vec<u8>> {
    let sample_messages: [&[u8]; 7] = [
        b"Q\0\0\0\x0dSELECT 7\0B\0\0\0\x12\0s\0\0\0\0\x01\0\0\0\x017\0\0",
        b"D\0\0\0\x0f\0\x02\0\0\0\x017\xff\xff\xff\xffE\0\0\0\x10C40001\0Mno\0\0",
        b"W\0\0\0\x04d\0\0\0\x0dk\0\0\0\0\0\0\0\x01",
        b"PUB set 4\r\n1\r\n2\r\nRMSG $G log 6\r\n\0name\x01\r\n",
        b"*2\r\n$3\r\nGET\r\n*1\r\n:1\r\n",
        b"HTTP/1.1 200 OK\r\nLocation: http://a/b\r\n\r\n{\"a\":[1]}",
        b"\0\0\0\x10{\"Ask\":[1,\"\xc3\xa9\"]}",
    ];
    let erlang_message = length_prefixed(&[
        NEW_ATOM_HEADER,
        SEND_CONTROL_MESSAGE,
        b"h\x03t\0\0\0\x01w\x01aa\x01l\0\0\0\x01n\x01\0\x07jm\0\0\0\x01x",
    ]);
    fuzz::mutated(select(sample_messages.map(<[u8]>::to_vec).into_iter().chain([erlang_message]).collect::<Vec<_>>()))
}

proptest! {
    #![proptest_config(fuzz::config())]

    #[test]
    fn damaged_messages_give_the_same_text_however_they_are_split(bytes in corrupted_message(), split in any::<Index>()) {
        let (first_part, second_part) = bytes.split_at(split.index(bytes.len()));
        for side in [Client, Server] {
            for connect in [erlang_connection, postgres_connection, nats_connection] {
                let (mut unsplit_decoder, mut split_decoder) = (connect(), connect());
                let expected = unsplit_decoder.read(&packet(side, bytes.len()), &bytes);
                let texts = [first_part, second_part].map(|piece| split_decoder.read(&packet(side, piece.len()), piece)).concat();
                // A protocol error discards the text decoded from the current packet, but not the text from earlier
                // packets.
                prop_assert!(unsplit_decoder.0.is_empty() && split_decoder.0.is_empty() || texts == expected, "{texts:?} {expected:?}");
            }
        }
        prop_assert!(message_text::format_message(&bytes).is_none_or(|text| text.len() <= 10 * bytes.len()));
    }

    #[test]
    fn any_bytes_are_read_without_a_panic(bytes in prop::collection::vec(prop_oneof![0..4_u8, 68..122_u8, any::<u8>()], 0..60)) {
        for side in [Client, Server] {
            for mut connections in [erlang_connection(), postgres_connection(), nats_connection(), ConnectionDecoders::default()] {
                connections.decode_to_text(side, &bytes);
            }
        }
        prop_assert!(erlang_connection().decode_to_text(Client, &length_prefixed(&[NEW_ATOM_HEADER, SEND_CONTROL_MESSAGE, &bytes])).starts_with(":pg ← "));
    }
}
