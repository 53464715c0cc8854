//! The source of truth behind the caches. Redis stores each link with a version, and every write increments the version
//! in the same transaction.

use std::sync::Arc;
use std::time::Duration;

use ::redis::{Pipeline, cmd, pipe};
use tokio::time::Instant;

use super::cache::Entry;
use super::{REQUEST_TIMEOUT, Write};
use crate::node::Node;
use crate::node::monitor::InvariantMonitor;
use crate::shortener::api::{CONTENTION, MAX_CAS_ATTEMPTS};
use crate::shortener::redis::{link_key, watch_and_read};
use crate::shortener::redis_pool::{Pool, PooledConnection, map_error_to_no_effect};
use crate::shortener::{Unavailable, WriteResult, claim_result, create_result};

/// Versioned links in Redis. Clones share a connection pool.
#[derive(Clone)]
pub(super) struct Store {
    pool: Arc<Pool>,
    cas_retry_timeout: Duration,
    node_id: Arc<str>,
    monitor: InvariantMonitor,
}

/// The time after which a compare-and-set stops retrying, so that the caller gets a response before it times out.
const CAS_RETRY_TIMEOUT: Duration = Duration::from_millis(200);

fn version_key(code: &str) -> String {
    format!("version:{code}")
}

/// The replies of a versioned write transaction: the write command's reply, the new version and the new target.
type WriteReplies = (Option<String>, u64, Option<String>);

impl Store {
    pub(super) fn new(node: &Node) -> Store {
        Store {
            pool: Arc::new(Pool::new(node, REQUEST_TIMEOUT * node.net.timeout_scale())),
            cas_retry_timeout: CAS_RETRY_TIMEOUT * node.net.timeout_scale(),
            node_id: node.id.clone(),
            monitor: node.board.clone(),
        }
    }

    /// Reports a version's target to the invariant monitor. Caches compare entries only by version, so all nodes must
    /// agree on each version's target.
    fn report_version(&self, code: &str, entry: Entry) -> Entry {
        let version_label = format!("{} of {code}", entry.version);
        self.monitor.check_agreement(
            &self.node_id,
            "version",
            version_label,
            entry.url.as_deref().unwrap_or("no target"),
        );
        entry
    }

    /// Reads a link's current target and version.
    pub(super) async fn read(&self, code: &str) -> Result<Entry, Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let result = connection.run_pipeline(pipe().atomic().get(link_key(code)).get(version_key(code))).await;
        let (url, version): (Option<String>, Option<u64>) = map_error_to_no_effect(result)?;
        connection.release();
        Ok(self.report_version(code, Entry { version: version.unwrap_or(0), url }))
    }

    /// Executes a write. Returns its result and the link's entry after the write.
    pub(super) async fn write(&self, write: &Write) -> Result<(WriteResult, Entry), Unavailable> {
        match write {
            Write::Create { code, url } => {
                let (previous_url, entry) = self.set_if_absent(code, url).await?;
                Ok((create_result(previous_url, url), entry))
            }
            Write::Claim { alias, url } => {
                let (previous_url, entry) = self.set_if_absent(alias, url).await?;
                Ok((claim_result(previous_url), entry))
            }
            Write::Retarget { code, url } => {
                let mut transaction = pipe();
                transaction.atomic().cmd("SET").arg(link_key(code)).arg(url).arg("XX");
                let (set_reply, entry) = self.run_and_bump_version(code, transaction).await?;
                Ok((set_reply.map_or(WriteResult::Absent, |_| WriteResult::Done), entry))
            }
            Write::CompareAndSet { code, old: expected_url, new: new_url } => {
                self.compare_and_set(code, expected_url, Some(new_url)).await
            }
            Write::CompareAndDelete { code, old: expected_url } => self.compare_and_set(code, expected_url, None).await,
            Write::Delete { code } => {
                let mut transaction = pipe();
                transaction.atomic().cmd("GETDEL").arg(link_key(code));
                let (previous_url, entry) = self.run_and_bump_version(code, transaction).await?;
                Ok((previous_url.map_or(WriteResult::Absent, |_| WriteResult::Done), entry))
            }
        }
    }

    /// Creates the link if it does not exist. Otherwise returns its current target.
    async fn set_if_absent(&self, code: &str, url: &str) -> Result<(Option<String>, Entry), Unavailable> {
        let mut transaction = pipe();
        transaction.atomic().cmd("SET").arg(link_key(code)).arg(url).arg("NX").arg("GET");
        self.run_and_bump_version(code, transaction).await
    }

    /// Runs a single-command transaction and increments the link's version with it. Incrementing the version when the
    /// command changes nothing is harmless.
    async fn run_and_bump_version(
        &self,
        code: &str,
        transaction: Pipeline,
    ) -> Result<(Option<String>, Entry), Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let (previous_url, entry) =
            run_and_bump_version_on(&mut connection, code, transaction).await?.ok_or_else(|| {
                Unavailable::MayTakeEffect("Redis discarded a transaction that watched nothing".to_owned())
            })?;
        connection.release();
        Ok((previous_url, self.report_version(code, entry)))
    }

    /// Deletes the link if `new_url` is `None`.
    async fn compare_and_set(
        &self,
        code: &str,
        expected_url: &str,
        new_url: Option<&str>,
    ) -> Result<(WriteResult, Entry), Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let start_time = Instant::now();
        for _ in (0..MAX_CAS_ATTEMPTS).take_while(|_| start_time.elapsed() < self.cas_retry_timeout) {
            let keys = [&link_key(code), &version_key(code)];
            // Both keys must be read in one command. A write between two reads would pair the old target with the new
            // version, and caches would then keep the wrong entry.
            let (url, version): (Option<String>, Option<u64>) =
                watch_and_read(&mut connection, &keys, cmd("MGET").arg(&keys)).await?;
            if url.as_deref() != Some(expected_url) {
                map_error_to_no_effect(connection.run::<()>(&cmd("UNWATCH")).await)?;
                connection.release();
                let entry = Entry { version: version.unwrap_or(0), url: url.clone() };
                return Ok((WriteResult::Refused(url), self.report_version(code, entry)));
            }
            let mut transaction = pipe();
            match new_url {
                Some(new_url) => transaction.atomic().cmd("SET").arg(link_key(code)).arg(new_url),
                None => transaction.atomic().cmd("GETDEL").arg(link_key(code)),
            };
            if let Some((_, entry)) = run_and_bump_version_on(&mut connection, code, transaction).await? {
                connection.release();
                return Ok((WriteResult::Done, self.report_version(code, entry)));
            }
        }
        connection.release();
        Err(Unavailable::NoEffect(CONTENTION.sent_as(format!("others wrote {code} in between, again and again"))))
    }
}

