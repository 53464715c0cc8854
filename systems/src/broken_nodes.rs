//! Deliberately broken systems for testing netsplit itself. They do not appear in any list of systems.
//!
//! They include nondeterminism that `netsplit check-determinism` must detect, a node that never recovers and must fail
//! the final reads, and a node that panics. Others hang, abort or exhaust memory. A thread cannot contain those
//! failures, but a campaign must survive them.

use std::future::pending;
use std::time::{Duration, SystemTime};

use crate::node::{HTTP_PORT, Node, NodeError, spawn};
use crate::shortener::redis::REDIS;
use crate::system::System;

/// The Redis link shortener, except that the real clock determines when nodes connect to their peers.
pub const REAL_CLOCK: System = System {
    name: "planted-real-clock",
    about: "self-test: nodes use the real clock to schedule connections, so runs are nondeterministic",
    start: |node| {
        spawn(connect_to_peers_repeatedly(node.clone()));
        (REDIS.start)(node)
    },
    ..REDIS
};

/// Connects to every peer repeatedly, so that two processes cannot produce the same run by chance.
async fn connect_to_peers_repeatedly(node: Node) {
    loop {
        tokio::time::sleep(delay_from_real_clock()).await;
        for peer in &node.peers {
            // The result does not matter, because the message log records the attempt either way.
            let _ = node.net.connect(peer, HTTP_PORT, Duration::from_secs(1)).await;
        }
    }
}

/// Returns a delay of up to one second, derived from the microseconds of the real clock. Two processes almost never get
/// the same value.
#[expect(clippy::disallowed_methods, reason = "the determinism check must detect this use of the real clock")]
fn delay_from_real_clock() -> Duration {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Duration::from_millis(u64::from(now.subsec_micros() % 1000))
}

/// The Redis link shortener, except that a killed node never serves requests again, as if it were waiting for an
/// operator. It never returns a wrong response.
pub const NO_RECOVERY: System = System {
    name: "planted-no-recovery",
    about: "self-test: a node never serves requests again after a crash",
    start: |node| Box::pin(serve_unless_restarted(node)),
    ..REDIS
};

/// The Redis link shortener, except that a task on `n2` panics after two seconds.
pub const PANICS: System = System {
    name: "planted-panic",
    about: "self-test: a task on n2 panics after two seconds",
    start: |node| {
        run_later_on_n2(&node, || panic!("an invariant of n2 is broken"));
        (REDIS.start)(node)
    },
    ..REDIS
};

/// The Redis link shortener, except that a task on `n2` spins forever without yielding.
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

/// The Redis link shortener, except that `n2` aborts the whole process.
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

/// The Redis link shortener, except that `n2` allocates an excessive amount of memory.
pub const EXHAUSTS_MEMORY: System = System {
    name: "planted-hog",
    about: "self-test: n2 exhausts its memory after two seconds",
    start: |node| {
        run_later_on_n2(&node, || {
            let mut allocations = Vec::new();
            // Stop at 4 GiB, far above any memory limit, so that a broken limit cannot exhaust the machine's memory.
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

async fn serve_unless_restarted(node: Node) -> Result<(), NodeError> {
    const MARKER_FILE: &str = "running";
    if !node.disk.read(MARKER_FILE)?.is_empty() {
        return pending().await;
    }
    node.disk.append(MARKER_FILE, b"x")?;
    node.disk.sync(MARKER_FILE).await?;
    (REDIS.start)(node).await
}
