//! Explains why a service did not start. The error names the service that is the cause, and not a service that waited
//! for it.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::time::Duration;

use console::strip_ansi_codes;
use netsplit_core::untrusted::sanitize_excerpt;

use super::{Phase, ServiceNode};
use crate::diagnosis::exit_status::describe_status;
use crate::simulate::processes::ProgramError;
use crate::simulate::processes::engine::ProgramsState;

/// The number of log lines that an error quotes.
const QUOTED_LINES: usize = 15;

/// The number of bytes at the end of a log that are searched for those lines.
const TAIL_BYTES: u64 = 16 << 10;

/// The maximum length of a quoted line, in characters.
const MAX_LINE_CHARS: usize = 300;

const MORE_TIME_ADVICE: &str = "If it needs more time, set `startup_timeout` in the config file.";

const BUILD_ADVICE: &str = "netsplit does not run a Dockerfile's `RUN` steps, so packages and generated files must \
    exist on this machine.";

impl ProgramsState {
    /// Fails the run if a service cannot take part in the main phase, which is about to begin.
    pub(super) fn fail_if_not_started(&mut self) {
        let starting_nodes = self.services.nodes.iter().filter(|(_, node)| node.phase == Phase::Starting);
        let problems =
            starting_nodes.filter_map(|(index, node)| Some((*index, node, self.describe_problem(*index, node)?)));
        // The application is more likely to fail because of a database than the other way around.
        let cause = problems.min_by_key(|(_, node, _)| (!node.info.is_dependency, node.startup_failures == 0));
        let cause = cause.map(|(index, _, problem)| (index, problem)).or_else(|| {
            let (index, _) = self.services.nodes.iter().find(|(_, node)| node.phase == Phase::Waiting)?;
            Some((*index, "its dependencies were not ready in time".to_owned()))
        });
        if let Some((node_index, problem)) = cause {
            let has_failed = self.services.nodes[&node_index].startup_failures > 0;
            let advice = self.build_advice(node_index).filter(|_| has_failed).unwrap_or(MORE_TIME_ADVICE);
            let error = self.startup_error(node_index, &problem, advice);
            self.fail(error);
        }
    }

    /// Describes why a service that is still starting is not usable. Returns `None` if the service is running and
    /// nothing more is expected of it.
    fn describe_problem(&self, node_index: usize, node: &ServiceNode) -> Option<String> {
        let program = &self.nodes[node_index];
        if let Some(status) = program.log.exit_status().filter(|_| node.running_since.is_none()) {
            return Some(describe_exit(status, node.startup_failures));
        }
        if program.is_preparing {
            return Some("its setup command is still running".to_owned());
        }
        if node.info.is_job {
            return Some("it is a one-shot job and is still running".to_owned());
        }
        if node.must_listen() && program.listening_ports.is_empty() {
            return Some("it is not listening on any port".to_owned());
        }
        let health_error = node.health_error.as_deref().unwrap_or("it has not finished");
        node.needs_health_check.then(|| format!("last health check: {health_error}"))
    }

    /// Returns the error for a service whose program has exited during startup.
    pub(super) fn exit_error(&self, node_index: usize, status: i32) -> ProgramError {
        let problem = describe_exit(status, self.services.nodes[&node_index].startup_failures);
        if self.nodes[node_index].is_preparing {
            return self.startup_error(node_index, &format!("{problem} during its setup"), "");
        }
        let advice = if status == 0 {
            "Check that its command keeps the server running in the foreground."
        } else {
            self.build_advice(node_index).unwrap_or_default()
        };
        self.startup_error(node_index, &problem, advice)
    }

    /// Returns the advice for a failed service that runs the project's own code instead of a supported image.
    fn build_advice(&self, node_index: usize) -> Option<&'static str> {
        self.services.nodes[&node_index].definition.image.is_none().then_some(BUILD_ADVICE)
    }

    /// Returns the error for a service that did not start, followed by `advice` and the end of the service's log.
    pub(super) fn startup_error(&self, node_index: usize, problem: &str, advice: &str) -> ProgramError {
        let node = &self.nodes[node_index];
        let lines = read_last_lines(&self.engine.output(node.id)).unwrap_or_default();
        let output = if lines.is_empty() {
            if node.start_count == 0 { String::new() } else { "It printed nothing.".to_owned() }
        } else {
            format!("Its last output was:\n    {}", lines.join("\n    "))
        };
        ProgramError::NotReady {
            node: node.name.clone(),
            within: Duration::from_secs(self.engine.now().as_secs() + 1),
            answer: sanitize_excerpt(problem, MAX_LINE_CHARS),
            log: format!("{advice} {output}").trim().to_owned(),
        }
    }
}

fn describe_exit(status: i32, failure_count: usize) -> String {
    let exit = describe_status(status);
    if failure_count > 1 { format!("it failed {failure_count} times and last {exit}") } else { format!("it {exit}") }
}

/// Returns the last lines of a log that are not blank, escaped for a terminal.
fn read_last_lines(path: &Path) -> io::Result<Vec<String>> {
    let (mut file, mut tail) = (File::open(path)?, Vec::new());
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(TAIL_BYTES)))?;
    file.take(TAIL_BYTES).read_to_end(&mut tail)?;
    let text = String::from_utf8_lossy(&tail);
    let text = strip_ansi_codes(&text);
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let last_lines = &lines[lines.len().saturating_sub(QUOTED_LINES)..];
    Ok(last_lines.iter().map(|line| sanitize_excerpt(&line.replace('\t', "    "), MAX_LINE_CHARS)).collect())
}