/// Runs `transaction` on `connection` and increments the link's version with it. Returns `None` if Redis aborted the
/// transaction because a watched key changed.
async fn run_and_bump_version_on(
    connection: &mut PooledConnection<'_>,
    code: &str,
    mut transaction: Pipeline,
) -> Result<Option<(Option<String>, Entry)>, Unavailable> {
    transaction.cmd("INCR").arg(version_key(code)).cmd("GET").arg(link_key(code));
    let replies: Option<WriteReplies> = connection.run_pipeline(&transaction).await?;
    Ok(replies.map(|(previous_url, version, url)| (previous_url, Entry { version, url })))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::net::Net;
    use crate::net::conditions::LinkConditions;
    use crate::net::message_log::Recorder;
    use crate::node::REDIS_HOST;
    use crate::node::disk::SimulatedDisk;
    use crate::redis::{EmbeddedRedis, host};
    use crate::test_cluster::{Cluster, standalone_node};

    #[test]
    fn a_rejected_compare_and_set_returns_a_matching_version_and_target() {
        let mut cluster = Cluster::start_node(0, |_| unreachable!("the cluster has no nodes"));
        cluster.sim.host(REDIS_HOST, || async {
            let redis =
                EmbeddedRedis::load(SimulatedDisk::default().disk(), crate::redis::aof::TornTransactionPolicy::CutOff)?;
            let net = Net::simulated(REDIS_HOST.into(), Recorder::default(), LinkConditions::without_faults(1));
            host::serve(net, redis, netsplit_runtime::redis::AppendFsync::Always).await
        });
        let (urls_by_version, observed_entries) = cluster.run_client(|_| async {
            let (code, store) = ("a".to_owned(), Store::new(&standalone_node("n1", &SimulatedDisk::default())));
            let url = "https://0".to_owned();
            store.write(&Write::Create { code: code.clone(), url }).await.expect("Redis should respond");
            let writer = async {
                let mut urls_by_version = BTreeMap::new();
                for number in 1..100 {
                    let write = Write::Retarget { code: code.clone(), url: format!("https://{number}") };
                    let (_, entry) = store.write(&write).await.expect("Redis should respond");
                    urls_by_version.insert(entry.version, entry.url);
                }
                urls_by_version
            };
            let cas_client = async {
                let mut observed_entries = Vec::new();
                for _ in 0..20 {
                    let (old, new) = ("https://never".to_owned(), "https://new".to_owned());
                    let write = Write::CompareAndSet { code: code.clone(), old, new };
                    observed_entries.push(store.write(&write).await.expect("Redis should respond").1);
                }
                observed_entries
            };
            futures::join!(writer, cas_client)
        });
        let is_consistent = |entry: &&Entry| urls_by_version.get(&entry.version).is_none_or(|url| *url == entry.url);
        assert!(
            observed_entries.iter().filter(|entry| urls_by_version.contains_key(&entry.version)).count() > 10,
            "{observed_entries:?}"
        );
        assert_eq!(
            observed_entries.iter().filter(is_consistent).count(),
            observed_entries.len(),
            "read {observed_entries:?} after writing {urls_by_version:?}"
        );
    }
}
