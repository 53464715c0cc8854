//! A drop-in replacement for `tokio` that uses the tasks, sockets and files of a simulated node.

#[doc(no_inline)]
pub use ::tokio::*;

pub use super::spawn;

pub mod fs;
pub mod net;
pub(super) mod tcp;
mod udp;

/// Tasks that run on the current simulated node.
pub mod task {
    use std::future::Future;
    use std::ops::{Deref, DerefMut};

    #[doc(no_inline)]
    pub use ::tokio::task::*;

    pub use crate::drop_in::spawn;

    /// Spawns a task on the current simulated node. Outside a simulation, spawns it on the current `LocalSet`.
    #[track_caller]
    pub fn spawn_local<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
        if crate::drop_in::current_context().is_ok() { spawn(task) } else { ::tokio::task::spawn_local(task) }
    }

    /// A collection of tasks that can be awaited together.
    #[derive(Debug)]
    pub struct JoinSet<T>(::tokio::task::JoinSet<T>);

    impl<T> Default for JoinSet<T> {
        fn default() -> JoinSet<T> {
            JoinSet(::tokio::task::JoinSet::new())
        }
    }

    impl<T: 'static> JoinSet<T> {
        /// Creates an empty set.
        pub fn new() -> JoinSet<T> {
            JoinSet::default()
        }

        /// Spawns a task on the current simulated node and adds it to the set.
        #[track_caller]
        pub fn spawn(&mut self, task: impl Future<Output = T> + 'static) -> AbortHandle {
            if crate::drop_in::is_standalone() {
                return crate::drop_in::spawn_standalone(|tasks| self.0.spawn_local_on(task, tasks));
            }

            let _guard = crate::node::process::allow_local_tasks();
            self.0.spawn_local(crate::drop_in::bind_to_current_node(task))
        }

        /// Waits for all tasks and returns their results in completion order.
        pub async fn join_all(self) -> Vec<T> {
            self.0.join_all().await
        }
    }

    impl<T> Deref for JoinSet<T> {
        type Target = ::tokio::task::JoinSet<T>;

        fn deref(&self) -> &Self::Target {
            &self.0
        }
    }

    impl<T> DerefMut for JoinSet<T> {
        fn deref_mut(&mut self) -> &mut Self::Target {
            &mut self.0
        }
    }
}
