//! Remembers the result of replaying a large log, so that the next restart replays only the new records.
//!
//! A long run has thousands of restarts, and its logs keep growing, so replaying each log in full takes quadratic time.
//! A result is reused only if the log still starts with the same bytes. The cache therefore never changes a run.

use std::any::Any;

use super::Disk;

/// The size below which a log is always replayed in full.
const MIN_CACHED_BYTES: usize = 256 << 10;

/// The state that the first `length_bytes` of a log produce.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplayedPrefix<S> {
    pub(crate) state: S,
    pub(crate) length_bytes: usize,
}

/// The start of a log, and the state that it produces.
#[derive(Debug)]
pub(super) struct CachedReplay {
    prefix: Vec<u8>,
    state: Box<dyn Any + Send>,
}

impl Disk {
    /// Replays `log`, the contents of the file `name`. `resume` must apply the complete records that follow the part that
    /// it is given, and must depend on nothing else.
    pub(crate) fn replay<S: Clone + Default + Send + 'static, E>(
        &self,
        name: &'static str,
        log: &[u8],
        resume: impl FnOnce(ReplayedPrefix<S>) -> Result<ReplayedPrefix<S>, E>,
    ) -> Result<ReplayedPrefix<S>, E> {
        let Some(disk) = self.0.as_simulated().filter(|_| log.len() >= MIN_CACHED_BYTES) else {
            return resume(ReplayedPrefix::default());
        };

        let cached = disk.lock_state().cached_replays.remove(name);
        let (mut prefix, state) = match cached.map(|cached| (cached.prefix, cached.state.downcast::<S>())) {
            Some((prefix, Ok(state))) if log.starts_with(&prefix) => (prefix, *state),
            _ => Default::default(),
        };
        let replayed = resume(ReplayedPrefix { state, length_bytes: prefix.len() })?;

        prefix.extend_from_slice(&log[prefix.len()..replayed.length_bytes]);
        let state = Box::new(replayed.state.clone());
        disk.lock_state().cached_replays.insert(name, CachedReplay { prefix, state });
        Ok(replayed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::disk::SimulatedDisk;

    /// Checks that a replay gives the sum of the log, and returns the number of bytes that it read.
    fn count_replayed_bytes(disk: &Disk, log: &[u8]) -> usize {
        let sum = |bytes: &[u8]| bytes.iter().copied().map(u64::from).sum::<u64>();
        let mut count = 0;
        let replayed = disk.replay("log", log, |done: ReplayedPrefix<u64>| {
            count = log.len() - done.length_bytes;
            Ok::<_, ()>(ReplayedPrefix { state: done.state + sum(&log[done.length_bytes..]), length_bytes: log.len() })
        });
        assert_eq!(replayed.unwrap().state, sum(log));
        count
    }

    #[test]
    fn a_replay_skips_only_an_unchanged_prefix() {
        let disk = SimulatedDisk::default().disk();
        let mut log = vec![1; MIN_CACHED_BYTES];
        assert_eq!(count_replayed_bytes(&disk, &log), log.len());

        log.extend([2, 3]);
        assert_eq!(count_replayed_bytes(&disk, &log), 2);

        log[7] ^= 4;
        assert_eq!(count_replayed_bytes(&disk, &log), log.len());

        log.pop();
        assert_eq!(count_replayed_bytes(&disk, &log), log.len());
    }
}
