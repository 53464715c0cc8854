//! The `redis` system. All nodes are stateless and use one Redis server as the single source of truth.
//!
//! Redis executes one command at a time, so each command is atomic. Operations that need several commands
//! (compare-and-set and transactions) use optimistic concurrency control: WATCH, read, then MULTI … EXEC. Redis aborts
//! the EXEC if a watched key has changed. Source: the Redis documentation, "Transactions".

pub mod buggy;
mod catalog;
pub(crate) mod parameters;
mod variant;

use ::redis::{Cmd, Pipeline, cmd, pipe};
use async_trait::async_trait;
use netsplit_runtime::sometimes;

use super::api::contention_error;
use super::redis_pool::{Pool, PooledConnection, as_unknown_outcome, map_error_to_no_effect};
use super::transaction::{TransactionView, Write, accessed_codes};
use super::{
    FencedWriteResult, Links, LockResult, MicroOperation, Target, TransactionResult, Unavailable, WriteResult,
    claim_result, create_result,
};
pub use catalog::REDIS;
use variant::{Cache, VariantConfig};

netsplit_runtime::hooks_of!("redis");

/// A link store that is backed by Redis.
pub(crate) struct RedisLinks {
    pool: Pool,
    cache: Option<Cache>,
    config: VariantConfig,
    /// The number of times that a conditional write is tried while other clients change its link.
    max_attempts: usize,
}

#[async_trait]
impl Links for RedisLinks {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        Ok(create_result(self.set_if_absent(code, url).await?, url))
    }

    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        Ok(claim_result(self.set_if_absent(alias, url).await?))
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let set_reply: Option<String> = self.run_command(cmd("SET").arg(link_key(code)).arg(url).arg("XX")).await?;
        Ok(if set_reply.is_some() { WriteResult::Done } else { WriteResult::Absent })
    }

    async fn compare_and_set(&self, code: &str, expected_url: &str, new_url: &str) -> Result<WriteResult, Unavailable> {
        self.write_if_target(code, expected_url, pipe().atomic().set(link_key(code), new_url).ignore()).await
    }

    async fn compare_and_delete(&self, code: &str, expected_url: &str) -> Result<WriteResult, Unavailable> {
        self.write_if_target(code, expected_url, pipe().atomic().del(&[link_key(code), redirects_key(code)]).ignore())
            .await
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        if let Some(url) = self.cache.as_ref().and_then(|cache| cache.get(code)) {
            return Ok(Some(url.into()));
        }
        let url: Option<String> = self.run_command(cmd("GET").arg(link_key(code))).await?;
        if let Some((cache, url)) = self.cache.as_ref().zip(url.as_ref()) {
            cache.insert(code, url);
            self.increment_count(code).await?;
        }
        Ok(url.map(Target::from))
    }

    /// A node with a cache counts only its misses.
    async fn count_redirect(&self, code: &str) -> Result<(), Unavailable> {
        if self.cache.is_some() { Ok(()) } else { self.increment_count(code).await }
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let url = match self.cache.as_ref().and_then(|cache| cache.get(code)) {
            Some(url) => Some(url),
            None => self.run_command(cmd("GET").arg(link_key(code))).await?,
        };
        Ok(url.map(Target::from))
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        let count: Option<u64> = self.run_command(cmd("GET").arg(redirects_key(code))).await?;
        Ok(count.unwrap_or(0))
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let (deleted_count, _): (u64, u64) =
            connection.run_pipeline(pipe().atomic().del(link_key(code)).del(redirects_key(code))).await?;
        connection.release();
        Ok(if deleted_count == 1 { WriteResult::Done } else { WriteResult::Absent })
    }

    async fn transact(&self, micro_operations: Vec<MicroOperation>) -> Result<TransactionResult, Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let txn_result = run_optimistic_transaction(&mut connection, micro_operations).await?;
        connection.release();
        Ok(txn_result)
    }

    /// Watches the lock while generating the token. A client with an older token therefore cannot acquire the lock
    /// after a client with a newer token.
    async fn lock(&self, name: &str) -> Result<LockResult, Unavailable> {
        let key = lock_key(name);
        let mut connection = self.pool.acquire().await?;
        let holder_token: Option<u64> = watch_and_read(&mut connection, &[&key], cmd("GET").arg(&key)).await?;
        if holder_token.is_some() {
            unwatch(connection).await?;
            return Ok(LockResult::Held);
        }
        let token: u64 = map_error_to_no_effect(connection.run(cmd("INCR").arg("fence")).await)?;
        let set_reply: Option<()> = connection.run_pipeline(pipe().atomic().set(&key, token).ignore()).await?;
        connection.release();
        Ok(if set_reply.is_some() { LockResult::Granted(token) } else { LockResult::Held })
    }

    async fn unlock(&self, name: &str, token: Option<u64>) -> Result<WriteResult, Unavailable> {
        let key = lock_key(name);
        let Some(token) = token else {
            let delete_reply: u64 = self.run_command(cmd("DEL").arg(&key)).await?;
            return Ok(if delete_reply == 1 { WriteResult::Done } else { WriteResult::Absent });
        };
        let mut connection = self.pool.acquire().await?;
        let holder_token: Option<u64> = watch_and_read(&mut connection, &[&key], cmd("GET").arg(&key)).await?;
        if holder_token != Some(token) {
            unwatch(connection).await?;
            return Ok(WriteResult::Refused(holder_token.map(|holder_token| holder_token.to_string())));
        }
        let delete_reply: Option<()> = connection.run_pipeline(pipe().atomic().del(&key).ignore()).await?;
        connection.release();
        // A token is never reused, so a concurrent deletion has already released the lock for this holder.
        Ok(if delete_reply.is_some() { WriteResult::Done } else { WriteResult::Refused(None) })
    }

    async fn retarget_fenced(&self, code: &str, token: u64, url: &str) -> Result<FencedWriteResult, Unavailable> {
        Ok(self
            .write_fenced(code, token, None, Some(url))
            .await?
            .expect("a write that expects no target cannot mismatch"))
    }

    async fn compare_and_set_fenced(
        &self,
        code: &str,
        token: u64,
        expected_url: &str,
        new_url: &str,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        self.write_fenced(code, token, Some(expected_url), Some(new_url)).await
    }

    async fn delete_fenced(
        &self,
        code: &str,
        token: u64,
        expected_url: Option<&str>,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        self.write_fenced(code, token, expected_url, None).await
    }
}

