//! Separates consecutive changes to a file system in time. A fault starts between two ticks, so it could otherwise never
//! interrupt a sequence such as a removal and a rename.

use std::fmt;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::future::BoxFuture;

use super::FileSystem;
use crate::net::message_log;

/// The number of changes in a burst that each wait. Later changes wait ever more rarely, so that a large file that is
/// written in small pieces causes no timeout.
const MAX_DENSE_WAITS: u64 = 4;

/// A sequence of changes between which the program waited for nothing else.
#[derive(Debug, Default)]
pub(in crate::node::disk) struct Burst {
    last_change_at: Option<Duration>,
    earlier_changes: u64,
}

impl Burst {
    /// Adds a change, and returns whether it must wait.
    fn add(&mut self, now: Duration) -> bool {
        let is_consecutive = self.last_change_at.replace(now) == Some(now);
        self.earlier_changes = if is_consecutive { self.earlier_changes + 1 } else { 0 };
        is_consecutive && (self.earlier_changes <= MAX_DENSE_WAITS || self.earlier_changes.is_power_of_two())
    }
}

impl FileSystem {
    /// Must precede each change. Gives faults a chance to start if the change directly follows another one.
    pub(crate) async fn crash_point(&self) {
        let must_wait = self.0.lock_state().burst.add(message_log::now());
        if must_wait {
            self.0.stay_busy().await;
            self.0.lock_state().burst.last_change_at = Some(message_log::now());
        }
    }
}

/// [`FileSystem::crash_point`] for a caller that polls.
#[derive(Default)]
pub(crate) struct PolledCrashPoint(Option<BoxFuture<'static, ()>>);

impl PolledCrashPoint {
    pub(crate) fn poll(&mut self, file_system: &FileSystem, cx: &mut Context<'_>) -> Poll<()> {
        let file_system = file_system.clone();
        let future = self.0.get_or_insert_with(|| Box::pin(async move { file_system.crash_point().await }));
        ready!(future.as_mut().poll(cx));

        self.0 = None;
        Poll::Ready(())
    }
}

impl fmt::Debug for PolledCrashPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PolledCrashPoint").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_few_changes_of_a_burst_wait() {
        let mut burst = Burst::default();
        for now in [Duration::ZERO, Duration::from_millis(1)] {
            let waiting: Vec<u32> = (0..100).filter(|_| burst.add(now)).collect();
            assert_eq!(waiting, [1, 2, 3, 4, 8, 16, 32, 64]);
        }
    }
}
