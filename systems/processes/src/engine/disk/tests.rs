//! Applies random changes to a file and checks its contents after a power loss.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::content::DurableContent;

/// Modifies a file at random and simulates a power loss. Returns the contents at the last sync, just before the power
/// loss, and after it.
fn simulate_power_loss(seed: u64, torn_permille: u16) -> [Vec<u8>; 3] {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("file");
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut random_below = |bound: u64| rng.next_u64() % bound;
    fs::write(&path, vec![1; random_below(20_000) as usize]).unwrap();
    let file = OpenOptions::new().read(true).write(true).open(&path).unwrap();
    let size = || file.metadata().unwrap().len();
    let (mut content, mut synced_contents) = (DurableContent::with_durable_length(size()), fs::read(&path).unwrap());
    for step in 2..30 {
        let now = Duration::from_secs(step);
        match random_below(8) {
            0 => {
                content.mark_synced(&path).unwrap();
                synced_contents = fs::read(&path).unwrap();
            }
            1 | 2 => {
                let length = random_below(25_000);
                content.before_resize(&path, size(), length, now).unwrap();
                file.set_len(length).unwrap();
            }
            choice => {
                let start = if choice < 5 { size() } else { random_below(25_000) };
                let end = start + 1 + random_below(9000);
                content.before_write(&path, size(), &(start..end), now).unwrap();
                file.write_all_at(&vec![step as u8; (end - start) as usize], start).unwrap();
            }
        }
    }
    let latest_contents = fs::read(&path).unwrap();
    content.roll_back(&path, size(), torn_permille, Duration::from_secs(30)).unwrap();
    [synced_contents, latest_contents, fs::read(&path).unwrap()]
}

#[test]
fn file_reverts_to_last_sync_without_torn_writes() {
    for seed in 0..300 {
        let [synced_contents, _, recovered_contents] = simulate_power_loss(seed, 0);
        assert!(
            recovered_contents == synced_contents,
            "seed {seed}: got {} bytes, expected {}",
            recovered_contents.len(),
            synced_contents.len()
        );
    }
}

#[test]
fn file_is_unchanged_if_all_sectors_survive() {
    for seed in 0..100 {
        let [_, latest_contents, recovered_contents] = simulate_power_loss(seed, 1000);
        assert!(recovered_contents == latest_contents, "seed {seed}");
    }
}

#[test]
fn each_sector_of_a_torn_write_is_old_or_new() {
    for seed in 0..300 {
        let [synced_contents, latest_contents, recovered_contents] =
            simulate_power_loss(seed, 1 + (seed * 37 % 998) as u16);
        for (index, sector) in recovered_contents.chunks(512).enumerate() {
            let matches_version = |version: &Vec<u8>| {
                version.chunks(512).nth(index).is_some_and(|expected_sector| expected_sector.starts_with(sector))
            };
            assert!(
                matches_version(&synced_contents) || matches_version(&latest_contents),
                "seed {seed}, sector {index}"
            );
        }
    }
}