impl RedisLinks {
    /// Runs `transaction` if the link's current target is `expected_url`.
    async fn write_if_target(
        &self,
        code: &str,
        expected_url: &str,
        transaction: &Pipeline,
    ) -> Result<WriteResult, Unavailable> {
        let key = link_key(code);
        let mut connection = self.pool.acquire().await?;
        for _ in 0..self.max_attempts {
            let mut read_command = cmd("GET");
            read_command.arg(&key);
            // Deliberate bug in `redis-cas-race`.
            let current_url: Option<String> = if self.config.use_watch {
                watch_and_read(&mut connection, &[&key], &read_command).await?
            } else {
                map_error_to_no_effect(connection.run(&read_command).await)?
            };
            if current_url.as_deref() != Some(expected_url) {
                unwatch(connection).await?;
                return Ok(WriteResult::Refused(current_url));
            }
            let exec_reply: Option<()> = connection.run_pipeline(transaction).await?;
            if exec_reply.is_some() {
                connection.release();
                return Ok(WriteResult::Done);
            }
        }
        connection.release();
        sometimes!("a compare-and-set gives up");
        Err(contention_error(code, self.max_attempts))
    }

    /// Like [`Links::compare_and_set_fenced`], but the comparison is optional. Deletes the link if `url` is `None`.
    async fn write_fenced(
        &self,
        code: &str,
        token: u64,
        expected_url: Option<&str>,
        url: Option<&str>,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        let keys = [&link_key(code), &token_key(code)];
        let mut transaction = pipe();
        match url {
            Some(url) => transaction.set(keys[0], url).ignore(),
            None => transaction.del(&[link_key(code), redirects_key(code)]).ignore(),
        };
        transaction.set(keys[1], token).ignore().atomic();

        let mut connection = self.pool.acquire().await?;
        for _ in 0..self.max_attempts {
            let (target, newest_token): (Option<String>, Option<u64>) =
                watch_and_read(&mut connection, &keys, cmd("MGET").arg(&keys)).await?;
            let rejection = match (target, newest_token) {
                (target, _) if expected_url.is_some() && target.as_deref() != expected_url => Some(Err(target)),
                (None, _) => Some(Ok(FencedWriteResult::Absent)),
                (_, Some(newest_token)) if newest_token > token => Some(Ok(FencedWriteResult::Stale(newest_token))),
                _ => None,
            };
            if let Some(rejection) = rejection {
                unwatch(connection).await?;
                return Ok(rejection);
            }
            let set_reply: Option<()> = connection.run_pipeline(&transaction).await?;
            if set_reply.is_some() {
                connection.release();
                return Ok(Ok(FencedWriteResult::Done));
            }
        }
        connection.release();
        Err(contention_error(code, self.max_attempts))
    }

