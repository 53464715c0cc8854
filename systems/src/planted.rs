//! Systems with planted bugs, for the tests of netsplit itself: a leak that `netsplit check-determinism` must find, a node that
//! does not come back, which the final reads must find, one that panics, and those that no thread can contain, which a campaign must
//! survive.
//! No list shows them.

use std::future::pending;
use std::time::{Duration, SystemTime};

#[doc(hidden)]
pub use crate::compat::in_planted::*;
use crate::node::{HTTP_PORT, Node, NodeError, spawn};
use crate::shortener::redis::REDIS;
use crate::system::System;

/// The link shortener on Redis, but when a node greets the others depends on the real clock.
pub const REAL_CLOCK: System = System {
    name: "planted-real-clock",
    about: "self-test: nodes use the real clock to schedule connections, so runs are nondeterministic",
    start: |node| {
        spawn(connect_to_peers_repeatedly(node.clone()));
        (REDIS.start)(node)
    },
    ..REDIS
};

/// Again and again, so that two processes can't come to the same run by chance.
async fn connect_to_peers_repeatedly(node: Node) {
    loop {
        tokio::time::sleep(delay_from_real_clock()).await;
        for peer in &node.peers {
            // Whether it answers is all the same: the record of messages has it.
            let _ = node.net.connect(peer, HTTP_PORT, Duration::from_secs(1)).await;
        }
    }
}

/// Up to a second, by the microsecond at which it is asked: two processes hardly ever ask at the same one.
#[expect(clippy::disallowed_methods, reason = "the determinism check must detect this use of the real clock")]
fn delay_from_real_clock() -> Duration {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Duration::from_millis(u64::from(now.subsec_micros() % 1000))
}

/// The link shortener on Redis, but a node that was killed waits for an operator instead of serving again. Nothing that it ever
/// answered is wrong.
pub const NO_RECOVERY: System = System {
    name: "planted-no-recovery",
    about: "self-test: a node never serves requests again after a crash",
    start: |node| Box::pin(serve_once(node)),
    ..REDIS
};

/// The link shortener on Redis, but a task of `n2` breaks an invariant of its own after two seconds.
pub const PANICS: System = System {
    name: "planted-panic",
    about: "self-test: a task on n2 panics after two seconds",
    start: |node| {
        run_later_on_n2(&node, || panic!("an invariant of n2 is broken"));
        (REDIS.start)(node)
    },
    ..REDIS
};

/// The link shortener on Redis, but a task of `n2` never gives its thread back.
pub const HANGS: System = System {
    name: "planted-hang",
    about: "self-test: a task on n2 enters an infinite loop after two seconds",
    start: |node| {
        run_later_on_n2(&node, || {
            loop {
                std::hint::spin_loop();
            }
        });
        (REDIS.start)(node)
    },
    ..REDIS
};

/// The link shortener on Redis, but `n2` ends the whole process.
pub const ABORTS: System = System {
    name: "planted-abort",
    about: "self-test: n2 aborts the process after two seconds",
    start: |node| {
        run_later_on_n2(&node, || {
            eprintln!("n2 has had enough");
            std::process::abort()
        });
        (REDIS.start)(node)
    },
    ..REDIS
};

/// The link shortener on Redis, but `n2` takes memory and takes memory.
pub const EXHAUSTS_MEMORY: System = System {
    name: "planted-hog",
    about: "self-test: n2 exhausts its memory after two seconds",
    start: |node| {
        run_later_on_n2(&node, || {
            let mut allocations = Vec::new();
            // An end, far beyond every bound, so that a bound that fails costs a machine nothing.
            while allocations.len() < 4096 {
                allocations.push(vec![1_u8; 1 << 20]);
            }
        });
        (REDIS.start)(node)
    },
    ..REDIS
};

fn run_later_on_n2(node: &Node, action: impl FnOnce() + 'static) {
    if node.id.as_ref() == "n2" {
        spawn(async {
            tokio::time::sleep(Duration::from_secs(2)).await;
            action();
        });
    }
}

async fn serve_once(node: Node) -> Result<(), NodeError> {
    const MARKER_FILE: &str = "running";
    if !node.disk.read(MARKER_FILE)?.is_empty() {
        return pending().await;
    }
    node.disk.append(MARKER_FILE, b"x")?;
    node.disk.sync(MARKER_FILE).await?;
    (REDIS.start)(node).await
}
