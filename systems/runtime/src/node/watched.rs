//! A deterministic replacement for `tokio::sync::watch`, for tasks in one process.
//!
//! `tokio::sync::watch` wakes waiting tasks in an order chosen by the runtime's own RNG. A plan does not control that
//! RNG, so two runs of the same plan would differ. This type wakes tasks in the order in which they started waiting.

use std::sync::Arc;

use crate::sync::Mutex;
use tokio::sync::Notify;

/// A shared value that notifies subscribers when it is set. Clones share the same value.
#[derive(Debug)]
pub struct WatchedValue<T>(Arc<Shared<T>>);

#[derive(Debug)]
struct Shared<T> {
    current: Mutex<VersionedValue<T>>,
    change_notifier: Notify,
}

#[derive(Debug)]
struct VersionedValue<T> {
    version: u64,
    value: T,
}

impl<T> Clone for WatchedValue<T> {
    fn clone(&self) -> WatchedValue<T> {
        WatchedValue(self.0.clone())
    }
}

impl<T: Clone> WatchedValue<T> {
    /// Creates a watched value that starts as `value`.
    pub fn new(value: T) -> WatchedValue<T> {
        WatchedValue(Arc::new(Shared {
            current: Mutex::new(VersionedValue { version: 0, value }),
            change_notifier: Notify::new(),
        }))
    }

    /// Returns a copy of the current value.
    pub fn get(&self) -> T {
        self.0.current.lock().value.clone()
    }

    /// Replaces the value and wakes all waiting subscribers, even if the new value equals the old value.
    pub fn set(&self, value: T) {
        {
            let mut current = self.0.current.lock();
            current.version += 1;
            current.value = value;
        }
        self.0.change_notifier.notify_waiters();
    }

    /// Returns a subscriber that sees changes made after this call.
    pub fn subscribe(&self) -> Subscriber<T> {
        Subscriber { seen_version: self.0.current.lock().version, watched: self.clone() }
    }
}

/// A subscriber to a [`WatchedValue`] value, which tracks the last version that it has seen.
#[derive(Debug)]
pub struct Subscriber<T> {
    watched: WatchedValue<T>,
    seen_version: u64,
}

impl<T: Clone> Subscriber<T> {
    /// Waits for an unseen change and marks it as seen.
    pub async fn changed(&mut self) {
        loop {
            // Register for notification before checking the version, so that a change in between is not missed.
            let notified = self.watched.0.change_notifier.notified();
            let version = self.watched.0.current.lock().version;
            if version != self.seen_version {
                self.seen_version = version;
                return;
            }
            notified.await;
        }
    }

    /// Waits until `extract` returns `Some` for the current value, and returns the result.
    pub async fn wait_for<R>(&mut self, extract: impl Fn(&T) -> Option<R>) -> R {
        loop {
            {
                let current = self.watched.0.current.lock();
                self.seen_version = current.version;
                if let Some(result) = extract(&current.value) {
                    return result;
                }
            }
            self.changed().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::rc::Rc;

    use futures::FutureExt;
    use tokio::task::{LocalSet, spawn_local, yield_now};

    use super::WatchedValue;

    #[test]
    fn change_is_reported_once_and_the_value_stays_readable() {
        let watched = WatchedValue::new(None);
        let mut subscriber = watched.subscribe();
        assert!(subscriber.changed().now_or_never().is_none(), "nothing has changed");
        assert!(subscriber.wait_for(|value| *value).now_or_never().is_none(), "the value is not set yet");
        watched.set(Some(7));
        assert_eq!(subscriber.wait_for(|value| *value).now_or_never(), Some(7));
        assert!(subscriber.changed().now_or_never().is_none(), "reading the value marks the change as seen");
        watched.set(Some(7));
        assert!(subscriber.changed().now_or_never().is_some(), "setting the same value counts as a change");
        assert_eq!(watched.get(), Some(7));
    }

    /// With `tokio::sync::watch`, the wake order of multiple tasks differs between runtimes.
    #[tokio::test(flavor = "current_thread")]
    async fn tasks_wake_in_fifo_order() {
        let (watched, wake_order) = (WatchedValue::new(0), Rc::new(RefCell::new(Vec::new())));
        let local_set = LocalSet::new();
        local_set
            .run_until(async {
                let handles: Vec<_> = (0..40)
                    .map(|task| {
                        let (mut subscriber, wake_order) = (watched.subscribe(), wake_order.clone());
                        spawn_local(async move {
                            subscriber.changed().await;
                            wake_order.borrow_mut().push(task);
                        })
                    })
                    .collect();
                yield_now().await;
                watched.set(1);
                for task in handles {
                    task.await.expect("no task panics");
                }
            })
            .await;
        assert_eq!(*wake_order.borrow(), (0..40).collect::<Vec<_>>());
    }
}
