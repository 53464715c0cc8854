//! Prints the crashes of real programs, with their backtraces and core dumps.

use netsplit_core::capsule::LOG_FILE;
use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::recording::Recording;
use netsplit_programs::diagnosis::records::crashes::{MAX_FRAMES, describe, gdb_command};

use super::output::{print_important, print_important_verbatim};

/// The number of frames that `netsplit run` prints for each seed.
const MAX_FRAMES_PER_SEED: usize = 8;

/// Returns the lines that describe the first crash of a run that is not valid. A crash in the main phase takes
/// precedence over a crash during startup.
pub(super) fn summarize(trial: &Trial) -> Vec<String> {
    let crashes = trial.recording.crashes();
    let with_core = crashes.iter().filter(|crash| crash.core.is_some() && trial.results.overall != Overall::Valid);
    let Some(crash) = with_core.min_by_key(|crash| crash.time.as_millis() < trial.case.start_ms.into()) else {
        return Vec::new();
    };
    let mut lines = describe(crash, MAX_FRAMES_PER_SEED);
    lines.extend((crashes.len() > 1).then(|| format!("{LOG_FILE} lists all {} crashes", crashes.len())));
    lines
}

/// Prints each distinct crash of a replay, and the command that opens its core dump.
pub(super) fn print_crashes(recording: &Recording) {
    let crashes = recording.crashes();
    let mut has_temporary_core = false;
    for crash in crashes.iter().filter(|crash| crash.core.is_some()) {
        print_important(&format!("crash    {}", describe(crash, MAX_FRAMES).join("\n       ")));
        let Some(Ok(core)) = &crash.core else { continue };
        if core.temporary_dir.is_some() {
            has_temporary_core = true;
            continue;
        }
        print_important_verbatim(&format!("core     {}", gdb_command(core)));
        if core.is_truncated {
            print_important("         The core dump is incomplete, because the process exceeds the size limit.");
        }
    }
    let omitted_count = crashes.iter().filter(|crash| crash.core.is_none()).count();
    if omitted_count > 0 {
        print_important(&format!("crash    {omitted_count} more, listed in {LOG_FILE}"));
    }
    if has_temporary_core {
        print_important(
            "core     add `--out DIR` to save a core dump, or `--until crash --gdb NODE` to debug the crash",
        );
    }
}
