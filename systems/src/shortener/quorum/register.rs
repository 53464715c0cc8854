//! The ABD register, in which reads and writes each have two phases.

use std::sync::Arc;

use netsplit_runtime::sometimes;

use super::coordinator::{Access, Coordinator, NoQuorumError, Round};
use super::message::{Reply, Request};
use super::replica::Record;
use super::variant::{ReadRepair, VariantConfig};
use super::version::{Version, VersionGenerator, VersionSource, Versioned};
use super::view::View;

/// Serves the registers of all links on one node.
pub(super) struct Register {
    pub(super) coordinator: Coordinator,
    pub(super) version_generator: VersionGenerator,
    pub(super) variant: VariantConfig,
}

/// The result of querying a read quorum for a link.
struct QueryResult {
    /// The value with the highest version.
    highest_value: Option<Versioned>,
    /// The responding replicas that have the highest version.
    holders: Vec<Arc<str>>,
    view: Arc<View>,
}

impl Register {
    /// Returns whether an update has a first phase.
    pub(super) fn reads_before_update(&self) -> bool {
        self.variant.version_source != VersionSource::WallClockWithoutRead
    }

    /// Runs the first phase of a read or write, which finds the highest version in a read quorum.
    async fn query(&self, code: &str) -> Result<QueryResult, NoQuorumError> {
        let Round { replies, view } =
            self.coordinator.request_quorum(&Request::Query(code.to_owned()), Access::Read).await?;
        let values: Vec<(Arc<str>, Versioned)> =
            replies.into_iter().filter_map(|(replica, reply)| Some((replica, reply.into_value()?))).collect();
        let highest_value = values.iter().map(|(_, value)| value).max_by_key(|value| &value.version).cloned();
        let highest_replies = values.into_iter().filter(|(_, value)| Some(value) == highest_value.as_ref());
        let holders = highest_replies.map(|(replica, _)| replica).collect();
        Ok(QueryResult { highest_value, holders, view })
    }

    /// Runs the second phase of a read or write, which ensures that a write quorum has this version or a newer version.
    async fn store(&self, code: &str, value: Versioned) -> Result<(), NoQuorumError> {
        let record = Record { code: code.to_owned(), held: value };
        self.coordinator.request_quorum(&Request::Store(vec![record]), Access::Write).await.map(|_stored| ())
    }

    /// Reads a link. Queries a quorum and writes the highest version back, so that no later read returns an older
    /// version.
    ///
    /// The write-back is skipped if a write quorum has already reported that version. Replicas report only durable
    /// values, so the write-back would be redundant.
    pub(super) async fn read(&self, code: &str) -> Result<Option<Versioned>, NoQuorumError> {
        self.write_back(code, self.query(code).await?).await
    }

    /// Runs the first phase of a write to an existing link, and returns the link's version.
    ///
    /// A write that finds a tombstone stores nothing, so it ends as a read does.
    pub(super) async fn query_existing(&self, code: &str) -> Result<Option<Version>, NoQuorumError> {
        match self.query(code).await? {
            QueryResult { highest_value: Some(Versioned { version, url: Some(_) }), .. } => Ok(Some(version)),
            result => self.write_back(code, result).await.map(|_tombstone| None),
        }
    }

    async fn write_back(&self, code: &str, result: QueryResult) -> Result<Option<Versioned>, NoQuorumError> {
        let QueryResult { highest_value: highest, holders, view } = result;
        let holders_form = |access| self.coordinator.quorum(access, &view).is_met_by(&holders);
        let has_enough_holders = match self.variant.read_repair {
            ReadRepair::Always => holders_form(Access::Write),
            ReadRepair::OnMismatch => holders_form(Access::Write) || holders_form(Access::Read),
            // Trade-off in `quorum-no-write-back`.
            ReadRepair::Off => true,
        };
        if let Some(value) = &highest
            && !has_enough_holders
        {
            tracing::debug!("writes the highest version back, because it came only from {}", holders.join(", "));
            sometimes!("a read writes a version back");
            self.store(code, value.clone()).await.inspect_err(|_| sometimes!("the write-back of a read fails"))?;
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
        let version = self.version_generator.next_version(latest_version);
        self.store(code, Versioned { version, url: Some(url.to_owned()) }).await
    }

    /// Stores the first URL of a link, or its tombstone if there is no `url`.
    pub(super) async fn begin_generation(
        &self,
        code: &str,
        url: Option<&str>,
        latest_version: Option<&Version>,
    ) -> Result<(), NoQuorumError> {
        let version = self.version_generator.first_version(latest_version);
        self.store(code, Versioned { version, url: url.map(str::to_owned) }).await
    }
}

impl Reply {
    fn into_value(self) -> Option<Versioned> {
        match self {
            Reply::Held(value) => value,
            Reply::Stored | Reply::Noted | Reply::Copied { .. } | Reply::Failed => None,
        }
    }
}
