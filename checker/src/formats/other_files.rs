//! Files that people take for histories: what they are, and which one to name instead.

/// The first bytes of files that hold no text, with what they are and what to do.
const BINARY: [(&[u8], &str); 9] = [
    (b"PK\x03\x04", "a zip archive or an Excel workbook; extract it, or save the sheet as CSV"),
    (b"\xd0\xcf\x11\xe0", "an old Excel workbook; save the sheet as CSV"),
    (b"\xfd7zXZ", "compressed with xz; decompress it with `xz -dk`, or use gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; decompress it with `zstd -dk`, or use gzip"),
    (b"BZh", "compressed with bzip2; decompress it with `bzip2 -dk`, or use gzip"),
    (b"JEPSEN", "a binary `test.jepsen` file; check the history.edn in the same directory"),
    (b"SQLite format 3", "an SQLite database; export the table of operations as CSV"),
    (b"PAR1", "a Parquet file; export it as CSV"),
    (b"%PDF", "a PDF"),
];

/// The first line of a script in Python that makes a table of something else.
const TABLE: &str = "import csv, json, re, sys; table = csv.writer(sys.stdout); \
    table.writerow([\"start\", \"end\", \"client\", \"f\", \"key\", \"value\"])";

/// The rest of it where the file does not hold what was read.
const BY_CLIENT: &str = "begun, value = time.time_ns(), store.get(key)  # or put\n\
    table.writerow([begun, time.time_ns(), me, \"read\", key, value])";

/// Files that hold operations in a form that leaves open what was read and written, with the rest of the script; the names of
/// attributes are those of whoever wrote them.
const SCRIPTS: [(&str, &str); 7] = [
    (
        "this is an operations.json from etcd's robustness tests, which contains more than reads and writes",
        "all = json.loads(\"[\" + re.sub(r\"(?m)}\\s*^{\", \"},{\", sys.stdin.read()) + \"]\")\n\
         for o in all: [table.writerow([o[\"Call\"], o[\"Return\"], o[\"ClientId\"], \"write\", p[\"Put\"][\"Key\"], \
         p[\"Put\"][\"Value\"][\"Value\"]]) for p in (o[\"Input\"][\"Txn\"] or {}).get(\"OperationsOnSuccess\") or []]  # and reads",
    ),
    (
        "these are OpenTelemetry spans",
        "spans = [s for r in json.load(sys.stdin)[\"resourceSpans\"] for g in r[\"scopeSpans\"] for s in g[\"spans\"]]\n\
         for s in spans: a = {t[\"key\"]: [*t[\"value\"].values()][0] for t in s[\"attributes\"]}; \
         table.writerow([s[\"startTimeUnixNano\"], s[\"endTimeUnixNano\"], a.get(\"client\"), a[\"op\"], a[\"key\"], a[\"value\"]])",
    ),
    (
        "these are Jaeger traces",
        "spans = [s for t in json.load(sys.stdin)[\"data\"] for s in t[\"spans\"]]\n\
         for s in spans: a = {t[\"key\"]: t[\"value\"] for t in s[\"tags\"]}; \
         table.writerow([s[\"startTime\"], s[\"startTime\"] + s[\"duration\"], a.get(\"client\"), a[\"op\"], a[\"key\"], a[\"value\"]])",
    ),
    (
        "this looks like an access log, which lacks the values that were read and written. If it is a \
         history, set --input-format. Otherwise, record a history in the client",
        BY_CLIENT,
    ),
    (
        "these are Porcupine events, in which a call and its return share an ID",
        "events = json.load(sys.stdin); \
         ends = {e[\"Id\"]: (at, e[\"Value\"][\"Value\"]) for at, e in enumerate(events) if e[\"Kind\"]}\n\
         for at, e in enumerate(events): e[\"Kind\"] or table.writerow([at, ends[e[\"Id\"]][0], e[\"ClientId\"], \
         e[\"Value\"][\"Op\"], e[\"Value\"][\"Key\"], ends[e[\"Id\"]][1] or e[\"Value\"][\"Value\"]])",
    ),
    (
        "these are OpenTelemetry spans from a console exporter",
        "spans = json.loads(\"[\" + re.sub(r\"(?m)}\\s*^{\", \"},{\", sys.stdin.read()) + \"]\")\n\
         for s in spans: a = s[\"attributes\"]; table.writerow([s[\"start_time\"], s[\"end_time\"], a.get(\"client\"), \
         a[\"op\"], a[\"key\"], a[\"value\"]])",
    ),
    (
        "these are load test results, which have latencies but not the values that were read. Record a \
         history in the client",
        BY_CLIENT,
    ),
];

/// How the results of `JMeter`, k6 and Locust begin.
const LOAD_TESTS: [&str; 5] = [
    "timeStamp,elapsed,label,",
    "metric_name,timestamp,metric_value,",
    "{\"type\":\"Metric\",",
    "{\"metric\":\"",
    "Type,Name,Request Count,",
];

/// What a file that begins with `first` is, if it is known and no history.
pub(super) fn named(first: &[u8]) -> Option<String> {
    let binary = BINARY.iter().find(|(magic, _)| first.starts_with(magic)).map(|(_, what)| *what);
    let text = String::from_utf8_lossy(first);
    let named = binary.or_else(|| other_text(&text)).map(|what| format!("this file is not a history; it is {what}"));
    named.or_else(|| {
        let index = operations(&text)?;
        Some(format!("{}. Three lines of Python produce a CSV history:\n{}", SCRIPTS[index].0, scripts().nth(index)?))
    })
}

