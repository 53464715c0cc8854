//! Captures the assertions that programs write with an Antithesis SDK, with their node and time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_core::notice;
use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture::with_host;
use netsplit_core::untrusted::sanitize;
use netsplit_processes::{CAPTURE_DIRECTORY, CapturedWrite, Cluster};

use super::engine::{Programs, ProgramsState};
use crate::config_types::ProgramConfig;
use crate::diagnosis::records::checks::{
    Assertion, CheckKind, CheckRecord, Inconclusive, record_assertion, record_check,
};
use crate::program_output::sdk::{SdkAssertion, SdkParser, SdkRecord};

/// The name of the file in `ANTITHESIS_OUTPUT_DIR` to which programs append their records.
const OUTPUT_FILE_NAME: &str = "sdk.jsonl";

/// The maximum number of processes whose incomplete record is kept. A process that is killed during a write never
/// completes its record.
const MAX_INCOMPLETE_RECORDS: usize = 16;

/// The maximum number of events, and of failed assertions, that a run copies to its log.
const MAX_LOGGED_RECORDS: usize = 1000;

/// The maximum length of a record in the log, in characters.
const MAX_LOGGED_CHARS: usize = 500;

/// The state of the capture in one run.
#[derive(Default)]
pub(super) struct AssertionCapture {
    /// The parser of each process that is in the middle of a record.
    parsers: BTreeMap<u64, SdkParser>,
    /// Whether a program has called `setup_complete`.
    pub(super) is_setup_complete: bool,
    /// Whether further records are discarded.
    is_closed: bool,
    main_phase_start: Duration,
    logged_event_count: usize,
    logged_failure_count: usize,
    /// The nodes whose invalid output has been reported.
    nodes_with_invalid_output: BTreeSet<String>,
}

impl AssertionCapture {
    /// Starts capturing if the config of `plan` enables it. Otherwise, the programs' environment stays unchanged.
    pub(super) fn new(plan: &Plan, engine: &mut Cluster) -> AssertionCapture {
        if let Cluster::Virtual(engine) = engine
            && plan
                .program_config()
                .and_then(|cluster| cluster.application.assertions)
                .unwrap_or(plan.settings().has_services)
        {
            engine.capture_file(OUTPUT_FILE_NAME);
            engine.set_variable("ANTITHESIS_OUTPUT_DIR", CAPTURE_DIRECTORY);
            engine.set_variable("ANTITHESIS_SDK_LOCAL_OUTPUT", &format!("{CAPTURE_DIRECTORY}/{OUTPUT_FILE_NAME}"));
        }
        AssertionCapture { main_phase_start: plan.main_phase().start, ..AssertionCapture::default() }
    }

    fn handle_write(&mut self, node: &str, write: &CapturedWrite) {
        let mut parser = self.parsers.remove(&write.process).unwrap_or_default();
        for record in parser.push(&write.bytes) {
            with_host(node, || self.handle_record(node, write.time, record));
        }
        if !parser.is_idle() {
            if self.parsers.len() == MAX_INCOMPLETE_RECORDS {
                self.parsers.pop_first();
            }
            self.parsers.insert(write.process, parser);
        }
    }

    fn handle_record(&mut self, node: &str, at: Duration, record: SdkRecord) {
        match record {
            SdkRecord::Assertion(SdkAssertion { kind, name, condition, location, details }) => {
                let is_failure = match kind {
                    CheckKind::Always | CheckKind::AlwaysOrUnreachable => condition == Some(false),
                    CheckKind::Unreachable => condition.is_some(),
                    CheckKind::Eventually | CheckKind::Sometimes | CheckKind::Reachable => false,
                };
                if is_failure && self.logged_failure_count < MAX_LOGGED_RECORDS {
                    self.logged_failure_count += 1;
                    let text = format!("the assertion \"{name}\" failed {details}");
                    tracing::error!("{}", sanitize(text.trim_end(), MAX_LOGGED_CHARS));
                }
                record_assertion(Assertion { kind, name, node: node.to_owned(), at, condition, location, details });
            }
            SdkRecord::SetupComplete => {
                if !std::mem::replace(&mut self.is_setup_complete, true) {
                    tracing::info!("the program called `setup_complete`");
                    if at > self.main_phase_start {
                        warn(&format!(
                            "{node} called `setup_complete` after the test had started; to wait for the call, set \
                             `wait_for_setup_complete = true`"
                        ));
                    }
                }
            }
            SdkRecord::Event(json) => {
                if self.logged_event_count < MAX_LOGGED_RECORDS {
                    self.logged_event_count += 1;
                    tracing::info!("event: {}", sanitize(&json, MAX_LOGGED_CHARS));
                }
            }
            SdkRecord::Invalid(reason) => {
                if self.nodes_with_invalid_output.insert(node.to_owned()) {
                    let reason = sanitize(&reason, MAX_LOGGED_CHARS);
                    let inconclusive = Some(Inconclusive::Discarded(format!("{node}: {reason}")));
                    let record = CheckRecord::new(CheckKind::AlwaysOrUnreachable, "every assertion is readable");
                    record_check(&CheckRecord { is_assertion: true, inconclusive, ..record });
                    tracing::warn!("{node} wrote an invalid record to {OUTPUT_FILE_NAME}: {reason}");
                }
            }
        }
    }
}

/// Writes a warning to the run's log, and shows it to the user.
fn warn(message: &str) {
    tracing::warn!("{message}");
    notice::emit(message);
}

impl Programs {
    /// Ignores the assertions that the programs evaluate from now on.
    pub(crate) fn close_assertions(&self) {
        let mut state = self.0.borrow_mut();
        state.collect_assertions();
        state.assertions.is_closed = true;
    }
}

impl ProgramsState {
    /// Records the assertions that the programs have written since the last call.
    pub(super) fn collect_assertions(&mut self) {
        let Cluster::Virtual(engine) = &mut self.engine else { return };
        let writes = engine.take_captured_writes();
        if self.assertions.is_closed {
            return;
        }
        for write in writes {
            self.assertions.handle_write(&self.nodes[write.node.0].name, &write);
        }
    }
}
