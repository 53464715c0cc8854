//! Implements the link shortener on top of any command executor. Each request becomes one command, and the command's
//! outcome becomes the response.

use std::future::Future;

use async_trait::async_trait;

use super::machine::{Command, Outcome};
use super::{FencedWriteResult, Links, Lock, MicroOperation, Target, TransactionResult, Unavailable, WriteResult};

/// Executes commands, either locally or on other nodes.
pub(crate) trait Execute: Send + Sync + 'static {
    /// Executes a command and returns its outcome.
    fn execute(&self, command: Command) -> impl Future<Output = Result<Outcome, Unavailable>> + Send;

    /// Returns the number of times that a link was followed. This is not a command because it changes nothing.
    fn redirects(&self, code: &str) -> impl Future<Output = Result<u64, Unavailable>> + Send;
}

async fn execute_write(links: &impl Execute, command: Command) -> Result<WriteResult, Unavailable> {
    match links.execute(command).await? {
        Outcome::Written(result) => Ok(result),
        other => Err(unexpected_outcome(&other)),
    }
}

/// Returns the error for an outcome of the wrong type. The cause is a node that runs another version, or a command
/// whose session had ended. The command may have taken effect.
pub(crate) fn unexpected_outcome(outcome: &Outcome) -> Unavailable {
    Unavailable::MayTakeEffect(format!("the answer was {outcome:?}"))
}

#[async_trait]
impl<E: Execute> Links for E {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Create { code: code.into(), url: url.into() }).await
    }

    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Claim { alias: alias.into(), url: url.into() }).await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Retarget { code: code.into(), url: url.into() }).await
    }

    async fn compare_and_set(&self, code: &str, old: &str, new: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::CompareAndSet { code: code.into(), old: old.into(), new: new.into() }).await
    }

    /// Following a link increments its redirect count, so it is executed as a command.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        match self.execute(Command::Follow { code: code.into() }).await? {
            Outcome::Target(target) => Ok(target.map(Target::from)),
            other => Err(unexpected_outcome(&other)),
        }
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        Execute::redirects(self, code).await
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Delete { code: code.into() }).await
    }

    async fn transact(&self, steps: Vec<MicroOperation>) -> Result<TransactionResult, Unavailable> {
        match self.execute(Command::Transact(steps)).await? {
            Outcome::Transaction(committed) => Ok(committed),
            other => Err(unexpected_outcome(&other)),
        }
    }

    async fn lock(&self, name: &str) -> Result<Lock, Unavailable> {
        match self.execute(Command::Lock { name: name.into() }).await? {
            Outcome::Lock(lock) => Ok(lock),
            other => Err(unexpected_outcome(&other)),
        }
    }

    async fn unlock(&self, name: &str, token: Option<u64>) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Unlock { name: name.into(), token }).await
    }

    async fn retarget_fenced(&self, code: &str, token: u64, url: &str) -> Result<FencedWriteResult, Unavailable> {
        match self.execute(Command::RetargetFenced { code: code.into(), token, url: url.into() }).await? {
            Outcome::Fenced(fenced) => Ok(fenced),
            other => Err(unexpected_outcome(&other)),
        }
    }
}