/// Returns the complete text of each of [`SCRIPTS`].
pub(super) fn scripts() -> impl Iterator<Item = String> {
    SCRIPTS.iter().map(|(_, script)| format!("{TABLE}\n{script}"))
}

/// The same of files of text, which else are read as EDN or JSON.
fn other_text(first: &str) -> Option<&'static str> {
    let begin = first.trim_start_matches('\u{feff}').trim_start();
    let names: Vec<&str> = super::json_scan::members(begin).into_iter().map(|(name, _)| name).collect();
    if begin.starts_with("{:") && begin.contains(":valid?") && !begin.contains(":type") {
        Some("the results file of a Jepsen test; check the history.edn in the same directory")
    } else if names.starts_with(&["what", "netsplit"]) {
        Some("a netsplit capsule; run it with `netsplit replay`, or check the history.jsonl in the same directory")
    } else if begin.starts_with("{'") || begin.starts_with("[{'") {
        Some("a printed Python dict or list; write it with `json.dump`")
    } else if is_printed_by_go(begin) {
        Some("a printed Go struct; write it with `json.Marshal`")
    } else if is_printed(begin) {
        Some("a printed data structure; write it as JSON with `json.dumps` or `JSON.stringify`")
    } else if begin.starts_with('<') {
        Some("an HTML or XML document")
    } else {
        None
    }
}

/// Whether it begins with the name of a field and its value, neither in quotes: `{ClientId:0 …` or `main.Op{ClientId:0, …`.
fn is_printed_by_go(begin: &str) -> bool {
    let begin = begin.trim_start_matches(['[', '&']);
    let (of, fields) = begin.split_once('{').unwrap_or_default();
    let is_type =
        of.is_empty() || of.contains('.') && of.chars().all(|c| c.is_alphanumeric() || matches!(c, '.' | '_'));
    let fields = if is_type { fields } else { "" };
    let name = fields.split(':').next().unwrap_or_default();
    fields.contains(':') && name.starts_with(char::is_uppercase) && name.chars().all(char::is_alphanumeric)
}

/// Whether it begins with a structure as other languages print them: `{ start: 1`, `{:start=>1`, `%{start: 1`, `Op(start=1`,
/// `Op{start=1` or `Op { start: 1`.
fn is_printed(begin: &str) -> bool {
    let word = |text: &str| text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    let is_field = |text: &str, signs: &[&str]| {
        let rest = &text[word(text)..];
        text.starts_with(char::is_alphabetic) && signs.iter().any(|sign| rest.starts_with(sign))
    };
    let name = word(begin);
    let inside = begin[name..].trim_start().strip_prefix(['{', '(', '[']).unwrap_or_default().trim_start();
    if name > 0 {
        return begin.starts_with(char::is_alphabetic) && is_field(inside, &["=", ": "]);
    }
    let ruby = begin.strip_prefix("{:").is_some_and(|fields| is_field(fields, &["=>"]));
    let fields = begin.strip_prefix('%').unwrap_or(begin).strip_prefix('{').unwrap_or_default().trim_start();
    ruby || is_field(fields, &[": "])
}

/// Which of [`SCRIPTS`] a file needs.
fn operations(first: &str) -> Option<usize> {
    let begin = first.trim_start_matches('\u{feff}').trim_start();
    if LOAD_TESTS.iter().any(|results| begin.starts_with(results)) {
        return Some(6);
    }
    if begin.starts_with(['{', '[']) {
        let holds = |name: &str| begin.contains(&format!("\"{name}\""));
        return if holds("Input") && holds("LeaseGrant") {
            Some(0)
        } else if holds("ClientId") && holds("Kind") && holds("Id") {
            Some(4)
        } else if holds("resourceSpans") {
            Some(1)
        } else if holds("span_id") && holds("attributes") {
            Some(5)
        } else {
            (holds("traceID") && holds("spans")).then_some(2)
        };
    }
    // ADDRESS - USER [TIME] "GET /path HTTP/1.1" 200 12
    let (_, request) = begin.lines().next()?.split_once("] \"")?;
    let (request, rest) = request.split_once('"')?;
    let is_answered = rest.split_ascii_whitespace().next().is_some_and(|status| status.parse::<u16>().is_ok());
    (request.contains(" HTTP/") && is_answered).then_some(3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_structures_are_known() {
        for printed in [
            "{ start: 1, end: 2 }",
            "{:start=>1}",
            "%{start: 1}",
            "Op(start=1, end=2)",
            "Op{start=1}",
            "Op { start: 1 }",
            "Op[start=1]",
        ] {
            assert!(is_printed(printed), "{printed}");
        }
        for other in [
            "{:type :invoke}",
            "{\"start\": 1}",
            "r(1,2,3,4)",
            "start,end",
            "INFO [jepsen node n1] x",
            "client=1 op=write",
            "[1 2]",
            "",
        ] {
            assert!(!is_printed(other), "{other}");
        }
    }

    #[test]
    fn results_of_load_tests_are_no_histories() {
        let jmeter = "timeStamp,elapsed,label,responseCode\n1714564800123,12,PUT x,200\n";
        assert!(named(jmeter.as_bytes()).unwrap().starts_with("these are load test results"));
        assert_eq!(named(b"start,elapsed,f,value\n"), None);
    }
}
