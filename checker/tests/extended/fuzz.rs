//! A short, deterministic fuzz test. No input file may make a parser panic, hang or exhaust memory, and no history may
//! do so to a checker. `checker/fuzz` fuzzes more extensively.

use std::time::Duration;

use netsplit_checker::formats::{self, Format, Limits};
use netsplit_checker::linearizable::Options;
use netsplit_checker::{Actor, Event, History, Kind, Value, judge};

/// One small sample file per format, which exercises most of that parser's features.
const SEED_FILES: [(Format, &str); 8] = [
    (
        Format::Jsonl,
        "{\"index\":0,\"time\":5,\"process\":0,\"node\":\"n1\",\"type\":\"invoke\",\"f\":\"cas\",\"key\":\"k\",\"value\":[1,2.5e3]}\n\
         {\"index\":1,\"process\":\"nemesis\",\"type\":\"info\",\"f\":\"cut\",\"value\":{\"$map\":[[1,{\"$number\":\"1/2\"}]]}}\n\
         {\"index\":2,\"process\":0,\"type\":\"fail\",\"f\":\"cas\",\"error\":\"\\ud83d\\ude00 \\n\"}\n",
    ),
    (
        Format::Csv,
        "index,time,process,node,type,f,key,value,error\n0,0,0,n1,invoke,write,\"\"\"k\"\"\",\"[1,{\"\"a\"\":2}]\",\n\
         1,9,nemesis,,info,cut,,,\"a \"\"b\"\"\nc\"\n",
    ),
    (
        Format::Edn,
        "; c\n[{:type :invoke, :f :read, :process 0, :value [[:r :x nil] #{1 2} (3)]}\n#jepsen.history.Op{:type :ok :f :read \
         :process 0 :value {1 \\a, \"x\\u0041\" -1.5e3, :y 1/2 :z ##Inf} :error [:t #_ x \"b\"]}]",
    ),
    (
        Format::JepsenLog,
        "INFO  jepsen.core - x\nINFO  jepsen.util - 0\t:invoke\t:cas\t[3 0]\nINFO  jepsen.util - :nemesis\t:info\t:start\t\"Cut \
         {:n2 #{:n5}}\"\nINFO jepsen.util: [ 12 ] 0\t:info\t:cas\t:timed-out\n",
    ),
    (
        Format::Json,
        "[{\"type\":\"invoke\",\"f\":\"txn\",\"value\":[[\"w\",\"x\",2]],\"process\":0},\n{\"type\":\"ok\",\"f\":\"txn\",\
         \"value\":[[\"w\",\"x\",2]],\"process\":0}]",
    ),
    (
        Format::Ndjson,
        "{\"process\":1,\"type\":\"INVOKE\",\"value\":0,\"f\":\"READ\",\"time\":1.6E12}\n{\"process\":1,\"type\":\"OK\",\"value\":6,\
         \"f\":\"READ\",\"time\":-1e400}\n",
    ),
    (Format::Plume, "w(1,0,0,0)\nr(1,0,1,1)\nw(1,2,1,-1)\n"),
    (Format::AwditTest, "w 0 1\n-----\nr 0 1\n=====\nr 0 99999999999999999999\n"),
];

/// Byte sequences that are likely to trip up a parser.
const TRICKY_FRAGMENTS: [&[u8]; 24] = [
    b"\"",
    b"\\",
    b"{",
    b"}",
    b"[",
    b"]",
    b"(",
    b")",
    b"#",
    b"#_",
    b"##",
    b"\\u",
    b"\\ud800",
    b"\n",
    b"\t",
    b"\0",
    b"\xff",
    b"\xe2\x82",
    b"-1",
    b"99999999999999999999999999",
    b"1e999999999",
    b":",
    b",",
    b";",
];

/// A deterministic random number generator (`SplitMix64`, Steele et al. 2014).
struct Rng(u64);

