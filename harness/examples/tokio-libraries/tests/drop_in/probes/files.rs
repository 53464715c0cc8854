//! Applies random calls of `tokio::fs` to a few paths.

use std::io::{self, SeekFrom};
use std::path::Path;

use netsplit_testing::rand::RngExt;
use netsplit_testing::runtime::node::rng::labeled_rng;

use super::tokio::fs::{self, File};
use super::tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

const PATHS: [&str; 7] = ["a", "./a", "b", "d", "d/a", "d//b", "d/a/b"];

pub async fn probe(root: &Path, seed: u64) -> Vec<String> {
    let mut rng = labeled_rng(seed, "files");
    fs::create_dir_all(root).await.unwrap();
    let mut file = File::create_new(root.join("a")).await.unwrap();

    let mut lines = Vec::new();
    for _ in 0..300 {
        let [path, other] = [(); 2].map(|()| PATHS[rng.random_range(0..PATHS.len())]);
        let call = rng.random_range(0..20);
        let number = rng.random_range(0..64);
        let result = match call {
            ..12 => use_path(call, &root.join(path), &root.join(other)).await.map_err(|error| Some(error.kind())),
            12..15 => reopen(&mut file, &root.join(path), number).await.map_err(|error| Some(error.kind())),
            // `EBADF` has no stable kind.
            _ => use_file(call - 15, &mut file, number).await.map_err(|_| None),
        };
        lines.push(format!("seed {seed}, call {call} with {path}, {other} and {number}: {result:?}"));
    }
    lines
}

fn show(value: impl std::fmt::Debug) -> String {
    format!("{value:?}")
}

async fn use_path(call: u8, path: &Path, other: &Path) -> io::Result<String> {
    match call {
        0 => fs::write(path, "some text").await.map(show),
        1 => fs::read_to_string(path).await,
        2 => fs::rename(path, other).await.map(show),
        3 => fs::copy(path, other).await.map(show),
        4 => fs::remove_file(path).await.map(show),
        5 => fs::create_dir(path).await.map(show),
        6 => fs::create_dir_all(path).await.map(show),
        7 => fs::remove_dir(path).await.map(show),
        8 => fs::remove_dir_all(path).await.map(show),
        9 => fs::try_exists(path).await.map(show),
        10 => fs::metadata(path).await.map(|metadata| show(metadata.is_file().then_some(metadata.len()))),
        _ => list(path).await,
    }
}

async fn list(path: &Path) -> io::Result<String> {
    let mut directory = fs::read_dir(path).await?;
    let mut entries = Vec::new();
    while let Some(entry) = directory.next_entry().await? {
        entries.push((entry.file_name(), entry.file_type().await?.is_dir()));
    }
    entries.sort();
    Ok(show(entries))
}

async fn reopen(file: &mut File, path: &Path, flags: u8) -> io::Result<String> {
    let flag = |bit: u8| flags & (1 << bit) != 0;
    let mut options = File::options();
    options.read(flag(0)).write(flag(1)).append(flag(2)).create(flag(3)).truncate(flag(4)).create_new(flag(5));

    let opened = options.open(path).await?;
    let is_file = opened.metadata().await?.is_file();
    if is_file {
        *file = opened.try_clone().await?;
    }
    Ok(show(is_file))
}

async fn use_file(call: u8, file: &mut File, number: u8) -> io::Result<String> {
    match call {
        0 => {
            file.write_all(&[number; 3]).await?;
            file.flush().await.map(show)
        }
        1 => {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes).await?;
            Ok(show(bytes))
        }
        2 => file.seek(SeekFrom::End(3 - i64::from(number / 4))).await.map(show),
        3 => file.stream_position().await.map(show),
        _ => file.set_len((number / 4).into()).await.map(show),
    }
}
