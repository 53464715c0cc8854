//! A mutex for the state that the tasks of a node share.

use std::fmt;
use std::sync::MutexGuard;

/// A [`std::sync::Mutex`] that treats poisoning as a broken invariant.
#[derive(Default)]
pub struct Mutex<T>(std::sync::Mutex<T>);

impl<T> Mutex<T> {
    /// Creates an unlocked mutex.
    pub fn new(value: T) -> Mutex<T> {
        Mutex(value.into())
    }

    /// Locks the mutex. Panics if an earlier holder of the lock has panicked.
    #[track_caller]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().expect("the mutex is not poisoned")
    }
}

impl<T: fmt::Debug> fmt::Debug for Mutex<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
