//! Tests that the writable formats round-trip, and that each third-party format is interpreted as its source specifies.

use std::io::Write as _;
use std::time::Duration;

use netsplit_checker::formats::{Format, Imported, Limits, Records, read, read_with_limits, write};
use netsplit_checker::{Actor, Event, History, Kind, Value};
use proptest::prelude::*;

fn arb_text() -> impl Strategy<Value = String> {
    prop_oneof![
        "[a-z]{1,6}",
        any::<String>(),
        Just(String::new()),
        Just("$map".to_owned()),
        Just("$number".to_owned()),
        Just("\"quoted\"".to_owned()),
        Just("42".to_owned()),
        Just("a,b\r\n\t\\;#{:x}".to_owned()),
        Just("append".to_owned()),
        Just("nil".to_owned()),
    ]
}

fn arb_value() -> impl Strategy<Value = Value> {
    let number_literals = ["1.5", "1e999", "-0.0", "18446744073709551615", "1/2", "##Inf", "7", "x y", "/", "1M", ""];
    let leaf = prop_oneof![
        Just(Value::Nil),
        any::<bool>().prop_map(Value::Bool),
        any::<i64>().prop_map(Value::Int),
        proptest::sample::select(number_literals.to_vec()).prop_map(|number| Value::Number(number.into())),
        arb_text().prop_map(Value::text),
    ];
    leaf.prop_recursive(3, 24, 4, |inner| {
        prop_oneof![
            proptest::collection::vec(inner.clone(), 0..4).prop_map(Value::list),
            proptest::collection::vec((inner.clone(), inner.clone()), 0..4).prop_map(Value::map),
            (arb_text(), inner).prop_map(|(name, value)| Value::map([(Value::text(name), value)])),
        ]
    })
}

/// Generates a history of one event.
fn arb_event() -> impl Strategy<Value = History> {
    let actor_name = proptest::option::of(prop_oneof![arb_text(), Just("nemesis".to_owned())]);
    let kind = proptest::sample::select(vec![Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info]);
    let texts = (proptest::option::of(arb_text()), arb_text(), proptest::option::of(arb_text()));
    let numbers = (any::<u64>(), any::<u64>(), any::<u64>(), 0..1_000_000_000_u32);
    (numbers, actor_name, kind, texts, arb_value(), arb_value()).prop_map(
        |((index, process, seconds, nanos), actor_name, kind, (node, f, error), key, value)| {
            History::from_iter([Event {
                index,
                time: Duration::new(seconds, nanos),
                // A named actor with any event other than `info` would be read back as a numbered client.
                kind: if actor_name.is_some() { Kind::Info } else { kind },
                process: actor_name.as_deref().map_or(Actor::Process(process), Actor::Other),
                node: node.as_deref(),
                f: &f,
                key: &key,
                value: &value,
                error: error.as_deref(),
            }])
        },
    )
}

fn serialize(format: Format, history: &History) -> Vec<u8> {
    let mut bytes = Vec::new();
    write(format, history, &mut bytes).expect("the format can be written");
    bytes
}

proptest! {
    #[test]
    fn native_formats_round_trip(events in proptest::collection::vec(arb_event(), 0..6)) {
        let history: History = events.iter().flat_map(History::events).collect();
        for format in [Format::Jsonl, Format::Csv] {
            let bytes = serialize(format, &history);
            let imported = read(&bytes[..], Some(format)).unwrap();
            prop_assert_eq!(&imported.history, &history, "{}", String::from_utf8_lossy(&bytes));
            if !history.is_empty() {
                prop_assert_eq!(read(&bytes[..], None), Ok(imported));
            }
        }
    }

    #[test]
    fn edn_round_trips(events in proptest::collection::vec(arb_event(), 0..6)) {
        // EDN uses the position as the index, and does not preserve times beyond 2^64 ns.
        let history: History = (0..)
            .zip(events.iter().flat_map(History::events))
            .map(|(index, event)| Event { index, time: Duration::from_nanos(event.time.as_secs()), ..event })
            .collect();
        let bytes = serialize(Format::Edn, &history);
        let records = Records::parse(&bytes[..], Some(Format::Edn), Limits::default()).unwrap();
        // Random events are no operations, so they must be taken literally.
        let imported = Imported::literal(&records).unwrap();
        prop_assert_eq!(&imported.history, &history, "{}", String::from_utf8_lossy(&bytes));
    }
}

