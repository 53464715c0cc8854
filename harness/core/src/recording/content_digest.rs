//! Computes the digest of a run's contents: the bytes of its network messages and the lines that its programs print.
//!
//! The run's main [digest](super::digest) covers only the times and sizes of messages. The content digest also stores
//! short hashes for each host and time interval, so that a capsule alone shows where a replay starts to differ.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::time::Duration;

use netsplit_runtime::net::contents::hash_bytes;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{Recording, format_timestamp};
use crate::untrusted::{escape_for_terminal, sanitize};

/// The number of time intervals for which a stream has hashes.
const INTERVAL_COUNT: usize = 50;

/// The number of hexadecimal digits of an interval's hash.
const HASH_DIGITS: usize = 4;

/// The digest of a run's message contents and program output.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContentDigest {
    /// The SHA-256 of all contents, in hexadecimal.
    pub digest: String,
    /// The length of a time interval. The last interval has no end.
    interval_ms: u32,
    /// The concatenated hashes of the messages that each host sent in each interval.
    messages: BTreeMap<String, String>,
    /// The concatenated hashes of the lines that each host printed in each interval.
    output: BTreeMap<String, String>,
}

/// The kind of content that a host produces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stream {
    /// Standard output and standard error.
    Output,
    /// Network messages.
    Messages,
}

/// The first time interval in which the contents of two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContentDifference {
    /// The start and the end of the interval.
    pub interval: (Duration, Duration),
    /// The streams that differ in the interval, each with its host.
    pub streams: Vec<(Stream, String)>,
}

impl ContentDigest {
    /// Computes the digest of a recording.
    pub fn new(recording: &Recording) -> ContentDigest {
        let interval_ms = recording.simulated.as_millis().div_ceil(10 * INTERVAL_COUNT as u128) * 10;
        ContentDigest::with_interval(recording, u32::try_from(interval_ms).unwrap_or(u32::MAX))
    }

    fn with_interval(recording: &Recording, interval_ms: u32) -> ContentDigest {
        let mut sha256 = Sha256::new();
        let mut hashes: BTreeMap<(Stream, &str), [u64; INTERVAL_COUNT]> = BTreeMap::new();
        let Recording { record, contents, .. } = recording;
        let messages = contents.payload_hashes(&record.messages).map(|(message, _, hash)| {
            (Stream::Messages, &*record.hosts[usize::from(message.from)], message.time(), hash)
        });
        let lines = recording.annotations.program_output.iter().zip(line_hashes(recording));
        let lines = lines.map(|(line, hash)| (Stream::Output, line.host.as_str(), line.time, hash));
        for (stream, host, time, hash) in messages.chain(lines) {
            let hash = hash_bytes(hash_bytes(hash, host.as_bytes()), &time.as_nanos().to_le_bytes());
            sha256.update(hash.to_le_bytes());
            let index = usize::try_from(time.as_millis() / u128::from(interval_ms.max(1))).unwrap_or(usize::MAX);
            let slot = &mut hashes.entry((stream, host)).or_insert([0; INTERVAL_COUNT])[index.min(INTERVAL_COUNT - 1)];
            *slot = hash_bytes(*slot, &hash.to_le_bytes());
        }
        let (mut messages, mut output) = (BTreeMap::new(), BTreeMap::new());
        for ((stream, host), hashes) in hashes {
            let text = hashes.map(|hash| format!("{:04x}", hash >> 48)).concat();
            if stream == Stream::Messages { &mut messages } else { &mut output }.insert(host.to_owned(), text);
        }
        ContentDigest { digest: hex::encode(sha256.finalize()), interval_ms, messages, output }
    }

