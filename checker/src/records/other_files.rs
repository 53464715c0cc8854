//! Recognizes files that are often mistaken for histories, and suggests a fix for each type.

/// The magic numbers of binary formats, each with a description and a suggested fix.
const BINARY_FORMATS: [(&[u8], &str); 9] = [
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

/// The first line of every Python conversion script. It writes the CSV header.
const SCRIPT_PRELUDE: &str = "import csv, json, re, sys; table = csv.writer(sys.stdout); \
    table.writerow([\"start\", \"end\", \"client\", \"f\", \"key\", \"value\"])";

/// The script body for files that do not contain the values that were read. It shows how to record a history in the
/// client.
const RECORD_IN_CLIENT_SCRIPT: &str = "begun, value = time.time_ns(), store.get(key)  # or put\n\
    table.writerow([begun, time.time_ns(), me, \"read\", key, value])";

/// Formats that netsplit recognizes but cannot read, because they do not identify the reads and writes. Each entry has
/// a description of the format and a Python script that converts it to CSV. Users may need to adapt the attribute
/// names in the script to their application.
const CONVERSION_SCRIPTS: [(&str, &str); 7] = [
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
        RECORD_IN_CLIENT_SCRIPT,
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
        RECORD_IN_CLIENT_SCRIPT,
    ),
];

/// The prefixes of result files from `JMeter`, k6 and Locust.
const LOAD_TEST_PREFIXES: [&str; 5] = [
    "timeStamp,elapsed,label,",
    "metric_name,timestamp,metric_value,",
    "{\"type\":\"Metric\",",
    "{\"metric\":\"",
    "Type,Name,Request Count,",
];

/// Returns an error message if `prefix` is the start of a known binary format.
pub(super) fn describe_binary_file(prefix: &[u8]) -> Option<String> {
    BINARY_FORMATS.iter().find(|(magic, _)| prefix.starts_with(magic)).map(|(_, description)| refusal(description))
}

fn refusal(description: &str) -> String {
    format!("this file is not a history; it is {description}")
}

/// Returns an error message if the text that starts with `prefix` is of a known type that is not a history.
pub(super) fn describe_non_history(prefix: &str) -> Option<String> {
    describe_text_file(prefix).map(refusal).or_else(|| {
        let index = find_conversion_script(prefix)?;
        Some(format!(
            "{}. Three lines of Python produce a CSV history:\n{}",
            CONVERSION_SCRIPTS[index].0,
            conversion_scripts().nth(index)?
        ))
    })
}

/// Returns the complete text of each of [`CONVERSION_SCRIPTS`].
pub(super) fn conversion_scripts() -> impl Iterator<Item = String> {
    CONVERSION_SCRIPTS.iter().map(|(_, script)| format!("{SCRIPT_PRELUDE}\n{script}"))
}

/// Describes a text file that is not a history but would otherwise be parsed as EDN or JSON.
fn describe_text_file(prefix: &str) -> Option<&'static str> {
    let content = prefix.trim_start();
    let names: Vec<&str> = super::json_scan::top_level_fields(content).into_iter().map(|(name, _)| name).collect();
    if content.starts_with("{:") && content.contains(":valid?") && !content.contains(":type") {
        Some("the results file of a Jepsen test; check the history.edn in the same directory")
    } else if names.starts_with(&["what", "netsplit"]) {
        Some("a netsplit capsule; run it with `netsplit replay`, or check the history.jsonl in the same directory")
    } else if content.starts_with("{'") || content.starts_with("[{'") {
        Some("a printed Python dict or list; write it with `json.dump`")
    } else if is_printed_go_struct(content) {
        Some("a printed Go struct; write it with `json.Marshal`")
    } else if is_printed_struct(content) {
        Some("a printed data structure; write it as JSON with `json.dumps` or `JSON.stringify`")
    } else if content.starts_with('<') {
        Some("an HTML or XML document")
    } else {
        None
    }
}

