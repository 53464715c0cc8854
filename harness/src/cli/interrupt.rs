//! Handles Ctrl-C and SIGTERM.
//!
//! The first Ctrl-C requests a graceful stop, and the second exits immediately. SIGTERM only ever requests a graceful
//! stop, because a CI system may send it after an interrupt, and follows it with SIGKILL a few seconds later.

use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

use super::{CliError, warn};

/// The exit code after an interrupt. By shell convention, it is 128 plus the signal number.
pub(super) const EXIT_INTERRUPTED: u8 = 130;

static STOP_REQUESTED: AtomicBool = AtomicBool::new(false);

/// Installs the signal handlers. When a signal arrives, they set the stop flag and print `message`.
pub(super) fn install_handlers(message: &'static str) {
    let install_result = ctrlc::set_handler(move || {
        if STOP_REQUESTED.swap(true, Ordering::SeqCst) {
            std::process::exit(EXIT_INTERRUPTED.into());
        }
        warn(&format!("{message}; press Ctrl-C again to exit immediately"));
    });
    // Without a handler, an interrupt exits immediately. That is safe, because run directories are written atomically.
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

/// Installs a handler that calls `handler` on each SIGTERM.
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

/// Returns `true` if Ctrl-C or SIGTERM has been received.
pub(super) fn stop_requested() -> bool {
    STOP_REQUESTED.load(Ordering::SeqCst)
}

/// Returns the error for an interrupted batch that skipped the seeds in `skipped_seeds`.
pub(super) fn skipped_seeds_error(skipped_seeds: &Range<u64>) -> CliError {
    let Range { start, end } = skipped_seeds;
    let message = format!("interrupted: seeds {start}..{end} were skipped; use --seed {start}..{end} to run them");
    CliError { exit_code: EXIT_INTERRUPTED, message }
}

/// Returns the error for an interrupted command that writes its output only after all runs finish.
pub(super) fn nothing_written_error(completed_runs: u64, total_runs: u64) -> CliError {
    let message = format!("interrupted after {completed_runs} of {total_runs} runs; nothing was written");
    CliError { exit_code: EXIT_INTERRUPTED, message }
}