/// Reads `text`, and asserts its detected format and its events. Each event is formatted as
/// `process kind f key value error`.
fn assert_reads_as(format: Format, text: &str, expected: &[&str]) -> Imported {
    let imported = read(text.as_bytes(), None).expect("the file is well formed");
    assert_eq!(imported.format, format);
    let format_actor = |actor: Actor<'_>| match actor {
        Actor::Process(process_id) => process_id.to_string(),
        Actor::Other(name) => name.to_string(),
    };
    let format_event = |event: Event<'_>| {
        let error = event.error.unwrap_or("-");
        format!(
            "{} {} {} {} {} {error}",
            format_actor(event.process),
            format!("{:?}", event.kind).to_lowercase(),
            event.f,
            event.key,
            event.value
        )
    };
    assert_eq!(imported.history.events().map(format_event).collect::<Vec<_>>(), expected);
    imported
}

#[test]
fn invocation_without_a_value_takes_the_completion_value() {
    let edn_with_response = |response: &str| {
        format!("{{:type :invoke :f :enqueue :process 0}} {{:type :ok :f :enqueue :process 0 :value {response}}}")
    };
    assert_reads_as(Format::Edn, &edn_with_response("2"), &["0 invoke enqueue nil 2 -", "0 ok enqueue nil 2 -"]);
    assert_reads_as(Format::Edn, &edn_with_response("nil"), &["0 invoke enqueue nil nil -", "0 ok enqueue nil nil -"]);
    let refusal = "{\"refused\" 3}";
    assert_reads_as(
        Format::Edn,
        &edn_with_response(refusal),
        &["0 invoke enqueue nil nil -", &format!("0 ok enqueue nil {refusal} -")],
    );
}

#[test]
fn sets_are_equal_regardless_of_element_order() {
    let edn_text =
        "{:type :invoke :f :write :process 0 :value #{2 [1 0] 1}}{:type :ok :f :write :process 0 :value #{1 2 [1 0]}}";
    assert_reads_as(Format::Edn, edn_text, &["0 invoke write nil [1 2 [1 0]] -", "0 ok write nil [1 2 [1 0]] -"]);
}

#[test]
fn distinguishes_keywords_strings_and_symbols_in_mixed_files() {
    let parse_values = |literals: &[&str]| {
        let format_event = |value: &&str| format!("{{:type :invoke :f \"write\" :process 0 :value {value}}}");
        let text: String = literals.iter().map(format_event).collect();
        let history = read(text.as_bytes(), Some(Format::Edn)).unwrap().history;
        history.events().map(|parsed_event| parsed_event.value.clone()).collect::<Vec<_>>()
    };
    for literal in [":b", "\"b\"", "b"] {
        assert_eq!(
            parse_values(&[literal, literal]),
            ["b".into(), "b".into()],
            "{literal}, as written in initial values"
        );
    }
    let mixed_values = parse_values(&[":b", "\"b\"", "b", ":b", "\"b\""]);
    assert!(
        mixed_values[0] != mixed_values[1] && mixed_values[0] != mixed_values[2] && mixed_values[1] != mixed_values[2],
        "{mixed_values:?}"
    );
    assert_eq!((&mixed_values[0], &mixed_values[1]), (&mixed_values[3], &mixed_values[4]));
    // Step names and field names are equal whether they are keywords or strings.
    let name_values = parse_values(&["[[\"r\" 1 nil] {:to 1}]", "[[:r 1 nil] {\"to\" 1}]"]);
    assert_eq!(name_values[0], name_values[1]);
}

#[test]
fn reads_edn_streams_vectors_and_lists() {
    let expected = ["0 invoke read nil nil -", "0 fail read nil nil timed-out", "nemesis info start nil [1 2] -"];
    let edn_text = "{:type :invoke, :f :read, :process 0, :index 9}\n#jepsen.history.Op{:type :fail :f :read\n :process 0 \
                :error :timed-out :exception {:via [{:at [a b \\] \"]\"]}]}} ; }\n#_{:type :ok} {:f :start, :type :info, \
                :process :nemesis, :value #{1 2}}";
    assert_reads_as(Format::Edn, edn_text, &expected);
    assert_reads_as(Format::Edn, &format!("; first\n[{edn_text}]\n; last"), &expected);
    assert_reads_as(Format::Edn, &format!("({edn_text})"), &expected);
}

#[test]
fn reads_the_error_from_the_value_position_of_a_failed_log_line() {
    let log = "INFO  jepsen.core - {:x 1}\nINFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - :nemesis\t\
               :info\t:start\t\"Cut off {:n2 #{:n5}}\"\nINFO  jepsen.util - 0   :info   :cas   :timed-out\n0\t:invoke\t:read\tnil\n";
    let imported = assert_reads_as(
        Format::JepsenLog,
        log,
        &[
            "0 invoke cas nil [1 2] -",
            "nemesis info start nil \"Cut off {:n2 #{:n5}}\" -",
            "0 info cas nil [1 2] timed-out",
        ],
    );
    assert!(imported.describe(&imported.reading).unwrap().ends_with("lines without an operation: 2"));
}