/// Returns whether the text starts like a printed Go struct: `{ClientId:0 …` or `main.Op{ClientId:0, …`.
fn is_printed_go_struct(content: &str) -> bool {
    let content = content.trim_start_matches(['[', '&']);
    let (type_name, fields) = content.split_once('{').unwrap_or_default();
    let is_type = type_name.is_empty()
        || type_name.contains('.') && type_name.chars().all(|c| c.is_alphanumeric() || matches!(c, '.' | '_'));
    let fields = if is_type { fields } else { "" };
    let name = fields.split(':').next().unwrap_or_default();
    fields.contains(':') && name.starts_with(char::is_uppercase) && name.chars().all(char::is_alphanumeric)
}

/// Returns whether the text starts like a printed struct from another language: `{ start: 1`, `{:start=>1`,
/// `%{start: 1`, `Op(start=1`, `Op{start=1` or `Op { start: 1`.
fn is_printed_struct(content: &str) -> bool {
    let identifier_len = |text: &str| text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    let is_field = |text: &str, separators: &[&str]| {
        let rest = &text[identifier_len(text)..];
        text.starts_with(char::is_alphabetic) && separators.iter().any(|separator| rest.starts_with(separator))
    };
    let name_len = identifier_len(content);
    let body = content[name_len..].trim_start().strip_prefix(['{', '(', '[']).unwrap_or_default().trim_start();
    if name_len > 0 {
        return content.starts_with(char::is_alphabetic) && is_field(body, &["=", ": "]);
    }
    let is_ruby_hash = content.strip_prefix("{:").is_some_and(|fields| is_field(fields, &["=>"]));
    let fields = content.strip_prefix('%').unwrap_or(content).strip_prefix('{').unwrap_or_default().trim_start();
    is_ruby_hash || is_field(fields, &[": "])
}

/// Returns the index of the entry in [`CONVERSION_SCRIPTS`] that applies to the file, if any.
fn find_conversion_script(prefix: &str) -> Option<usize> {
    let content = prefix.trim_start();
    if LOAD_TEST_PREFIXES.iter().any(|marker| content.starts_with(marker)) {
        return Some(6);
    }
    if content.starts_with(['{', '[']) {
        let has_field = |name: &str| content.contains(&format!("\"{name}\""));
        return if has_field("Input") && has_field("LeaseGrant") {
            Some(0)
        } else if has_field("ClientId") && has_field("Kind") && has_field("Id") {
            Some(4)
        } else if has_field("resourceSpans") {
            Some(1)
        } else if has_field("span_id") && has_field("attributes") {
            Some(5)
        } else {
            (has_field("traceID") && has_field("spans")).then_some(2)
        };
    }
    // An access log line has the form `ADDRESS - USER [TIME] "GET /path HTTP/1.1" 200 12`.
    let (_, request) = content.lines().next()?.split_once("] \"")?;
    let (request, rest) = request.split_once('"')?;
    let has_status_code = rest.split_ascii_whitespace().next().is_some_and(|status| status.parse::<u16>().is_ok());
    (request.contains(" HTTP/") && has_status_code).then_some(3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_printed_structs() {
        for text in [
            "{ start: 1, end: 2 }",
            "{:start=>1}",
            "%{start: 1}",
            "Op(start=1, end=2)",
            "Op{start=1}",
            "Op { start: 1 }",
            "Op[start=1]",
        ] {
            assert!(is_printed_struct(text), "{text}");
        }
        for non_struct_text in [
            "{:type :invoke}",
            "{\"start\": 1}",
            "r(1,2,3,4)",
            "start,end",
            "INFO [jepsen node n1] x",
            "client=1 op=write",
            "[1 2]",
            "",
        ] {
            assert!(!is_printed_struct(non_struct_text), "{non_struct_text}");
        }
    }

    #[test]
    fn rejects_load_test_results() {
        let jmeter_csv = "timeStamp,elapsed,label,responseCode\n1714564800123,12,PUT x,200\n";
        assert!(describe_non_history(jmeter_csv).unwrap().starts_with("these are load test results"));
        assert_eq!(describe_non_history("start,elapsed,f,value\n"), None);
    }
}
