//! The record of a variant's flaw. Each record stands next to its variant, and `catalog` derives all lists from the records.
//!
//! A marker comment precedes the line of each flaw. The line number comes from that marker at compile time, so it cannot
//! become outdated, and a missing marker is a compile error.

pub use netsplit_runtime::catalog::DeliberateBug;
pub(crate) use netsplit_runtime::catalog::FlawKind;

use super::System;

/// The one way in which a variant differs from a correct system.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Flaw {
    /// The system with the flaw.
    pub variant: &'static System,
    /// The name of the system that must pass where the variant fails.
    pub correct_system: &'static str,
    pub(crate) kind: FlawKind,
    /// See [`DeliberateBug::description`].
    pub(crate) description: &'static str,
    /// The file with the marker comment.
    pub(crate) source: SourceFile,
    /// The tests of `netsplit planted-bugs`. The default workloads and faults must not depend on them.
    pub triggers: &'static [Trigger],
}

/// A test that shows a flaw.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Trigger {
    /// The name of the workload.
    pub workload: &'static str,
    /// The comma-separated nemeses, or `none` if no fault is needed.
    pub nemesis: &'static str,
    /// The anomalies that count as a detection.
    pub anomalies: &'static [&'static str],
    /// The number of nodes, if the default number hides the flaw.
    pub nodes: Option<usize>,
}

pub(crate) const STALE_READS: &[&str] = &["stale-read", "non-linearizable"];
pub(crate) const STALE_READS_OR_LOST_UPDATES: &[&str] = &["lost-update", "stale-read", "non-linearizable"];
pub(crate) const LOST_WRITES: &[&str] = &["lost"];
pub(crate) const OVERCOUNTS: &[&str] = &["above-upper-bound", "inexact-final-read"];
pub(crate) const SPLIT_BRAIN: &[&str] = &["two-leaders", "duplicated", "went-back"];
pub(crate) const TORN_TRANSACTIONS: &[&str] = &["torn-swap", "fractured-read"];
pub(crate) const TWO_LOCK_HOLDERS: &[&str] =
    &["non-linearizable", "stale-read", "token-not-newer", "stale-token-accepted"];
pub(crate) const LOST_APPENDS: &[&str] =
    &["incompatible-order", "G0-process", "G0-realtime", "G1c-realtime", "G-single-realtime"];
pub(crate) const SKEWED_READS: &[&str] = &["G-single", "G-single-realtime", "G2-item", "incompatible-order"];

#[derive(Clone, Copy)]
pub(crate) struct SourceFile {
    /// The path from the root of the repository.
    pub(crate) path: &'static str,
    pub(crate) text: &'static str,
}

/// Returns the [`SourceFile`] for a path below this crate's `src`.
macro_rules! source_file {
    ($path:literal) => {
        $crate::system::bugs::SourceFile {
            path: concat!("systems/src/", $path),
            text: include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/src/", $path)),
        }
    };
}
pub(crate) use source_file;

impl Trigger {
    pub(crate) const fn new(
        workload: &'static str,
        nemesis: &'static str,
        anomalies: &'static [&'static str],
    ) -> Trigger {
        Trigger { workload, nemesis, anomalies, nodes: None }
    }

    pub(crate) const fn on_nodes(self, count: usize) -> Trigger {
        Trigger { nodes: Some(count), ..self }
    }
}

impl Flaw {
    /// Creates the record of a deliberate bug, which `correct_system` does not have.
    pub(crate) const fn bug(
        variant: &'static System,
        correct_system: &'static str,
        description: &'static str,
        source: SourceFile,
        triggers: &'static [Trigger],
    ) -> Flaw {
        Flaw { variant, correct_system, kind: FlawKind::Bug, description, source, triggers }
    }

    /// Like [`Flaw::bug`], for a variant that users run on purpose.
    pub(crate) const fn trade_off(
        variant: &'static System,
        correct_system: &'static str,
        description: &'static str,
        source: SourceFile,
        triggers: &'static [Trigger],
    ) -> Flaw {
        Flaw { kind: FlawKind::TradeOff, ..Flaw::bug(variant, correct_system, description, source, triggers) }
    }

    pub(crate) const fn locate(&self) -> DeliberateBug {
        let marker = match self.kind {
            FlawKind::Bug => "Deliberate bug in `",
            FlawKind::TradeOff => "Trade-off in `",
        };
        let line = self.line_after(marker).expect("the source file has a marker comment for this variant");
        DeliberateBug { system: self.variant.name, description: self.description, path: self.source.path, line }
    }

    /// Returns the number of the line that follows `marker` and the variant's name.
    const fn line_after(&self, marker: &str) -> Option<usize> {
        let first_byte = marker.as_bytes()[0];
        let mut text = self.source.text.as_bytes();
        let mut line_number = 1;
        while let [byte, rest @ ..] = text {
            if *byte == b'\n' {
                line_number += 1;
            } else if *byte == first_byte
                && let Some(name) = strip_prefix(text, marker)
                && let Some([b'`', b'.', ..]) = strip_prefix(name, self.variant.name)
            {
                return Some(line_number + 1);
            }
            text = rest;
        }
        None
    }
}

const fn strip_prefix<'a>(mut text: &'a [u8], prefix: &str) -> Option<&'a [u8]> {
    let mut prefix = prefix.as_bytes();
    while let [expected, rest_of_prefix @ ..] = prefix {
        match text {
            [byte, rest @ ..] if *byte == *expected => text = rest,
            _ => return None,
        }
        prefix = rest_of_prefix;
    }
    Some(text)
}
