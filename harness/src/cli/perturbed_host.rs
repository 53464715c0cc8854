//! Perturbs the host environment for the second run of a determinism check. The start time, CPU, temporary directory,
//! free disk space and system load all differ, and none of them may affect the run.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};
use std::{fs, io};

use netsplit_processes::run_pinned_to_cpu;
use tempfile::TempDir;

use super::auto_shrink::now;

/// The minimum delay between the starts of the two runs. Programs might not observe a difference of less than one
/// second.
const START_DELAY: Duration = Duration::from_millis(1100);

/// The size of the file that is written to reduce the free disk space.
const FILLER_BYTES: usize = 32 << 20;

/// How long the load thread spins, and then how long it sleeps, in each cycle.
const LOAD_INTERVAL: Duration = Duration::from_millis(2);

/// A guard that keeps the host environment perturbed until it is dropped.
pub(super) struct PerturbedHost {
    temp_dir: TempDir,
    stop_flag: Arc<AtomicBool>,
    load_thread: Option<JoinHandle<()>>,
}

impl PerturbedHost {
    /// Waits until enough time has passed since `first_run_start`, the start of the first run. Then uses up some disk
    /// space and starts a load thread on the second CPU.
    pub(super) fn start_after(first_run_start: Instant) -> io::Result<PerturbedHost> {
        sleep(START_DELAY.saturating_sub(first_run_start.elapsed()));
        let temp_dir = tempfile::Builder::new().prefix("netsplit-second-run-of-determinism-check-").tempdir()?;
        fs::write(temp_dir.path().join("filling"), vec![1; FILLER_BYTES])?;
        let stop_flag = Arc::new(AtomicBool::new(false));
        let thread_stop_flag = stop_flag.clone();
        let load_thread = run_pinned_to_cpu(1, || thread::spawn(move || generate_load(&thread_stop_flag)));
        Ok(PerturbedHost { temp_dir, stop_flag, load_thread: Some(load_thread) })
    }

    /// Returns the temporary directory for the second run's programs.
    pub(super) fn temp_dir(&self) -> &Path {
        self.temp_dir.path()
    }
}

impl Drop for PerturbedHost {
    fn drop(&mut self) {
        self.stop_flag.store(true, Ordering::Relaxed);
        if let Some(load_thread) = self.load_thread.take() {
            // A panic in the load thread does not affect the result, so ignore it.
            let _ = load_thread.join();
        }
    }
}

/// Alternates between spinning and sleeping until `stop_flag` is set.
fn generate_load(stop_flag: &AtomicBool) {
    while !stop_flag.load(Ordering::Relaxed) {
        let spin_start = now();
        while spin_start.elapsed() < LOAD_INTERVAL {
            std::hint::spin_loop();
        }
        sleep(LOAD_INTERVAL);
    }
}
