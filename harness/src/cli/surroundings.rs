//! What is other around the second of two runs of a plan: its time, its processor, its folder, the room on the disk, and a busy machine.
//! None of it may change a run.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};

use netsplit_processes::kept_to_processor;
use tempfile::TempDir;

/// Programs see a difference of less than a second only by luck.
const START_DELAY: Duration = Duration::from_millis(1100);

/// What the disk has less room by.
const FILLER_BYTES: usize = 32 << 20;

/// What another thread works and rests in turns.
const LOAD_INTERVAL: Duration = Duration::from_millis(2);

/// Other surroundings, until they are dropped.
pub(super) struct PerturbedHost {
    temp_dir: TempDir,
    stop_flag: Arc<AtomicBool>,
    load_thread: Option<JoinHandle<()>>,
}

impl PerturbedHost {
    /// Waits until the time is another one than at `first_run_start`, when the first run began on the first processor.
    pub(super) fn start_after(first_run_start: Instant) -> io::Result<PerturbedHost> {
        sleep(START_DELAY.saturating_sub(first_run_start.elapsed()));
        let temp_dir = tempfile::Builder::new().prefix("netsplit-second-run-of-determinism-check-").tempdir()?;
        fs::write(temp_dir.path().join("filling"), vec![1; FILLER_BYTES])?;
        let stop_flag = Arc::new(AtomicBool::new(false));
        let thread_stop_flag = stop_flag.clone();
        let load_thread = kept_to_processor(1, || thread::spawn(move || generate_load(&thread_stop_flag)));
        Ok(PerturbedHost { temp_dir, stop_flag, load_thread: Some(load_thread) })
    }

    /// Where programs that are started here put their temporary files.
    pub(super) fn temp_dir(&self) -> &Path {
        self.temp_dir.path()
    }
}

impl Drop for PerturbedHost {
    fn drop(&mut self) {
        self.stop_flag.store(true, Ordering::Relaxed);
        if let Some(load_thread) = self.load_thread.take() {
            // It has no way to panic that matters now.
            let _ = load_thread.join();
        }
    }
}

/// Works and rests in turns, until it is over.
#[expect(clippy::disallowed_methods, reason = "this thread runs no simulation")]
fn generate_load(stop_flag: &AtomicBool) {
    while !stop_flag.load(Ordering::Relaxed) {
        let spin_start = Instant::now();
        while spin_start.elapsed() < LOAD_INTERVAL {
            std::hint::spin_loop();
        }
        sleep(LOAD_INTERVAL);
    }
}