#[test]
fn reads_the_logs_of_newer_jepsen_and_history_txt() {
    let newer_log = "2022-07-28 07:56:05,331{GMT}\tINFO\t[jepsen worker 4] jepsen.util: [ 183823060135 ] 109\t:invoke\t:write\t3\n\
                 2022-07-28 07:56:05,331{GMT}\tINFO\t[jepsen worker 4] jepsen.util: [ 183823060136 ] 109\t:info\t:write\t3\t:timeout\n";
    assert_reads_as(Format::JepsenLog, newer_log, &["109 invoke write nil 3 -", "109 info write nil 3 timeout"]);
    let history_txt = ":nemesis\t:info\t:add-server\t\"n5\"\n2\t:invoke\t:read\tnil\n2\t:fail\t:read\tnil\n";
    assert_reads_as(
        Format::JepsenLog,
        history_txt,
        &["nemesis info add-server nil \"n5\" -", "2 invoke read nil nil -", "2 fail read nil nil -"],
    );
}

#[test]
fn reads_the_json_of_elle_cli_and_of_jepsen_in_java() {
    let array = r#"[{"type":"invoke","value":[["w","x",2]],"process":0,"index":1},
        {"type":"ok","f":"txn","value":[["w","x",2]],"process":0,"index":2}]"#;
    assert_reads_as(Format::Json, array, &["0 invoke txn nil [[\"w\" \"x\" 2]] -", "0 ok txn nil [[\"w\" \"x\" 2]] -"]);
    let lines = "{\"process\":5,\"type\":\"INVOKE\",\"value\":0,\"f\":\"READ\",\"time\":1.6E12,\"index\":-1}\n\
                 {\"process\":5,\"type\":\"OK\",\"value\":63,\"f\":\"READ\",\"time\":1.600000000002E12,\"index\":-1}\n";
    let imported = assert_reads_as(Format::Ndjson, lines, &["5 invoke read nil nil -", "5 ok read nil 63 -"]);
    assert_eq!(imported.history.event(1).time, Duration::from_millis(2));
}