    /// Compares a replay with the run of this digest. The error is the first difference, if it can be located.
    pub fn compare(&self, replay: &Recording) -> Result<(), Option<ContentDifference>> {
        let replay = ContentDigest::with_interval(replay, self.interval_ms);
        if replay.digest == self.digest {
            return Ok(());
        }
        let pairs =
            [(Stream::Output, &self.output, &replay.output), (Stream::Messages, &self.messages, &replay.messages)];
        Err((0..INTERVAL_COUNT).find_map(|index| {
            let mut streams = Vec::new();
            for (stream, recorded, replayed) in pairs {
                let hosts = recorded.keys().chain(replayed.keys().filter(|host| !recorded.contains_key(*host)));
                let differs =
                    |host: &&String| interval_hash(recorded, host, index) != interval_hash(replayed, host, index);
                streams.extend(hosts.filter(differs).map(|host| (stream, host.clone())));
            }
            let start_of = |index: usize| Duration::from_millis(u64::from(self.interval_ms) * index as u64);
            (!streams.is_empty())
                .then(|| ContentDifference { interval: (start_of(index), start_of(index + 1)), streams })
        }))
    }
}

/// Returns the hash of each line that the programs printed.
pub fn line_hashes(recording: &Recording) -> Vec<u64> {
    let annotations = &recording.annotations;
    match &annotations.unmasked_hashes {
        Some(hashes) => hashes.lines.clone(),
        None => annotations.program_output.iter().map(|line| hash_bytes(0, line.text.as_bytes())).collect(),
    }
}

/// Returns a host's hash for an interval. A host without content has the hash of an empty interval.
fn interval_hash<'a>(hashes: &'a BTreeMap<String, String>, host: &str, index: usize) -> &'a str {
    hashes.get(host).and_then(|text| text.get(index * HASH_DIGITS..(index + 1) * HASH_DIGITS)).unwrap_or("0000")
}

/// Formats a phrase such as `between 1.200 s and 1.400 s, in the output of web`.
impl fmt::Display for ContentDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let describe = |(stream, host): &(Stream, String)| match stream {
            Stream::Output => format!("the output of {host}"),
            Stream::Messages => format!("the messages from {host}"),
        };
        let streams = sanitize(&self.streams.iter().map(describe).collect::<Vec<_>>().join(" and "), 300);
        write!(
            f,
            "between {} and {}, in {streams}",
            format_timestamp(self.interval.0),
            format_timestamp(self.interval.1)
        )
    }
}

/// Renders the contents of a recording in chronological order, with one line per message or line of output.
pub fn render_contents(recording: &Recording) -> String {
    let Recording { record, contents, .. } = recording;
    let mut lines = recording.annotations.program_output.iter().peekable();
    let mut text = String::new();
    let mut push_line = |time, line: fmt::Arguments<'_>| {
        writeln!(text, "{:>10}  {line}", format_timestamp(time)).expect("writing to memory does not fail");
    };
    for entry in contents.payload_hashes(&record.messages).map(Some).chain([None]) {
        let time = entry.map_or(Duration::MAX, |(message, ..)| message.time());
        while let Some(line) = lines.next_if(|line| line.time <= time) {
            push_line(line.time, format_args!("{} prints {}", line.host, escape_for_terminal(&line.text)));
        }
        if let Some((message, prefix, hash)) = entry {
            let [from, to] = [message.from, message.to].map(|index| &record.hosts[usize::from(index)]);
            push_line(time, format_args!("{from} sends to {to} (hash {hash:016x}): {}", prefix.escape_ascii()));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::annotations::OutputLine;

    use super::*;

    fn recording(lines: &[(u64, &str, &str)]) -> Recording {
        let mut recording = Recording { simulated: Duration::from_secs(5), ..Recording::default() };
        recording.annotations.program_output.extend(lines.iter().map(|&(time_ms, host, text)| OutputLine {
            time: Duration::from_millis(time_ms),
            host: host.into(),
            text: text.into(),
        }));
        recording
    }

    #[test]
    fn locates_the_first_line_that_differs() {
        let original = recording(&[(10, "db", "ready"), (1250, "web", "id 1"), (3000, "db", "a")]);
        let digest = ContentDigest::new(&original);
        assert_eq!(digest.compare(&original), Ok(()));
        let changed = recording(&[(10, "db", "ready"), (1250, "web", "id 2"), (3000, "db", "b")]);
        let difference = digest.compare(&changed).unwrap_err().unwrap();
        assert_eq!(difference.to_string(), "between 1.200 s and 1.300 s, in the output of web");
        assert_ne!(render_contents(&original), render_contents(&changed));
    }
}
