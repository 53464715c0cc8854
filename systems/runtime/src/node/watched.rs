//! A value whose changes tasks of one process wait for.
//!
//! It stands in the place of `tokio::sync::watch`, which wakes several waiting tasks in an order that it draws from the runtime's
//! own random numbers: no plan holds those, so two runs of one plan would differ. Here they are woken in the order in which they
//! began to wait.

use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::Notify;

/// The value; clones are the same one.
#[derive(Debug)]
pub struct Watched<T>(Arc<Shared<T>>);

#[derive(Debug)]
struct Shared<T> {
    current: Mutex<Version<T>>,
    changed: Notify,
}

#[derive(Debug)]
struct Version<T> {
    number: u64,
    value: T,
}

impl<T> Clone for Watched<T> {
    fn clone(&self) -> Watched<T> {
        Watched(self.0.clone())
    }
}

impl<T: Clone> Watched<T> {
    pub fn new(value: T) -> Watched<T> {
        Watched(Arc::new(Shared { current: Mutex::new(Version { number: 0, value }), changed: Notify::new() }))
    }

    pub fn get(&self) -> T {
        self.current().value.clone()
    }

    /// Puts `value` in the place of the one before, and wakes whoever waits, even if both are equal.
    pub fn set(&self, value: T) {
        {
            let mut current = self.current();
            current.number += 1;
            current.value = value;
        }
        self.0.changed.notify_waiters();
    }

    /// A reader that waits for what changes after this call.
    pub fn follow(&self) -> Follower<T> {
        Follower { seen: self.current().number, watched: self.clone() }
    }

    fn current(&self) -> MutexGuard<'_, Version<T>> {
        self.0.current.lock().expect("the mutex is not poisoned")
    }
}

/// A reader that knows which change it has seen last.
#[derive(Debug)]
pub struct Follower<T> {
    watched: Watched<T>,
    seen: u64,
}

impl<T: Clone> Follower<T> {
    /// Waits for a change that was not seen; it is then.
    pub async fn changed(&mut self) {
        loop {
            // Made before the look: a change in between wakes it.
            let changed = self.watched.0.changed.notified();
            let number = self.watched.current().number;
            if number != self.seen {
                self.seen = number;
                return;
            }
            changed.await;
        }
    }

    /// The value as soon as `pick` takes something of it.
    pub async fn first<R>(&mut self, pick: impl Fn(&T) -> Option<R>) -> R {
        loop {
            {
                let current = self.watched.current();
                self.seen = current.number;
                if let Some(picked) = pick(&current.value) {
                    return picked;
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

    use super::Watched;

    #[test]
    fn a_change_is_seen_once_and_the_value_as_often_as_it_is_asked_for() {
        let watched = Watched::new(None);
        let mut follower = watched.follow();
        assert!(follower.changed().now_or_never().is_none(), "nothing has changed");
        assert!(follower.first(|value| *value).now_or_never().is_none(), "the value is not set yet");
        watched.set(Some(7));
        assert_eq!(follower.first(|value| *value).now_or_never(), Some(7));
        assert!(follower.changed().now_or_never().is_none(), "reading the value marks the change as seen");
        watched.set(Some(7));
        assert!(follower.changed().now_or_never().is_some(), "setting the same value counts as a change");
        assert_eq!(watched.get(), Some(7));
    }

    /// With `tokio::sync::watch` the order of more than one differs from runtime to runtime.
    #[tokio::test(flavor = "current_thread")]
    async fn tasks_wake_in_the_order_in_which_they_began_to_wait() {
        let (watched, woken) = (Watched::new(0), Rc::new(RefCell::new(Vec::new())));
        let tasks = LocalSet::new();
        tasks
            .run_until(async {
                let waiting: Vec<_> = (0..40)
                    .map(|task| {
                        let (mut follower, woken) = (watched.follow(), woken.clone());
                        spawn_local(async move {
                            follower.changed().await;
                            woken.borrow_mut().push(task);
                        })
                    })
                    .collect();
                yield_now().await;
                watched.set(1);
                for task in waiting {
                    task.await.expect("no task panics");
                }
            })
            .await;
        assert_eq!(*woken.borrow(), (0..40).collect::<Vec<_>>());
    }
}
