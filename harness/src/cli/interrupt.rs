//! Handles Ctrl-C, SIGTERM and a closed pipe.
//!
//! The first Ctrl-C requests a graceful stop, and the second exits immediately. SIGTERM only ever requests a graceful
//! stop, because a CI system may send it after an interrupt, and follows it with SIGKILL a few seconds later.

use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_campaign::jobs::{Jobs, JobsError};
#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

use super::{CliError, warn};

/// The exit code after an interrupt. By shell convention, it is 128 plus the signal number.
pub(super) const EXIT_INTERRUPTED: u8 = 130;

/// The exit code of a command that a closed pipe has cut short, as after SIGPIPE.
pub(super) const EXIT_CLOSED_PIPE: u8 = 141;

static IS_PIPE_CLOSED: AtomicBool = AtomicBool::new(false);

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

/// Installs a handler that calls `handler` on each SIGTERM. Its thread also watches standard output.
#[cfg(unix)]
fn on_sigterm(handler: impl Fn() + Send + 'static) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let mut sigterm = {
        let _runtime_guard = runtime.enter();
        signal(SignalKind::terminate())?
    };
    runtime.spawn(watch_stdout());
    std::thread::spawn(move || {
        runtime.block_on(async {
            while sigterm.recv().await.is_some() {
                handler();
            }
        });
    });
    Ok(())
}

/// Waits until the reader of a pipe exits. A campaign may print nothing for minutes, so no write would reveal that.
#[cfg(unix)]
async fn watch_stdout() {
    use std::os::fd::AsFd;

    use tokio::io::Interest;
    use tokio::net::unix::pipe::Sender;

    // The checked constructor would make the pipe nonblocking. Registration fails for a regular file.
    if !io::IsTerminal::is_terminal(&io::stdout())
        && let Ok(stdout) = io::stdout().as_fd().try_clone_to_owned().and_then(Sender::from_owned_fd_unchecked)
        && stdout.ready(Interest::ERROR).await.is_ok()
    {
        stop_for_closed_pipe();
    }
}

pub(super) fn stop_for_closed_pipe() {
    IS_PIPE_CLOSED.store(true, Ordering::SeqCst);
}

/// Returns `true` if only a closed pipe has requested a stop. Ctrl-C also ends the reader of a pipe.
pub(super) fn is_pipe_closed() -> bool {
    IS_PIPE_CLOSED.load(Ordering::SeqCst) && !STOP_REQUESTED.load(Ordering::SeqCst)
}

#[cfg(not(unix))]
fn on_sigterm(_act: impl Fn() + Send + 'static) -> io::Result<()> {
    Ok(())
}

/// Returns `true` if Ctrl-C or SIGTERM has been received, or if the output has no reader.
pub(super) fn stop_requested() -> bool {
    has_received_signal() || is_pipe_closed()
}

/// Returns `true` if Ctrl-C or SIGTERM has been received.
pub(super) fn has_received_signal() -> bool {
    STOP_REQUESTED.load(Ordering::SeqCst)
}

/// Returns a pool of `parallelism` jobs that an interrupt stops, and that reports no progress.
pub(super) fn jobs(parallelism: usize) -> Jobs<'static> {
    Jobs { at_a_time: parallelism, stop: &stop_requested, progress: &|_, _| () }
}

/// Returns the error for an interrupted batch that skipped the seeds in `skipped_seeds`.
pub(super) fn skipped_seeds_error(skipped_seeds: &Range<u64>) -> CliError {
    let Range { start, end } = skipped_seeds;
    CliError::interrupted(format!(
        "interrupted: seeds {start}..{end} were skipped; use --seeds {start}..{end} to run them"
    ))
}

/// Returns the error of a command that writes its output only after all runs finish. `convert` converts the error of a
/// run that failed.
pub(super) fn jobs_error<E>(error: JobsError<E>, convert: fn(E) -> CliError) -> CliError {
    match error {
        JobsError::Stopped { done, all } => {
            CliError::interrupted(format!("interrupted after {done} of {all} runs; nothing was written"))
        }
        JobsError::Failed(error) => convert(error),
    }
}
