//! The ABD register, in which reads and writes each have two phases.

use super::coordinator::{Coordinator, NoQuorumError};
use super::replica::Record;
use super::version::{Version, VersionGenerator, VersionSource, Versioned};
use super::{ReadRepair, Reply, Request, VariantConfig};

/// Serves the registers of all links on one node.
pub(super) struct Register {
    coordinator: Coordinator,
    version_generator: VersionGenerator,
    variant: VariantConfig,
}

/// The result of querying a read quorum for a link.
pub(super) struct QueryResult {
    /// The value with the highest version.
    pub(super) highest_value: Option<Versioned>,
    /// The number of responding replicas that have the highest version.
    holder_count: usize,
}

impl Register {
    pub(super) fn new(
        coordinator: Coordinator,
        version_generator: VersionGenerator,
        variant: VariantConfig,
    ) -> Register {
        Register { coordinator, version_generator, variant }
    }

    /// Returns whether an update has a first phase.
    pub(super) fn reads_before_update(&self) -> bool {
        self.variant.version_source != VersionSource::WallClockWithoutRead
    }

    /// Runs the first phase of a read or write, which finds the highest version in a read quorum.
    pub(super) async fn query(&self, code: &str) -> Result<QueryResult, NoQuorumError> {
        let replies =
            self.coordinator.request_quorum(&Request::Query(code.to_owned()), self.variant.read_quorum).await?;
        let value: Vec<Versioned> = replies.into_iter().filter_map(Reply::into_value).collect();
        let highest_value = value.iter().max_by_key(|value| &value.version).cloned();
        let holder_count = value.iter().filter(|value| Some(*value) == highest_value.as_ref()).count();
        Ok(QueryResult { highest_value, holder_count })
    }

    /// Runs the second phase of a read or write, which ensures that a write quorum has this version or a newer version.
    async fn store(&self, code: &str, value: Versioned) -> Result<(), NoQuorumError> {
        let record = Record { code: code.to_owned(), held: value };
        self.coordinator
            .request_quorum(&Request::Store(vec![record]), self.variant.write_quorum)
            .await
            .map(|_stored| ())
    }

    /// Reads a link. Queries a quorum and writes the highest version back, so that no later read returns an older
    /// version.
    ///
    /// The write-back is skipped if a write quorum has already reported that version. Replicas report only durable
    /// values, so the write-back would be redundant.
    pub(super) async fn read(&self, code: &str) -> Result<Option<Versioned>, NoQuorumError> {
        let QueryResult { highest_value: highest, holder_count } = self.query(code).await?;
        let enough_holders = match self.variant.read_repair {
            ReadRepair::Always => self.variant.write_quorum,
            ReadRepair::OnMismatch => self.variant.write_quorum.min(self.variant.read_quorum),
            // Deliberate bug in `quorum-no-write-back`.
            ReadRepair::Off => 0,
        };
        if let Some(value) = &highest
            && holder_count < enough_holders
        {
            self.store(code, value.clone()).await?;
        }
        Ok(highest)
    }

    /// Stores `url` under a new version. `latest_version` is the highest version that the caller just read.
    pub(super) async fn write(
        &self,
        code: &str,
        url: &str,
        latest_version: Option<&Version>,
    ) -> Result<(), NoQuorumError> {
        self.store(
            code,
            Versioned { version: self.version_generator.next_version(latest_version), url: url.to_owned() },
        )
        .await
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
