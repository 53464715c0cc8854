//! Recognizes netsplit's output by its contents.
//!
//! Older releases wrote no manifest, and CI artifacts often omit hidden files.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::Path;

use crate::untrusted;

/// The first line of a config that netsplit derives from the user's config.
pub const GENERATED_CONFIG_HEADER: &str = "# `netsplit grade` overwrites this file.";

/// The last line of `report.md`, which is its only text that `report.html` lacks.
pub const PAGE_REFERENCE: &str = "Open [report.html](report.html) in a browser for all events and the statistics.\n";

// The beginnings of files. In a pattern, `*` matches any text, `@` matches a number, and `~` matches any spaces.
pub(super) const PAGE: &str = "<!DOCTYPE html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta \
    http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; script-src";
const CAPSULE: &str = "{\n  \"what\": \"netsplit capsule\",";
const CAMPAIGN: &str = "{\n  \"what\": \"netsplit campaign\",";

/// The number of bytes that is enough to match the beginning of any file.
const HEAD_BYTES: u64 = 1024;

/// The maximum size of a report that is compared with its page.
const MAX_REPORT_BYTES: u64 = 64 << 20;

const HISTORY: &str = "{\"index\":@,\"time\":";
const LOG: &str = "~@.@s * INFO ";
const JUNIT: &str = "<?xml *\n<testsuites name=";
const TEXT: &str = "# *netsplit";

/// The files that each command writes, as pairs of a name and a beginning. The files of a command count only if its
/// first file is present.
const OUTPUTS: &[&[(&str, &str)]] = &[
    &[
        ("capsule.json", CAPSULE),
        ("results.json", "{\n  \"overall\": "),
        ("history.jsonl", HISTORY),
        ("history.csv", "index,time,process,node,type,"),
        ("finding.json", "{\n  \"signature\": "),
    ],
    &[("report.html", PAGE), ("report.md", ""), ("figure.svg", "<svg class=\"account\" ")],
    // A run that cannot finish has only its log.
    &[("log.txt", LOG)],
    &[("log.txt", "~@.@s * WARN ")],
    &[
        ("campaign.json", CAMPAIGN),
        ("index.html", PAGE),
        ("code.json", "{\n  \"commit\": "),
        ("junit.xml", JUNIT),
        ("results.json", "{\n  \"what\": \"netsplit campaign results\""),
        ("runs.jsonl", "{\"number\":"),
        ("session.json", "{\n  \"skipped\": "),
        ("summary.md", TEXT),
        ("triggers.json", "["),
    ],
    &[("001.md", "# netsplit: "), ("@.md", "# netsplit: ")],
    &[("junit.xml", "<?xml *\n<testsuites name=\"shortener\" ")],
    &[("junit.xml", "<?xml *\n<testsuites name=\"ping-pong\" ")],
    &[
        ("compare.html", PAGE),
        ("compare.csv", "system,"),
        ("metrics.csv", "system,region,metric,"),
        ("staleness.csv", "system,from_ms,"),
        ("*-*.jsonl", HISTORY),
    ],
    &[("runs.csv", "system,workload,nemesis,seed,verdict,guarantees,")],
    &[("runs.csv", "system,seed,"), ("@-*-@.jsonl", HISTORY)],
    &[
        ("matrix.csv", "system,nemesis,workloads,"),
        ("matrix.html", PAGE),
        ("matrix.json", "{\n  \"what\": \"netsplit matrix\","),
        ("matrix.md", TEXT),
        ("messages.csv", "system,nodes,operations,"),
    ],
    &[("gallery.csv", "exhibit,system,checker,"), ("README.md", TEXT)],
    &[("servers.csv", "system,version,date,faults,"), ("servers.md", TEXT)],
    &[("zoo.csv", "bug,twin,workload,"), ("zoo.md", TEXT)],
    &[
        ("raft.html", PAGE),
        ("cache.html", PAGE),
        ("commit.html", PAGE),
        ("failover.html", PAGE),
        ("merge.html", PAGE),
        ("quorum.html", PAGE),
    ],
    &[("raft.json", CAPSULE), ("*.json", CAPSULE)],
];

/// Returns whether a file with this content is netsplit's, whatever its name.
pub(super) fn identifies_itself(content: &[u8]) -> bool {
    [PAGE, CAPSULE, GENERATED_CONFIG_HEADER].iter().any(|beginning| content.starts_with(beginning.as_bytes()))
}

pub(super) fn file_identifies_itself(file: &Path) -> bool {
    identifies_itself(&read_head(file))
}

/// Returns the names of the files in `dir` that are netsplit's output, according to their names and contents.
pub(super) fn earlier_output(dir: &Path) -> Vec<String> {
    let starts_with =
        |name: &str, beginning: &str| matches(format!("{beginning}*").as_bytes(), &read_head(&dir.join(name)));
    let commands: Vec<_> = OUTPUTS.iter().filter(|files| starts_with(files[0].0, files[0].1)).collect();
    if commands.is_empty() {
        return Vec::new();
    }

    let is_output = |name: &str| {
        let mut files = commands.iter().copied().copied().flatten();
        files.any(|(pattern, beginning)| matches(pattern.as_bytes(), name.as_bytes()) && starts_with(name, beginning))
            && (name != "report.md" || repeats_page(dir))
    };
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let (Ok(name), Ok(metadata)) = (entry.file_name().into_string(), entry.metadata()) else { continue };
        // A log or a history can be empty, and replacing an empty file loses nothing.
        if metadata.is_file() && (metadata.len() == 0 || is_output(&name)) {
            names.push(name);
        }
    }
    names
}

/// Returns whether `report.md` has no word that `report.html` lacks. Users add their notes to the Markdown version.
fn repeats_page(dir: &Path) -> bool {
    let words = |name: &str| -> Option<BTreeSet<Vec<u8>>> {
        let text = untrusted::read_bytes(&dir.join(name), MAX_REPORT_BYTES).ok()?;
        let text = text.strip_suffix(PAGE_REFERENCE.as_bytes()).unwrap_or(&text);
        Some(text.split(|byte| !byte.is_ascii_alphanumeric()).map(<[u8]>::to_vec).collect())
    };
    read_head(&dir.join("report.md")).starts_with(b"# ")
        && words("report.md").zip(words("report.html")).is_some_and(|(markdown, page)| markdown.is_subset(&page))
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
        ([b'@', rest @ ..], [b'0'..=b'9', text @ ..]) => matches(rest, text) || matches(pattern, text),
        ([b'~', ..], [b' ', text @ ..]) if matches(pattern, text) => true,
        ([b'~', rest @ ..], _) => matches(rest, text),
        ([expected, rest @ ..], [actual, text @ ..]) => expected == actual && matches(rest, text),
        _ => pattern.is_empty() && text.is_empty(),
    }
}
