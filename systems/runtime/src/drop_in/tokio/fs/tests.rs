//! Tests the effects of crashes and power loss on files. The example crate `tokio-libraries` compares the calls with tokio's.

use std::collections::BTreeSet;
use std::io::{self, SeekFrom};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use tokio::io::{AsyncSeekExt, AsyncWriteExt};

use crate::drop_in::tokio::fs::{self, File};
use crate::drop_in::within;
use crate::node::disk::{DiskFault, SimulatedDisk};
use crate::test_cluster::standalone_node;

/// The contents that the file `state` can have after a fault.
#[derive(Default)]
struct Outcomes {
    during_update: BTreeSet<String>,
    after_update: BTreeSet<String>,
}

/// A crash loses as little as a power loss that keeps everything.
const CRASH: &[u16] = &[1000];
const POWER_LOSS: &[u16] = &[0, 400, 700, 1000];

/// Interrupts `update` at its start, at each point where it waits for the disk, and after its end.
async fn outcomes(torn_permilles: &[u16], update: impl AsyncFn() -> io::Result<()>) -> Outcomes {
    let mut outcomes = Outcomes::default();
    for &torn_permille in torn_permilles {
        for poll_count in 1.. {
            let disk = SimulatedDisk::with_sync_latency(Duration::from_millis(1));
            disk.disk().replace("state", b"old").unwrap();

            let mut update = Box::pin(within(standalone_node("n1", &disk), async { update().await.unwrap() }));
            let mut is_finished = false;
            for _ in 0..poll_count {
                is_finished = futures::poll!(&mut update).is_ready();
                tokio::time::sleep(Duration::from_millis(2)).await;
            }

            disk.set_fault(DiskFault { torn_permille, ..DiskFault::default() });
            disk.lose_unsynced();
            let contents = String::from_utf8(disk.disk().read("state").unwrap()).unwrap();
            if is_finished {
                outcomes.after_update.insert(contents);
                break;
            }
            if disk.is_syncing() || poll_count == 1 {
                outcomes.during_update.insert(contents);
            }
        }
    }
    outcomes
}

async fn replace_with_synced_file() -> io::Result<()> {
    let mut file = File::create("state.tmp").await?;
    file.write_all(b"new").await?;
    file.sync_all().await?;
    fs::rename("state.tmp", "state").await
}

async fn replace_durably() -> io::Result<()> {
    replace_with_synced_file().await?;
    File::open(".").await?.sync_all().await
}

#[tokio::test(start_paused = true)]
async fn a_replacement_with_both_syncs_is_atomic_and_durable() {
    let outcomes = outcomes(POWER_LOSS, replace_durably).await;
    assert_eq!(Vec::from_iter(outcomes.during_update), ["new", "old"]);
    assert_eq!(Vec::from_iter(outcomes.after_update), ["new"]);
}

#[tokio::test(start_paused = true)]
async fn only_a_power_loss_can_undo_an_unsynced_rename() {
    assert_eq!(Vec::from_iter(outcomes(CRASH, replace_with_synced_file).await.after_update), ["new"]);
    assert_eq!(Vec::from_iter(outcomes(POWER_LOSS, replace_with_synced_file).await.after_update), ["new", "old"]);
}

#[tokio::test(start_paused = true)]
async fn a_rename_does_not_sync_the_data() {
    let update = async || {
        fs::write("state.tmp", "new").await?;
        fs::rename("state.tmp", "state").await?;
        File::open(".").await?.sync_all().await
    };
    assert_eq!(Vec::from_iter(outcomes(POWER_LOSS, update).await.after_update), ["", "n", "ne", "new"]);
}

#[tokio::test(start_paused = true)]
async fn a_crash_can_empty_a_file_that_is_rewritten_in_place() {
    let update = async || fs::write("state", "new").await;
    assert_eq!(Vec::from_iter(outcomes(CRASH, update).await.during_update), ["", "old"]);
}

#[tokio::test(start_paused = true)]
async fn a_started_call_finishes_although_its_caller_is_cancelled() {
    type Call = fn() -> BoxFuture<'static, io::Result<()>>;

    let calls: [(Call, &[u8]); 5] = [
        (|| fs::write("state", "new").boxed(), b"new"),
        (|| fs::copy("source", "state").map_ok(drop).boxed(), b"new"),
        (|| fs::rename("source", "state").boxed(), b"new"),
        (|| fs::remove_file("state").boxed(), b""),
        (|| File::create("state").map_ok(drop).boxed(), b""),
    ];
    for (index, (call, expected)) in calls.into_iter().enumerate() {
        for poll_count in 1..=3 {
            let disk = SimulatedDisk::with_sync_latency(Duration::from_millis(5));
            disk.disk().replace("state", b"old").unwrap();
            disk.disk().replace("source", b"new").unwrap();

            let mut call = Box::pin(within(standalone_node("n1", &disk), call()).fuse());
            for _ in 0..poll_count {
                let _progress = futures::poll!(&mut call);
            }
            drop(call);

            tokio::time::sleep(Duration::from_secs(1)).await;
            assert_eq!(disk.disk().read("state").unwrap(), expected, "call {index} after {poll_count} polls");
        }
    }
}

#[test]
fn the_end_of_the_process_interrupts_a_call() {
    let disk = SimulatedDisk::with_sync_latency(Duration::from_millis(5));
    disk.disk().replace("state", b"old").unwrap();

    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    runtime.spawn(within(standalone_node("n1", &disk), fs::write("state", "new")));
    runtime.block_on(async { tokio::time::sleep(Duration::from_millis(1)).await });
    drop(runtime);

    assert_eq!(disk.disk().read("state").unwrap(), b"");
}

#[tokio::test(start_paused = true)]
async fn a_crash_can_separate_any_two_changes() {
    let update = async || {
        let mut file = File::options().append(true).open("state").await?;
        file.write_all(b"e").await?;
        file.write_all(b"r").await?;
        file.set_len(1).await?;
        fs::rename("state", "backup").await?;
        fs::rename("backup", "state").await
    };
    assert_eq!(Vec::from_iter(outcomes(CRASH, update).await.during_update), ["", "o", "old", "olde", "older"]);
}

#[tokio::test(start_paused = true)]
async fn a_power_loss_undoes_only_unsynced_overwrites_and_removals() {
    let update = async || {
        let mut file = File::options().write(true).open("state").await?;
        file.write_all(b"O").await?;
        file.sync_data().await?;
        file.seek(SeekFrom::End(-1)).await?;
        file.write_all(b"DER").await?;
        fs::remove_file("state").await
    };
    assert_eq!(Vec::from_iter(outcomes(&[0], update).await.after_update), ["Old"]);
}

#[tokio::test]
async fn a_failed_or_lying_sync_commits_no_rename() {
    for sync_fails in [true, false] {
        let disk = SimulatedDisk::default();
        disk.disk().replace("a", b"data").unwrap();
        disk.set_fault(DiskFault { sync_fails, sync_lies: !sync_fails, ..DiskFault::default() });

        let rename = async {
            fs::rename("a", "b").await?;
            File::open(".").await?.sync_all().await
        };
        assert_eq!(within(standalone_node("n1", &disk), rename).await.is_err(), sync_fails);
        disk.lose_unsynced();
        assert_eq!(disk.files(), [("a".to_owned(), b"data".to_vec())]);
    }
}