impl Rng {
    /// Returns a random number in `0..bound`, or 0 if `bound` is 0.
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % u64::try_from(bound.max(1)).expect("fits")).expect("fits")
    }

    fn mutate(&mut self, bytes: &mut Vec<u8>) {
        let start = self.below(bytes.len() + 1);
        let range_end = start + self.below(bytes.len() - start + 1).min(40);
        let replacement = match self.below(5) {
            0 => Vec::new(),
            1 => vec![u8::try_from(self.below(256)).expect("a byte")],
            2 => TRICKY_FRAGMENTS[self.below(TRICKY_FRAGMENTS.len())].repeat(1 + self.below(200)),
            3 => bytes[start..range_end].repeat(2),
            _ => TRICKY_FRAGMENTS[self.below(TRICKY_FRAGMENTS.len())].to_vec(),
        };
        let end = if self.below(2) == 0 { start } else { range_end };
        bytes.splice(start..end, replacement);
    }
}

/// Parses `bytes` as `format`, and returns whether parsing succeeded. Asserts that a parsed history survives a write
/// and read round trip.
fn parse_and_round_trip(bytes: &[u8], format: Option<Format>) -> bool {
    let limits = Limits { record_bytes: 1 << 16, depth: 64, memory_bytes: 1 << 20, ..Limits::default() };
    let Ok(imported) = formats::read_with_limits(bytes, format, limits) else { return false };
    let _ = imported.find_defect(true);
    let _ = judge::Interpretation::new("independent-cas-register", None, &imported.history);
    let mut serialized = Vec::new();
    formats::write(Format::Jsonl, &imported.history, &mut serialized).expect("writing to a vector cannot fail");
    let reparsed = formats::read(&serialized[..], Some(Format::Jsonl)).expect("a written history can be read back");
    assert_eq!(reparsed.history, imported.history, "{format:?}: {}", String::from_utf8_lossy(bytes));
    true
}

#[test]
fn detects_the_format_of_each_seed_file() {
    for (format, text) in SEED_FILES {
        assert_eq!(formats::read(text.as_bytes(), None).map(|imported| imported.format), Ok(format), "{format}");
    }
}

#[test]
fn mutated_files_are_parsed_or_rejected() {
    for (format, text) in SEED_FILES {
        let mut rng = Rng(1);
        let mut parsed_count = 0;
        for _ in 0..2000 {
            let mut bytes = text.as_bytes().to_vec();
            for _ in 0..=rng.below(4) {
                rng.mutate(&mut bytes);
            }
            parsed_count += u32::from(parse_and_round_trip(&bytes, Some(format)));
            parse_and_round_trip(&bytes, None);
        }
        // If every file were rejected, the test would cover only the start of each parser.
        assert!((20..2000).contains(&parsed_count), "{format}: {parsed_count} of 2000 were read");
    }
}

#[test]
fn random_bytes_are_parsed_or_rejected() {
    let mut rng = Rng(2);
    for _ in 0..4000 {
        let length = rng.below(200);
        let bytes: Vec<u8> = (0..length).map(|_| u8::try_from(rng.below(256)).unwrap()).collect();
        parse_and_round_trip(&bytes, None);
        parse_and_round_trip(&bytes, Some(Format::ALL[rng.below(8)]));
        let with_gzip_header = [b"\x1f\x8b\x08\0".as_slice(), &bytes].concat();
        parse_and_round_trip(&with_gzip_header, None);
    }
}

#[test]
fn an_empty_file_is_an_empty_history_only_with_an_explicit_format() {
    assert_eq!(formats::read(&b""[..], None).unwrap_err().line, 1);
    for format in Format::ALL {
        let imported = formats::read(&b""[..], Some(format));
        // A CSV file must have a header.
        assert_eq!(imported.is_err(), format == Format::Csv, "{format}");
    }
}

