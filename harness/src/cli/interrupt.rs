//! Ctrl-C: the first asks the command to stop where nothing is half done, the second ends it at once. A CI cancels a job with
//! SIGTERM, sometimes after an interrupt, and with SIGKILL some seconds later: it asks as well, and never ends at once.

use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

use super::{CliError, warn};

/// The exit code of a batch that was interrupted, as shells have it: 128 and the number of the signal.
pub(super) const INTERRUPTED: u8 = 130;

static STOP_REQUESTED: AtomicBool = AtomicBool::new(false);

/// From now on an interrupt is noted, and `message` is printed to the person who sent it.
pub(super) fn install_handlers(message: &'static str) {
    let install_result = ctrlc::set_handler(move || {
        if STOP_REQUESTED.swap(true, Ordering::SeqCst) {
            std::process::exit(INTERRUPTED.into());
        }
        warn(&format!("{message}; press Ctrl-C again to exit immediately"));
    });
    // Without a handler an interrupt ends the process at once: no run's folder is half written even then.
    if let Err(error) = install_result {
        warn(&format!("cannot install a signal handler, so Ctrl-C will exit immediately: {error}"));
    }
    if let Err(error) = on_sigterm(move || {
        if !STOP_REQUESTED.swap(true, Ordering::SeqCst) {
            warn(message);
        }
    }) {
        warn(&format!("cannot install a signal handler, so SIGTERM will exit immediately: {error}"));
    }
}

/// Calls `handler` at each SIGTERM from now on.
#[cfg(unix)]
fn on_sigterm(handler: impl Fn() + Send + 'static) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let mut sigterm = {
        let _runtime_guard = runtime.enter();
        signal(SignalKind::terminate())?
    };
    std::thread::spawn(move || {
        runtime.block_on(async {
            while sigterm.recv().await.is_some() {
                handler();
            }
        });
    });
    Ok(())
}

#[cfg(not(unix))]
fn on_sigterm(_act: impl Fn() + Send + 'static) -> io::Result<()> {
    Ok(())
}

/// Whether an interrupt came.
pub(super) fn stop_requested() -> bool {
    STOP_REQUESTED.load(Ordering::SeqCst)
}

/// What a batch ends with when an interrupt left some of its seeds undone.
pub(super) fn skipped_seeds_error(skipped_seeds: &Range<u64>) -> CliError {
    let Range { start, end } = skipped_seeds;
    let message = format!("interrupted: seeds {start}..{end} were skipped; use --seed {start}..{end} to run them");
    CliError { exit_code: INTERRUPTED, message }
}

/// What a command ends with that writes nothing before all is done.
pub(super) fn nothing_written_error(done: u64, total: u64) -> CliError {
    let message = format!("interrupted after {done} of {total} runs; nothing was written");
    CliError { exit_code: INTERRUPTED, message }
}
