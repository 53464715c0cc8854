//! Recognizes netsplit's output by its contents.
//!
//! Older releases wrote no manifest, and CI artifacts often omit hidden files.

use std::fs;
use std::io::Read;
use std::path::Path;

use crate::untrusted;

/// The first line of a config that netsplit derives from the user's config.
pub const GENERATED_CONFIG_HEADER: &str = "# `netsplit grade` overwrites this file.";

// The beginnings of files. In a pattern, `*` matches any text and `#` matches a digit.
const PAGE: &str = "<!DOCTYPE html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta \
    http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; script-src";
const CAPSULE: &str = "{\n  \"what\": \"netsplit capsule\",";
const CAMPAIGN: &str = "{\n  \"what\": \"netsplit campaign\",";

/// The number of bytes that is enough to match the beginning of any file.
const HEAD_BYTES: u64 = 256;

/// A file that shows which command wrote in a directory: its name, its beginning, and that command's other files.
struct Marker(&'static str, &'static str, &'static [&'static str]);

const MARKERS: &[Marker] = &[
    Marker("capsule.json", CAPSULE, &["results.json", "history.jsonl", "finding.json"]),
    Marker("report.html", PAGE, &["report.md", "history.csv", "log.txt"]),
    // A run that cannot finish has only its log.
    Marker("log.txt", "  *#.###s * ", &[]),
    Marker("index.html", PAGE, &[]),
    Marker(
        "campaign.json",
        CAMPAIGN,
        &["campaign.lock", "code.json", "junit.xml", "results.json", "runs.jsonl", "summary.md", "triggers.json"],
    ),
    Marker("001.md", "# netsplit: ", &["###.md"]),
    Marker("junit.xml", "<?xml *\n<testsuites name=\"shortener\" ", &[]),
    Marker("junit.xml", "<?xml *\n<testsuites name=\"ping-pong\" ", &[]),
    Marker("compare.html", PAGE, &["compare.csv", "metrics.csv", "staleness.csv"]),
    Marker("runs.csv", "system,seed,", &["#*-*-###.jsonl", "#*-*-####.jsonl"]),
    Marker("matrix.csv", "system,nemesis,workloads,", &["matrix.html", "matrix.md", "messages.csv"]),
    Marker("gallery.csv", "exhibit,system,checker,", &["README.md"]),
    Marker("servers.csv", "system,version,date,faults,", &["servers.md"]),
    Marker("zoo.csv", "bug,twin,workload,", &["zoo.md"]),
    Marker("raft.html", PAGE, &["cache.html", "commit.html", "failover.html", "merge.html", "quorum.html"]),
    Marker(
        "raft.json",
        CAPSULE,
        &["cache*.json", "commit*.json", "failover*.json", "merge*.json", "quorum*.json", "raft*.json"],
    ),
];

/// Returns whether a file with this content is netsplit's, whatever its name.
pub(super) fn identifies_itself(content: &[u8]) -> bool {
    [PAGE, CAPSULE, GENERATED_CONFIG_HEADER].iter().any(|beginning| content.starts_with(beginning.as_bytes()))
}

pub(super) fn file_identifies_itself(file: &Path) -> bool {
    identifies_itself(&read_head(file))
}

/// Returns the names of the files in `dir` that a marker shows to be netsplit's output.
pub(super) fn earlier_output(dir: &Path) -> Vec<String> {
    let is_present =
        |Marker(name, beginning, _): &&Marker| matches(format!("{beginning}*").as_bytes(), &read_head(&dir.join(name)));
    let markers = MARKERS.iter().filter(is_present);
    let patterns: Vec<&str> =
        markers.flat_map(|Marker(name, _, others)| others.iter().chain([name])).copied().collect();

    // `compare` stores the history of an example next to the directory of its report.
    let is_example = |name: &str| {
        let report_dir = name.strip_suffix(".jsonl").filter(|_| patterns.contains(&"compare.html"));
        report_dir.is_some_and(|report_dir| file_identifies_itself(&dir.join(report_dir).join("report.html")))
    };
    let is_output =
        |name: &String| patterns.iter().any(|pattern| matches(pattern.as_bytes(), name.as_bytes())) || is_example(name);
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let files = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_file()));
    files.filter_map(|entry| entry.file_name().into_string().ok()).filter(is_output).collect()
}

/// Returns the beginning of a regular file, or nothing for any other path.
fn read_head(file: &Path) -> Vec<u8> {
    let mut head = Vec::new();
    if !file.is_symlink() {
        let _unreadable = untrusted::open(file).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
    }
    head
}

fn matches(pattern: &[u8], text: &[u8]) -> bool {
    match (pattern, text) {
        ([b'*', rest @ ..], _) => (0..=text.len()).any(|start| matches(rest, &text[start..])),
        ([b'#', rest @ ..], [b'0'..=b'9', text @ ..]) => matches(rest, text),
        ([expected, rest @ ..], [actual, text @ ..]) => expected == actual && matches(rest, text),
        _ => pattern.is_empty() && text.is_empty(),
    }
}
