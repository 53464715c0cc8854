//! An append-only file of records that a node reads back when it restarts.
//!
//! A power loss can leave a partial record at the end of the file. That record was never synced or acknowledged, so
//! recovery truncates it. A complete but corrupted record cannot result from an interrupted write, so the node must
//! refuse to start.

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::annotations::storage::Place;
use crate::net::frame::{DecodeResult, decode_first, encode};
use crate::node::disk::replay_cache::ReplayedPrefix;
use crate::node::disk::{Disk, DiskError};

/// An append-only journal of records of type `T`.
#[derive(Debug)]
pub struct Journal<T> {
    disk: Disk,
    name: &'static str,
    record_type: PhantomData<fn(T) -> T>,
}

impl<T> Clone for Journal<T> {
    fn clone(&self) -> Journal<T> {
        Journal { disk: self.disk.clone(), name: self.name, record_type: PhantomData }
    }
}

/// The reason why a node cannot recover from its journal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JournalError {
    /// A complete record is corrupted.
    #[error("{name} is damaged at byte {at_bytes}: the disk returned what was never written")]
    Damaged {
        /// The name of the journal file.
        name: &'static str,
        /// The byte offset of the corrupted record.
        at_bytes: usize,
    },
    /// A disk operation failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl<T: Serialize + DeserializeOwned> Journal<T> {
    /// Opens a journal and reads all its records.
    pub fn open(disk: &Disk, name: &'static str) -> Result<(Journal<T>, Vec<T>), JournalError> {
        let (records, valid_bytes) = decode_undamaged(name, &disk.read(name)?, 0)?;
        Ok((Journal::repair(disk, name, valid_bytes)?, records))
    }

    /// Opens a journal and builds a state from its records. `apply` may get the records in several batches, across
    /// restarts, so that the simulator need not decode a large journal again at every restart.
    pub fn recover<S: Clone + Default + Send + 'static>(
        disk: &Disk,
        name: &'static str,
        apply: fn(&mut S, Vec<T>),
    ) -> Result<(Journal<T>, S), JournalError> {
        let bytes = disk.read(name)?;
        let replayed = disk.replay(name, &bytes, |ReplayedPrefix { mut state, length_bytes }| {
            let (records, length_bytes) = decode_undamaged(name, &bytes, length_bytes)?;
            apply(&mut state, records);
            Ok::<_, JournalError>(ReplayedPrefix { state, length_bytes })
        })?;
        Ok((Journal::repair(disk, name, replayed.length_bytes)?, replayed.state))
    }

    /// Removes a torn tail, which also syncs the file. Records that a crashed process never synced must be durable before
    /// the node acts on them.
    fn repair(disk: &Disk, name: &'static str, valid_bytes: usize) -> Result<Journal<T>, DiskError> {
        disk.truncate(name, valid_bytes)?;
        Ok(Journal { disk: disk.clone(), name, record_type: PhantomData })
    }

    /// A deliberately buggy [`Journal::open`] that does not truncate a torn tail. It treats any unreadable record as
    /// the tail and ignores all records after it.
    pub fn open_without_repair(disk: &Disk, name: &'static str) -> Result<(Journal<T>, Vec<T>), JournalError> {
        let (records, ..) = decode_records(&disk.read(name)?);
        Ok((Journal { disk: disk.clone(), name, record_type: PhantomData }, records))
    }

    /// Returns the number of bytes from the first unreadable record to the end of the file.
    pub fn unreadable_bytes(&self) -> Result<usize, DiskError> {
        let bytes = self.disk.read(self.name)?;
        let (_, valid_bytes, _) = decode_records::<T>(&bytes);
        Ok(bytes.len() - valid_bytes)
    }

    /// Appends a record, which is not durable until [`Journal::sync`] completes.
    pub fn append(&self, record: &T) -> Result<(), DiskError> {
        self.disk.append(self.name, &encode(record))
    }

    /// Returns the place of the record that has just been written, for reports. Call this before the task waits.
    pub fn last_write(&self) -> Place {
        self.disk.last_write()
    }

    /// Makes all appended records durable.
    pub async fn sync(&self) -> Result<(), DiskError> {
        self.disk.sync(self.name).await
    }

    /// Appends a record and makes it durable.
    pub async fn write(&self, record: &T) -> Result<(), DiskError> {
        self.append(record)?;
        self.sync().await
    }

    /// Atomically and durably replaces the journal's contents with `records`.
    pub fn rewrite<'a>(&self, records: impl IntoIterator<Item = &'a T>) -> Result<(), DiskError>
    where
        T: 'a,
    {
        let bytes: Vec<u8> = records.into_iter().flat_map(encode).collect();
        self.disk.replace(self.name, &bytes)
    }
}