    async fn increment_count(&self, code: &str) -> Result<(), Unavailable> {
        self.run_command::<u64>(cmd("INCR").arg(redirects_key(code))).await.map(drop).map_err(as_unknown_outcome)
    }

    async fn run_command<T: ::redis::FromRedisValue>(&self, command: &Cmd) -> Result<T, Unavailable> {
        match self.run_once(command).await {
            // Deliberate bug in `redis-resend`.
            Err(Unavailable::MayTakeEffect(_)) if !self.config.never_retries => self.run_once(command).await,
            result => result,
        }
    }

    async fn run_once<T: ::redis::FromRedisValue>(&self, command: &Cmd) -> Result<T, Unavailable> {
        let mut connection = self.pool.acquire().await?;
        let reply = connection.run(command).await?;
        connection.release();
        Ok(reply)
    }

    /// Creates the link if it does not exist. Otherwise returns its current target.
    async fn set_if_absent(&self, code: &str, url: &str) -> Result<Option<String>, Unavailable> {
        self.run_command(cmd("SET").arg(link_key(code)).arg(url).arg("NX").arg("GET")).await
    }
}

/// Clears the watched keys and returns the connection to the pool.
async fn unwatch(mut connection: PooledConnection<'_>) -> Result<(), Unavailable> {
    map_error_to_no_effect(connection.run::<()>(&cmd("UNWATCH")).await)?;
    connection.release();
    Ok(())
}

/// Watches `keys` and then runs `read_command`. Neither command writes, so a failure is reported as having no effect.
pub(super) async fn watch_and_read<T: ::redis::FromRedisValue>(
    connection: &mut PooledConnection<'_>,
    keys: &[&String],
    read_command: &Cmd,
) -> Result<T, Unavailable> {
    map_error_to_no_effect(connection.run::<()>(cmd("WATCH").arg(keys)).await)?;
    map_error_to_no_effect(connection.run(read_command).await)
}

/// Runs a transaction optimistically. Watches every link in `micro_operations`, computes the results, and then writes.
/// Redis aborts the transaction if another client wrote one of the links in the meantime.
async fn run_optimistic_transaction(
    connection: &mut PooledConnection<'_>,
    micro_operations: Vec<MicroOperation>,
) -> Result<TransactionResult, Unavailable> {
    let mut view = TransactionView::default();
    for code in accessed_codes(&micro_operations) {
        let keys = [&link_key(code), &history_key(code)];
        let target = watch_and_read(connection, &keys, cmd("GET").arg(keys[0])).await?;
        let history_values = map_error_to_no_effect(connection.run(cmd("LRANGE").arg(keys[1]).arg(0).arg(-1)).await)?;
        view.record_read(code, target, history_values);
    }
    let (results, writes) = match view.run(micro_operations) {
        Ok(output) => output,
        Err(reason) => {
            map_error_to_no_effect(connection.run::<()>(&cmd("UNWATCH")).await)?;
            return Ok(TransactionResult::Aborted(reason));
        }
    };
    let mut pipeline = pipe();
    pipeline.atomic();
    for write in writes {
        match write {
            Write::Target(code, url) => pipeline.set(link_key(&code), url).ignore(),
            Write::Appended(code, value) => pipeline.rpush(history_key(&code), value).ignore(),
        };
    }
    // Run EXEC even if there are no writes, because it verifies that the reads saw a consistent snapshot.
    let exec_reply: Option<()> = connection.run_pipeline(pipeline.cmd("PING").ignore()).await?;
    Ok(match exec_reply {
        Some(()) => TransactionResult::Yes(results),
        None => TransactionResult::Aborted("somebody wrote one of the links in between".to_owned()),
    })
}

pub(super) fn link_key(code: &str) -> String {
    format!("link:{code}")
}

pub(super) fn redirects_key(code: &str) -> String {
    format!("redirects:{code}")
}

/// Returns the key that stores the newest fencing token that the link was written with.
fn token_key(code: &str) -> String {
    format!("token:{code}")
}

fn lock_key(name: &str) -> String {
    format!("lock:{name}")
}

fn history_key(code: &str) -> String {
    format!("history:{code}")
}