#[test]
fn elle_cli_array_follows_json_syntax_and_number_rules() {
    let write_op_json = |value: &str| format!(r#"{{"type":"invoke","f":"write","process":0,"value":{value}}}"#);
    let parse_values = |array: String| {
        let imported = read(array.as_bytes(), Some(Format::Json)).map_err(|error| error.to_string())?;
        Ok(imported.history.events().map(|event| event.value.to_string()).collect::<Vec<_>>().join(" "))
    };
    let write_of_1 = write_op_json("1");
    let line_1_error = |reason: &str| Err(format!("line 1: {reason}"));
    assert_eq!(parse_values(format!("[{write_of_1}, {}]", write_op_json("-2.00"))), Ok("1 -2".to_owned()));
    assert_eq!(parse_values(format!("[{}]", write_op_json("1.50"))), Ok("1.50".to_owned()));
    assert_eq!(
        parse_values(format!("[{write_of_1} {write_of_1}]")),
        line_1_error("expected `,` or `]` after an operation")
    );
    assert_eq!(parse_values(format!("[{write_of_1},]")), line_1_error("expected an object for an operation"));
    assert_eq!(parse_values(format!("[,{write_of_1}]")), line_1_error("expected an object for an operation"));
    assert_eq!(parse_values(format!("[{write_of_1}")), line_1_error("the file ends before the closing `]`"));
}

#[test]
fn reads_json_lines_without_an_index_as_ndjson_with_named_clients() {
    let lines = "{\"process\":\"client-0\",\"type\":\"invoke\",\"f\":\"read\"}\n\
                 {\"process\":\"client-0\",\"type\":\"ok\",\"f\":\"read\",\"value\":1}\n";
    let imported = read(lines.as_bytes(), None).unwrap();
    assert_eq!(imported.format, Format::Ndjson);
    assert_eq!(imported.history.operations().unwrap().len(), 1);
    assert!(imported.describe(&imported.reading).unwrap().ends_with("`client-0` is process 0"));
}

#[test]
fn reads_plume_and_awdit_sessions_without_real_time_order() {
    let expected = [
        "0 invoke txn nil [[\"w\" 0 1]] -",
        "0 ok txn nil [[\"w\" 0 1]] -",
        "1 invoke txn nil [[\"r\" 0 nil] [\"w\" 0 2]] -",
        "1 ok txn nil [[\"r\" 0 1] [\"w\" 0 2]] -",
    ];
    assert!(!assert_reads_as(Format::Plume, "w(0,1,0,0)\nr(0,1,1,7)\nw(0,2,1,7)\n", &expected).real_time);
    assert!(!assert_reads_as(Format::AwditTest, "w 0 1\n=====\nr 0 1\nw 0 2\n", &expected).real_time);
}

#[test]
fn matches_completions_to_invocations_without_processes() {
    let edn = "{:type :invoke :f :read :value [[:r 0 nil] [:r 1 nil]]} {:type :invoke :f :read :value [[:r 1 nil] [:r 0 nil]]}
        {:type :ok :f :read :value [[:r 1 5] [:r 0 nil]]} {:type :ok :f :read :value [[:r 0 6] [:r 1 nil]]}";
    let nemesis_event = "{:type :info :process :nemesis :f :start}";
    for (nemesis, nemesis_count) in [("", 0), (nemesis_event, 1)] {
        let imported = read(format!("{nemesis}{edn}").as_bytes(), None).unwrap();
        let processes: Vec<_> = imported.history.events().map(|event| event.process).collect();
        assert_eq!(
            processes[nemesis_count..],
            [0, 1, 1, 0].map(|process| Actor::Process(process + nemesis_count as u64))
        );
    }
}

#[test]
fn decompresses_gzip() {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(b"w(0,1,0,0)\n").unwrap();
    assert_eq!(read(&encoder.finish().unwrap()[..], None).unwrap().format, Format::Plume);
}

#[test]
fn errors_include_the_line_and_the_reason() {
    let error_message = |format, text: &[u8]| read(text, Some(format)).unwrap_err().to_string();
    let line = r#"{"index":0,"process":0,"type":"invoke","f":"read"}"#;
    let second_line_error =
        |second_line: &str| error_message(Format::Jsonl, format!("{line}\n{second_line}").as_bytes());
    assert_eq!(second_line_error("{\"f\":\"read\"}"), "line 2: `type` is empty; expected invoke, ok, fail or info");
    assert_eq!(second_line_error("{\"index\":1,\"index\":2}"), "line 2: duplicate field `index`");
    assert_eq!(second_line_error("{\"value\":[1}"), "line 2: expected `,` or `]`, found `}`");
    assert_eq!(
        error_message(Format::Edn, b"\n{:process 0 :type :invoke :f :write :value \"\xff\"}"),
        "line 2: `value` has U+FFFD or a byte that is not UTF-8, so a character is lost; save the file as UTF-8"
    );
    assert_eq!(error_message(Format::Edn, b"[{:type :ok :process 1}"), "line 1: the file ends before the closing `]`");
    assert_eq!(
        error_message(Format::Plume, b"w(1,2)"),
        "line 1: expected `r(key,value,session,transaction)` or `w(…)`, found `w(1,2)`"
    );
    assert_eq!(
        error_message(Format::Csv, b"index,time,process,node,type,f,key,value,error\n0,1,0,,invoke,read,,,\n1,2"),
        "line 3: the last line seems to be cut off; remove it, or add a line ending if it is complete"
    );
}

#[test]
fn reads_utf_16() {
    let event = r#"{"index":0,"process":0,"type":"invoke","f":"read","key":"ä"}"#;
    let utf16_bytes: Vec<u8> = event.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let bytes_with_bom = [b"\xff\xfe", &utf16_bytes[..]].concat();
    assert_eq!(read(&bytes_with_bom[..], None), read(event.as_bytes(), None));
    assert!(read(&bytes_with_bom[..bytes_with_bom.len() - 1], None).is_err());
}

#[test]
fn enforces_depth_length_and_memory_limits() {
    let deeply_nested_json = |opening_bracket: &str| format!("{{\"value\":{}", opening_bracket.repeat(1_000_000));
    for (format, text) in [
        (Format::Jsonl, deeply_nested_json("[")),
        (Format::Json, format!("[{}", deeply_nested_json("[") + &"]".repeat(1_000_000) + "}]")),
        (Format::Edn, format!("{{:value {} {} }}", "[".repeat(1_000_000), "]".repeat(1_000_000))),
        (Format::Edn, format!("{{:value {} 1}}", "#a ".repeat(1_000_000))),
        (Format::Edn, format!("{{:value {} 1}}", "#_ ".repeat(1_000_000))),
    ] {
        assert!(read(text.as_bytes(), Some(format)).unwrap_err().reason.contains("nested more than"), "{format}");
    }
    let limits = Limits { record_bytes: 1000, memory_bytes: 10_000, ..Limits::default() };
    for format in Format::ALL {
        let oversized_input = std::io::BufReader::new(std::io::repeat(b'{'));
        let result = read_with_limits(oversized_input, Some(format), limits);
        assert!(result.is_err(), "{format}");
    }
    let oversized_input =
        "{\"index\":0,\"process\":0,\"type\":\"info\",\"f\":\"x\",\"value\":[[],[],[]]}\n".repeat(1000);
    let result = read_with_limits(oversized_input.as_bytes(), Some(Format::Jsonl), limits);
    assert!(result.unwrap_err().reason.contains("memory"));
}

#[test]
fn format_names_round_trip() {
    for format in Format::ALL {
        assert_eq!(format.to_string().parse(), Ok(format));
    }
    assert!("xml".parse::<Format>().is_err());
}
