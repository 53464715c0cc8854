//! The standard input and the log of a program in real time. Neither may block netsplit or grow without limit.

use std::fs::File;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use crate::output_limits::{MAX_LOG_BYTES, MAX_UNREAD_INPUT_BYTES};

/// How often the size of a log is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Writes to a program's standard input from another thread, so that a paused or busy program does not block the run.
#[derive(Debug)]
pub(super) struct InputWriter {
    queue: Sender<Vec<u8>>,
    queued_bytes: Arc<AtomicUsize>,
}

impl InputWriter {
    pub(super) fn new(mut pipe: impl Write + Send + 'static) -> io::Result<InputWriter> {
        let (queue, chunks) = channel::<Vec<u8>>();
        let input = InputWriter { queue, queued_bytes: Arc::default() };
        let queued_bytes = input.queued_bytes.clone();
        thread::Builder::new().spawn(move || {
            for chunk in chunks {
                // This fails if the program has exited or closed its input. An exit is reported separately.
                let _ = pipe.write_all(&chunk);
                queued_bytes.fetch_sub(chunk.len(), Ordering::Relaxed);
            }
        })?;
        Ok(input)
    }

    pub(super) fn write(&self, bytes: &[u8]) {
        self.queued_bytes.fetch_add(bytes.len(), Ordering::Relaxed);
        self.queue.send(bytes.to_vec()).expect("the writer thread runs until the queue is dropped");
    }

    pub(super) fn exceeds_limit(&self) -> bool {
        self.queued_bytes.load(Ordering::Relaxed) > MAX_UNREAD_INPUT_BYTES
    }
}

/// Stops a program whose log is too large. It has its own thread, because a program can write gigabytes while the run
/// is busy.
#[derive(Debug)]
pub(super) struct LogWatcher {
    log: Arc<File>,
    /// Dropping the sender ends the thread.
    thread: Option<(Sender<()>, JoinHandle<()>)>,
}

impl LogWatcher {
    /// Calls `kill` if `log` exceeds the limit before the watcher is dropped.
    pub(super) fn new(log: File, kill: impl FnOnce() + Send + 'static) -> io::Result<LogWatcher> {
        let (log, (stop_sender, stop_receiver)) = (Arc::new(log), channel());
        let watched_log = log.clone();
        let thread = thread::Builder::new().spawn(move || {
            while stop_receiver.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if is_too_large(&watched_log) {
                    return kill();
                }
            }
        })?;
        Ok(LogWatcher { log, thread: Some((stop_sender, thread)) })
    }

    pub(super) fn exceeds_limit(&self) -> bool {
        is_too_large(&self.log)
    }
}

impl Drop for LogWatcher {
    fn drop(&mut self) {
        if let Some((stop_sender, thread)) = self.thread.take() {
            drop(stop_sender);
            // The thread only reads a file size and sends a signal, so there is no panic to pass on.
            let _ = thread.join();
        }
    }
}

fn is_too_large(log: &File) -> bool {
    log.metadata().is_ok_and(|metadata| metadata.len() > MAX_LOG_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_input_does_not_block_and_is_limited() {
        let (_reader, writer) = io::pipe().unwrap();
        let input = InputWriter::new(writer).unwrap();
        input.write(&vec![0; MAX_UNREAD_INPUT_BYTES]);
        assert!(!input.exceeds_limit());
        input.write(b"x");
        assert!(input.exceeds_limit());
    }

    #[test]
    fn a_program_is_killed_without_being_polled() {
        let (log, (kill_sender, kill_receiver)) = (tempfile::tempfile().unwrap(), channel());
        let watcher = LogWatcher::new(log.try_clone().unwrap(), move || kill_sender.send(()).unwrap()).unwrap();
        assert!(!watcher.exceeds_limit());
        log.set_len(MAX_LOG_BYTES + 1).unwrap();
        kill_receiver.recv().unwrap();
        assert!(watcher.exceeds_limit());
    }
}
