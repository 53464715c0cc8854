//! The transaction functions of the link shortener, one for each command. A function may be evaluated more than once,
//! so its only side effects go through [`TxnContext::write`] (Mnesia User's Guide, "Locking").

use std::collections::BTreeMap;

use super::records::{ClientLock, Link, Write};
use super::transaction::{TxnAbort, TxnContext};
use crate::shortener::state_machine::{Command, Outcome};
use crate::shortener::transaction::{TransactionView, Write as Change, accessed_codes, written_codes};
use crate::shortener::{FencedWriteResult, LockResult, MicroOperation, TransactionResult, WriteResult};

/// Evaluates the transaction function for a command.
pub(super) async fn evaluate(command: &Command, txn_context: &mut TxnContext) -> Result<Outcome, TxnAbort> {
    Ok(match command {
        Command::Follow { code } | Command::Look { code } => Outcome::Target(txn_context.read(code).await?.url),
        Command::Create { code, url }
        | Command::Claim { alias: code, url }
        | Command::Retarget { code, url }
        | Command::CompareAndSet { code, new: url, .. } => {
            let link = txn_context.read_for_update(code).await?;
            let result = command.result_without_change(link.url.clone());
            Outcome::Written(result.unwrap_or_else(|| set_target(txn_context, code, link, url)))
        }
        Command::Delete { code } => {
            let link = txn_context.read_for_update(code).await?;
            if link.url.is_none() {
                return Ok(Outcome::Written(WriteResult::Absent));
            }
            txn_context.write(Write::Link(code.clone(), Link { url: None, ..link }));
            Outcome::Written(WriteResult::Done)
        }
        Command::RetargetFenced { code, token, url } => {
            Outcome::Fenced(write_fenced(txn_context, code, *token, Some(url.clone())).await?)
        }
        Command::DeleteFenced { code, token } => Outcome::Fenced(write_fenced(txn_context, code, *token, None).await?),
        Command::Lock { name } => {
            let ClientLock { last_token, is_held } = txn_context.read_client_lock_for_update(name).await?;
            if is_held {
                return Ok(Outcome::Lock(LockResult::Held));
            }
            let last_token = last_token + 1;
            txn_context.write(Write::Lock(name.clone(), ClientLock { last_token, is_held: true }));
            Outcome::Lock(LockResult::Granted(last_token))
        }
        Command::Unlock { name, token } => {
            let lock = txn_context.read_client_lock_for_update(name).await?;
            let holder_token = lock.is_held.then_some(lock.last_token);
            if token.is_some() && *token != holder_token {
                return Ok(Outcome::Written(WriteResult::Refused(
                    holder_token.map(|holder_token| holder_token.to_string()),
                )));
            }
            if holder_token.is_none() {
                return Ok(Outcome::Written(WriteResult::Absent));
            }
            txn_context.write(Write::Lock(name.clone(), ClientLock { is_held: false, ..lock }));
            Outcome::Written(WriteResult::Done)
        }
        Command::IfTarget { code, expected, then } => match txn_context.read_for_update(code).await?.url {
            Some(current_url) if current_url == *expected => Box::pin(evaluate(then, txn_context)).await?,
            current_url => Outcome::Written(WriteResult::Refused(current_url)),
        },
        Command::Transact(micro_operations) => Outcome::Transaction(transact(micro_operations, txn_context).await?),
    })
}

/// Writes `link` with its target set to `url`.
fn set_target(txn_context: &mut TxnContext, code: &str, link: Link, url: &str) -> WriteResult {
    txn_context.write(Write::Link(code.to_owned(), Link { url: Some(url.to_owned()), ..link }));
    WriteResult::Done
}

/// Changes the target of a link, or deletes the link if `url` is `None`, unless `token` is stale.
async fn write_fenced(
    txn_context: &mut TxnContext,
    code: &str,
    token: u64,
    url: Option<String>,
) -> Result<FencedWriteResult, TxnAbort> {
    let link = txn_context.read_for_update(code).await?;
    Ok(match link.url {
        None => FencedWriteResult::Absent,
        Some(_) if link.fence > token => FencedWriteResult::Stale(link.fence),
        Some(_) => {
            txn_context.write(Write::Link(code.to_owned(), Link { url, fence: token, ..link }));
            FencedWriteResult::Done
        }
    })
}

/// Runs a client transaction. Reads all links first, and takes write locks on the links that will be written, so that
/// no read lock needs an upgrade.
async fn transact(
    micro_operations: &[MicroOperation],
    txn_context: &mut TxnContext,
) -> Result<TransactionResult, TxnAbort> {
    let (mut view, mut links, write_set) =
        (TransactionView::default(), BTreeMap::new(), written_codes(micro_operations));
    for code in accessed_codes(micro_operations) {
        let link = if write_set.contains(code) {
            txn_context.read_for_update(code).await?
        } else {
            txn_context.read(code).await?
        };
        view.record_read(code, link.url.clone(), link.history.clone());
        links.insert(code.to_owned(), link);
    }
    let (results, changes) = match view.run(micro_operations.to_vec()) {
        Ok(output) => output,
        Err(reason) => return Ok(TransactionResult::Aborted(reason)),
    };
    for change in changes {
        let link = links.entry(change.code().to_owned()).or_default();
        match change {
            Change::Target(_, url) => link.url = Some(url),
            Change::Appended(_, value) => link.history.push(value),
        }
    }
    for (code, link) in links.into_iter().filter(|(code, _)| write_set.contains(code.as_str())) {
        txn_context.write(Write::Link(code, link));
    }
    Ok(TransactionResult::Yes(results))
}
