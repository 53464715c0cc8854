//! The job coordinator. It persists each job before accepting it, and resumes the job after every restart until the
//! result is also on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};

use super::words::{WordCounts, split_into_chunks, sum_counts};
use super::{MAP_TIMEOUT, MapReduceNode, REQUEST_TIMEOUT, Reply, Request};
use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::node::spawn;
use crate::sync::Mutex;

/// The delay between polls of the reducers, and between attempts to persist a result.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The status of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum JobStatus {
    /// The job was never submitted.
    Unknown,
    /// The job is in progress.
    Running,
    /// The job finished with these word counts.
    Done(WordCounts),
}

/// An entry in the coordinator's journal.
#[derive(Debug, Serialize, Deserialize)]
enum JournalEntry {
    /// A job was accepted. The fields are the job's name and its input text.
    Submitted(String, String),
    /// A job finished. The fields are the job's name and its word counts.
    Done(String, WordCounts),
}

/// The jobs that this node coordinates. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Coordinator {
    jobs: Arc<Mutex<BTreeMap<String, JobStatus>>>,
    journal: Journal<JournalEntry>,
}

impl Coordinator {
    /// Recovers the coordinator from its journal. Also returns the input text of each unfinished job, keyed by job
    /// name.
    pub(super) fn open(disk: &Disk) -> Result<(Coordinator, BTreeMap<String, String>), JournalError> {
        let (journal, records) = Journal::open(disk, "jobs")?;
        let (mut jobs, mut unfinished_jobs) = (BTreeMap::new(), BTreeMap::new());
        for record in records {
            match record {
                JournalEntry::Submitted(job, text) => {
                    jobs.insert(job.clone(), JobStatus::Running);
                    unfinished_jobs.insert(job, text);
                }
                JournalEntry::Done(job, counts) => {
                    unfinished_jobs.remove(&job);
                    jobs.insert(job, JobStatus::Done(counts));
                }
            }
        }
        Ok((Coordinator { jobs: Arc::new(Mutex::new(jobs)), journal }, unfinished_jobs))
    }

    pub(super) fn job_status(&self, job: &str) -> JobStatus {
        self.jobs.lock().get(job).cloned().unwrap_or(JobStatus::Unknown)
    }

    /// Appends `record` to the journal without syncing, and updates the job's state in memory.
    fn record_status(&self, job: &str, status: JobStatus, record: &JournalEntry) -> Result<(), DiskError> {
        self.journal.append(record)?;
        self.jobs.lock().insert(job.to_owned(), status);
        Ok(())
    }
}

impl MapReduceNode {
    /// Accepts and starts a job, unless it is already known. The job is durable when this method returns.
    pub(super) async fn submit(&self, job: String, text: String) -> Result<(), DiskError> {
        if self.coordinator.job_status(&job) == JobStatus::Unknown {
            let record = JournalEntry::Submitted(job.clone(), text.clone());
            self.coordinator.record_status(&job, JobStatus::Running, &record)?;
            spawn(self.clone().run_job(job, text));
        }
        // Sync even for a duplicate request, which must not be acknowledged before the original request's record is
        // durable.
        self.coordinator.journal.sync().await
    }

    /// Assigns chunks to workers until every reducer has every chunk, and then persists the total counts.
    pub(super) async fn run_job(self, job: String, text: String) {
        let chunks = split_into_chunks(&text);
        let mut is_retry = false;
        let counts = loop {
            let (missing_chunks, counts) = self.poll_reducers(&job, chunks.len()).await;
            match counts {
                Some(counts) if missing_chunks.is_empty() => break counts,
                _ => {}
            }
            if is_retry && !missing_chunks.is_empty() {
                self.report_retry(&job, "assigned chunks again, because a reducer did not list them as received");
            }
            is_retry = true;
            join_all(missing_chunks.iter().map(|&chunk| self.assign_chunk(&job, chunk, &chunks[chunk as usize]))).await;
            tokio::time::sleep(POLL_INTERVAL).await;
        };
        let record = JournalEntry::Done(job.clone(), counts.clone());
        while let Err(error) = self.coordinator.journal.write(&record).await {
            tracing::error!("{}: could not save the result of job {job}: {error}", self.node_id);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        self.coordinator.jobs.lock().insert(job, JobStatus::Done(counts));
    }

    /// Polls all reducers. Returns the chunks that any responding reducer lacks, and the total counts if every reducer
    /// responded.
    async fn poll_reducers(&self, job: &str, chunk_count: usize) -> (BTreeSet<u32>, Option<WordCounts>) {
        let request = Request::Collect { job: job.to_owned() };
        let replies =
            join_all(self.all_nodes.iter().map(|reducer| self.send_request(reducer, request.clone(), REQUEST_TIMEOUT)))
                .await;
        let (mut missing_chunks, mut partial_counts) = (BTreeSet::new(), Some(Vec::new()));
        for reply in replies {
            let Ok(Reply::Held(received_chunks, counts)) = reply else {
                partial_counts = None;
                continue;
            };
            missing_chunks.extend((0..).take(chunk_count).filter(|chunk| !received_chunks.contains(chunk)));
            if let Some(partial_counts) = &mut partial_counts {
                partial_counts.push(counts);
            }
        }
        (missing_chunks, partial_counts.map(|partial_counts| sum_counts(&partial_counts)))
    }

    /// Assigns a chunk to each worker in turn until a worker completes it or all workers have been tried.
    async fn assign_chunk(&self, job: &str, chunk_index: u32, text: &str) {
        let request = Request::Map { job: job.to_owned(), chunk: chunk_index, text: text.to_owned() };
        for worker in self.all_nodes.iter().cycle().skip(chunk_index as usize).take(self.all_nodes.len()) {
            if let Ok(Reply::Done) = self.send_request(worker, request.clone(), MAP_TIMEOUT).await {
                return;
            }
            self.report_retry(job, "got no confirmation from a worker, and gave its chunk to another worker");
        }
    }

    fn report_retry(&self, job: &str, reason: &str) {
        StateLog::new(&self.node_id, &self.monitor).report_decision(Some(job), reason.to_owned());
    }
}