/// The operation names that the checkers recognize, plus one unknown name.
const OPERATIONS: [&str; 31] = [
    "read",
    "write",
    "cas",
    "claim",
    "create",
    "delete",
    "get",
    "put",
    "append",
    "add",
    "inc",
    "decrement",
    "enqueue",
    "dequeue",
    "drain",
    "acquire",
    "release",
    "generate",
    "transfer",
    "txn",
    "txn",
    "send",
    "poll",
    "swap",
    "bid",
    "announce",
    "join",
    "leave",
    "submit",
    "act",
    "strange",
];

impl Rng {
    /// Generates a random value, which may or may not be meaningful to a model.
    fn random_value(&mut self, depth: usize) -> Value {
        let extremes = [i64::MIN, -1, 0, 1, 2, i64::MAX];
        match self.below(if depth == 0 { 6 } else { 10 }) {
            0 => Value::Nil,
            1 => Value::Bool(true),
            2 => Value::Int(extremes[self.below(extremes.len())]),
            3 => Value::Int(i64::try_from(self.below(4)).expect("small")),
            4 => Value::Number("1e999999999".into()),
            5 => Value::text(["x", "r", "w", "append", ""][self.below(5)]),
            6 => Value::map(
                (0..self.below(3)).map(|_| (self.random_value(0), self.random_value(depth - 1))).collect::<Vec<_>>(),
            ),
            7 => Value::refused(self.random_value(depth - 1)),
            8 => {
                let random_micro_op = |rng: &mut Rng| {
                    let f = ["r", "w", "append", "read", "write"][rng.below(5)];
                    Value::list([Value::text(f), rng.random_value(0), rng.random_value(1)])
                };
                Value::list((0..self.below(4)).map(|_| random_micro_op(self)).collect::<Vec<_>>())
            }
            _ => Value::list((0..self.below(4)).map(|_| self.random_value(depth - 1)).collect::<Vec<_>>()),
        }
    }

    /// Generates a history on three processes in which most invocations and completions pair up.
    fn random_history(&mut self) -> History {
        let operation_names: Vec<&str> =
            (0..=self.below(3)).map(|_| OPERATIONS[self.below(OPERATIONS.len())]).collect();
        let mut in_flight: [Option<(&str, Value, Value)>; 3] = [None, None, None];
        let mut history = History::default();
        for index in 0..self.below(24) as u64 {
            let process = self.below(3);
            let (kind, (f, key, value)) = if let Some((f, key, request)) = in_flight[process].take() {
                let kind = [Kind::Ok, Kind::Ok, Kind::Ok, Kind::Fail, Kind::Info, Kind::Invoke][self.below(6)];
                let value = if self.below(3) == 0 { request } else { self.random_value(3) };
                (kind, (f, key, value))
            } else {
                let key = if self.below(2) == 0 { Value::Nil } else { self.random_value(1) };
                let request = (operation_names[self.below(operation_names.len())], key, self.random_value(3));
                in_flight[process] = Some(request.clone());
                (Kind::Invoke, request)
            };
            history.push(Event {
                index,
                key: &key,
                value: &value,
                ..Event::new(Actor::Process(process as u64), kind, f)
            });
        }
        history
    }
}

#[test]
fn checkers_are_deterministic_and_never_panic_on_random_histories() {
    let limits = netsplit_checker::Limits { states: 2_000, bytes: 16 << 20, time: Duration::from_secs(10) };
    let options = Options { limits, ..Options::default() };
    let mut rng = Rng(3);
    let (mut valid_count, mut invalid_count) = (0, 0);
    for _ in 0..1500 {
        let history = rng.random_history();
        for model in judge::model_names() {
            let result = judge::judge(model, None, &history, options).expect("a known model");
            assert_eq!(judge::judge(model, None, &history, options), Ok(result.clone()), "{model}: {history:?}");
            valid_count += u32::from(result.verdict == netsplit_checker::Verdict::VALID);
            invalid_count += u32::from(result.verdict.is_invalid());
        }
    }
    // If every history were rejected, the test would cover only decoding.
    assert!(valid_count > 200 && invalid_count > 200, "{valid_count} valid, {invalid_count} invalid");
}
