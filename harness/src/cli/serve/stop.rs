//! Detects when a server process should stop: on Ctrl-C, SIGTERM or SIGHUP, or, for a child process, when its parent
//! exits.

use std::future::{Future, pending};
use std::io::{self, Read};
use std::time::Duration;

/// The interval for polling the state of a child process.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Completes when a stop signal arrives. If `until_eof` is set, also completes when standard input closes.
pub(super) async fn wait_for_shutdown(until_eof: bool) {
    tokio::select! {
        biased;
        () = wait_for_signal(tokio::signal::ctrl_c()) => {}
        () = wait_for_termination() => {}
        () = wait_for_stdin_eof(), if until_eof => {}
    }
}

/// Waits for a signal. If the handler cannot be installed, this never completes, and the signal terminates the process
/// directly.
async fn wait_for_signal(signal: impl Future<Output = io::Result<()>>) {
    if signal.await.is_err() {
        pending::<()>().await;
    }
}

#[cfg(unix)]
async fn wait_for_termination() {
    use tokio::signal::unix::{SignalKind, signal};
    let receive_signal = |kind| async move {
        signal(kind)?.recv().await;
        Ok(())
    };
    tokio::select! {
        biased;
        () = wait_for_signal(receive_signal(SignalKind::terminate())) => {}
        () = wait_for_signal(receive_signal(SignalKind::hangup())) => {}
    }
}

#[cfg(not(unix))]
async fn wait_for_termination() {
    pending::<()>().await;
}

/// Completes when standard input closes. The read runs on a dedicated thread, because the runtime would wait for a
/// blocked read during shutdown.
async fn wait_for_stdin_eof() {
    let (sender, receiver) = tokio::sync::oneshot::channel::<()>();
    std::thread::spawn(move || {
        let mut input = io::stdin().lock();
        let mut buffer = [0; 64];
        while input.read(&mut buffer).is_ok_and(|length| length > 0) {}
        drop(sender);
    });
    // The thread signals end of input by dropping the sender.
    let _recv_result = receiver.await;
}
