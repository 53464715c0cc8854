//! When a process that serves is to end: at Ctrl-C, when it is asked to terminate or its terminal goes away, and, if it was
//! started by another, with that one.

use std::future::{Future, pending};
use std::io::{self, Read};
use std::time::Duration;

/// How often one looks whether another process has ended.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Ready when the process is asked to stop; with `until_eof` also when standard input ends.
pub(super) async fn wait_for_shutdown(until_eof: bool) {
    tokio::select! {
        biased;
        () = wait_for_signal(tokio::signal::ctrl_c()) => {}
        () = wait_for_termination() => {}
        () = wait_for_stdin_eof(), if until_eof => {}
    }
}

/// A signal that can't be listened for never comes: the process then ends by it at once.
async fn wait_for_signal(signal: impl Future<Output = io::Result<()>>) {
    if signal.await.is_err() {
        pending::<()>().await;
    }
}

#[cfg(unix)]
async fn wait_for_termination() {
    use tokio::signal::unix::{SignalKind, signal};
    let receive = |kind| async move {
        signal(kind)?.recv().await;
        Ok(())
    };
    tokio::select! {
        biased;
        () = wait_for_signal(receive(SignalKind::terminate())) => {}
        () = wait_for_signal(receive(SignalKind::hangup())) => {}
    }
}

#[cfg(not(unix))]
async fn wait_for_termination() {
    pending::<()>().await;
}

/// On a thread of its own: a runtime would wait for the end of a read that never ends.
async fn wait_for_stdin_eof() {
    let (sender, receiver) = tokio::sync::oneshot::channel::<()>();
    std::thread::spawn(move || {
        let mut input = io::stdin().lock();
        let mut buffer = [0; 64];
        while input.read(&mut buffer).is_ok_and(|length| length > 0) {}
        drop(sender);
    });
    // Dropped unsent: that is the news.
    let _dropped = receiver.await;
}
