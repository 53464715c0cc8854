//! The register: ABD's two phases, for reads and for writes.

use super::coordinator::{Coordinator, NoQuorumError};
use super::replica::Record;
use super::version::{Version, VersionGenerator, Versioned};
use super::{Reply, Request, Variant};

/// The registers of all links, as one node serves them.
pub(super) struct Register {
    coordinator: Coordinator,
    writer: VersionGenerator,
    variant: Variant,
}

/// What the replicas hold of a link.
pub(super) struct QueryResult {
    /// The highest version.
    pub(super) highest: Option<Versioned>,
    /// How many of those that were asked hold it.
    holder_count: usize,
}

impl Register {
    pub(super) fn new(coordinator: Coordinator, writer: VersionGenerator, variant: Variant) -> Register {
        Register { coordinator, writer, variant }
    }

    /// The first phase of both: the highest version that a read quorum holds.
    pub(super) async fn query(&self, code: &str) -> Result<QueryResult, NoQuorumError> {
        let quorum_size = (self.variant.read_quorum)(self.coordinator.replica_count());
        let replies = self.coordinator.gather(&Request::Query(code.to_owned()), quorum_size).await?;
        let value: Vec<Versioned> = replies.into_iter().filter_map(Reply::into_value).collect();
        let highest = value.iter().max_by_key(|value| &value.version).cloned();
        let holders = value.iter().filter(|value| Some(*value) == highest.as_ref()).count();
        Ok(QueryResult { highest, holder_count: holders })
    }

    /// The second phase of both: a write quorum holds this version or a newer one.
    async fn store(&self, code: &str, value: Versioned) -> Result<(), NoQuorumError> {
        let quorum_size = (self.variant.write_quorum)(self.coordinator.replica_count());
        let record = Record { code: code.to_owned(), held: value };
        self.coordinator.gather(&Request::Store(vec![record]), quorum_size).await.map(|_stored| ())
    }

    /// Queries, writes the highest back so that no later read sees less, then answers it.
    ///
    /// Nothing is written back if as many replicas as a write awaits have shown that they hold it: what a replica shows is
    /// durable, so the write-back could only repeat what they said.
    pub(super) async fn read(&self, code: &str) -> Result<Option<Versioned>, NoQuorumError> {
        let QueryResult { highest, holder_count: holders } = self.query(code).await?;
        // Deliberate bug in `quorum-no-write-back`.
        if let Some(value) = &highest
            && self.variant.write_back
            && holders < (self.variant.write_quorum)(self.coordinator.replica_count())
        {
            self.store(code, value.clone()).await?;
        }
        Ok(highest)
    }

    /// Stores a new version, by one who has just seen `latest_version`.
    pub(super) async fn write(
        &self,
        code: &str,
        url: &str,
        latest_version: Option<&Version>,
    ) -> Result<(), NoQuorumError> {
        self.store(code, Versioned { version: self.writer.next(latest_version), url: url.to_owned() }).await
    }
}

impl Reply {
    fn into_value(self) -> Option<Versioned> {
        match self {
            Reply::Held(value) => value,
            Reply::Stored | Reply::Failed => None,
        }
    }
}
