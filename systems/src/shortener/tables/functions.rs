//! The transaction functions of the link shortener, one for each command. A function may be evaluated more than once,
//! so its only side effects go through [`Activity::write`] (Mnesia User's Guide, "Locking").

use std::collections::BTreeMap;

use super::records::{ClientLock, Link, Write};
use super::transaction::{Abort, Activity};
use crate::shortener::machine::{Command, Outcome};
use crate::shortener::transaction::{TransactionView, Write as Change, accessed_codes, written_codes};
use crate::shortener::{FencedWriteResult, Lock, MicroOperation, TransactionResult, WriteResult};

/// Evaluates the transaction function for a command.
pub(super) async fn evaluate(command: &Command, activity: &mut Activity) -> Result<Outcome, Abort> {
    Ok(match command {
        Command::Follow { code } => Outcome::Target(activity.read(code).await?.url),
        Command::Create { code, url } => {
            let link = activity.read_for_update(code).await?;
            Outcome::Written(match &link.url {
                Some(current) if current != url => WriteResult::Refused(link.url),
                Some(_) => WriteResult::Done,
                None => set_target(activity, code, link, url),
            })
        }
        Command::Claim { alias, url } => {
            let link = activity.read_for_update(alias).await?;
            Outcome::Written(match &link.url {
                Some(_) => WriteResult::Refused(link.url),
                None => set_target(activity, alias, link, url),
            })
        }
        Command::Retarget { code, url } => {
            let link = activity.read_for_update(code).await?;
            Outcome::Written(if link.url.is_some() {
                set_target(activity, code, link, url)
            } else {
                WriteResult::Absent
            })
        }
        Command::CompareAndSet { code, old, new } => {
            let link = activity.read_for_update(code).await?;
            let is_expected = link.url.as_ref() == Some(old);
            Outcome::Written(if is_expected {
                set_target(activity, code, link, new)
            } else {
                WriteResult::Refused(link.url)
            })
        }
        Command::Delete { code } => {
            let link = activity.read_for_update(code).await?;
            if link.url.is_none() {
                return Ok(Outcome::Written(WriteResult::Absent));
            }
            activity.write(Write::Link(code.clone(), Link { url: None, ..link }));
            Outcome::Written(WriteResult::Done)
        }
        Command::RetargetFenced { code, token, url } => {
            let link = activity.read_for_update(code).await?;
            Outcome::Fenced(match link.url {
                None => FencedWriteResult::Absent,
                Some(_) if link.fence > *token => FencedWriteResult::Stale(link.fence),
                Some(_) => {
                    set_target(activity, code, Link { fence: *token, ..link }, url);
                    FencedWriteResult::Done
                }
            })
        }
        Command::Lock { name } => {
            let ClientLock { last_token, is_held } = activity.read_client_lock_for_update(name).await?;
            if is_held {
                return Ok(Outcome::Lock(Lock::Held));
            }
            let last_token = last_token + 1;
            activity.write(Write::Lock(name.clone(), ClientLock { last_token, is_held: true }));
            Outcome::Lock(Lock::Granted(last_token))
        }
        Command::Unlock { name, token } => {
            let lock = activity.read_client_lock_for_update(name).await?;
            let holder = lock.is_held.then_some(lock.last_token);
            if token.is_some() && *token != holder {
                return Ok(Outcome::Written(WriteResult::Refused(holder.map(|holder| holder.to_string()))));
            }
            if holder.is_none() {
                return Ok(Outcome::Written(WriteResult::Absent));
            }
            activity.write(Write::Lock(name.clone(), ClientLock { is_held: false, ..lock }));
            Outcome::Written(WriteResult::Done)
        }
        Command::Transact(steps) => Outcome::Transaction(transact(steps, activity).await?),
    })
}

/// Writes `link` with its target set to `url`.
fn set_target(activity: &mut Activity, code: &str, link: Link, url: &str) -> WriteResult {
    activity.write(Write::Link(code.to_owned(), Link { url: Some(url.to_owned()), ..link }));
    WriteResult::Done
}

/// Runs a client transaction. Reads all links first, and takes write locks on the links that will be written, so that
/// no read lock needs an upgrade.
async fn transact(steps: &[MicroOperation], activity: &mut Activity) -> Result<TransactionResult, Abort> {
    let (mut view, mut links, write_set) = (TransactionView::default(), BTreeMap::new(), written_codes(steps));
    for code in accessed_codes(steps) {
        let link =
            if write_set.contains(code) { activity.read_for_update(code).await? } else { activity.read(code).await? };
        view.record_read(code, link.url.clone(), link.history.clone());
        links.insert(code.to_owned(), link);
    }
    let (results, changes) = match view.run(steps.to_vec()) {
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
        activity.write(Write::Link(code, link));
    }
    Ok(TransactionResult::Yes(results))
}