/// Decodes the complete records from the offset `start`. Returns them with the offset of their end.
fn decode_undamaged<T: DeserializeOwned>(
    name: &'static str,
    bytes: &[u8],
    start: usize,
) -> Result<(Vec<T>, usize), JournalError> {
    let (records, valid_bytes, stop_reason) = decode_records(&bytes[start..]);
    let end = start + valid_bytes;
    if matches!(stop_reason, DecodeResult::CorruptBody(_) | DecodeResult::CorruptHeader) {
        return Err(JournalError::Damaged { name, at_bytes: end });
    }
    Ok((records, end))
}

/// Decodes the valid records at the start of `bytes`. Returns the records, their total size in bytes, and the reason
/// why decoding stopped.
fn decode_records<T: DeserializeOwned>(bytes: &[u8]) -> (Vec<T>, usize, DecodeResult<T>) {
    let (mut records, mut valid_bytes) = (Vec::new(), 0);
    loop {
        match decode_first(&bytes[valid_bytes..]) {
            DecodeResult::Frame(record, length_bytes) => {
                records.push(record);
                valid_bytes += length_bytes;
            }
            stop_reason => return (records, valid_bytes, stop_reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Journal, JournalError};
    use crate::node::disk::SimulatedDisk;

    fn journal_with_two_records() -> (SimulatedDisk, Journal<String>) {
        let disk = SimulatedDisk::default();
        let (journal, records) = Journal::<String>::open(&disk.disk(), "journal").unwrap();
        assert_eq!(records, [""; 0]);
        journal.append(&"one".to_owned()).unwrap();
        journal.append(&"two".to_owned()).unwrap();
        (disk, journal)
    }

    #[test]
    fn open_recovers_complete_records_and_drops_a_torn_tail() {
        let (disk, journal) = journal_with_two_records();
        let file_len = disk.disk().read("journal").unwrap().len();
        disk.disk().truncate("journal", file_len - 1).unwrap();
        let (_, records) = Journal::<String>::open(&disk.disk(), "journal").unwrap();
        assert_eq!(records, ["one"]);
        journal.append(&"three".to_owned()).unwrap();
        assert_eq!(Journal::<String>::open(&disk.disk(), "journal").unwrap().1, ["one", "three"]);
    }

    #[test]
    fn records_after_an_unrepaired_torn_tail_are_unreadable() {
        let (disk, _) = journal_with_two_records();
        let file_len = disk.disk().read("journal").unwrap().len();
        disk.disk().truncate("journal", file_len - 1).unwrap();
        let (journal, records) = Journal::<String>::open_without_repair(&disk.disk(), "journal").unwrap();
        assert_eq!(records, ["one"]);
        journal.append(&"three".to_owned()).unwrap();
        assert_eq!(Journal::<String>::open_without_repair(&disk.disk(), "journal").unwrap().1, ["one"]);
        assert!(matches!(Journal::<String>::open(&disk.disk(), "journal"), Err(JournalError::Damaged { .. })));
    }

    #[test]
    fn recovered_records_survive_the_next_power_loss() {
        let (disk, _) = journal_with_two_records();
        let (_, recovered_records) = Journal::<String>::open(&disk.disk(), "journal").unwrap();
        disk.lose_unsynced();
        assert_eq!(Journal::<String>::open(&disk.disk(), "journal").unwrap().1, recovered_records);
    }

    #[test]
    fn detects_a_bit_flip_at_any_position() {
        for at_permille in 0..1000 {
            let (disk, _) = journal_with_two_records();
            disk.flip_bit(at_permille, 1);
            let open_result = Journal::<String>::open(&disk.disk(), "journal").map(|(_, records)| records);
            assert!(matches!(open_result, Err(JournalError::Damaged { .. })), "{at_permille}: {open_result:?}");
        }
    }

    #[test]
    fn rewrite_replaces_all_records() {
        let (disk, journal) = journal_with_two_records();
        journal.rewrite(&["three".to_owned()]).unwrap();
        disk.lose_unsynced();
        assert_eq!(Journal::<String>::open(&disk.disk(), "journal").unwrap().1, ["three"]);
    }
}
