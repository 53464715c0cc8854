//! Implements the link shortener on top of any command executor. Each request becomes one command, and the command's
//! outcome becomes the response.

use std::future::Future;

use async_trait::async_trait;

use super::state_machine::{Command, Outcome};
use super::{
    FencedWriteResult, Links, LockResult, MicroOperation, Target, TransactionResult, Unavailable, WriteResult,
};

/// Executes commands, either locally or on other nodes.
pub(crate) trait CommandExecutor: Send + Sync + 'static {
    /// Executes a command and returns its outcome.
    fn execute(&self, command: Command) -> impl Future<Output = Result<Outcome, Unavailable>> + Send;

    /// Returns the number of times that a link was followed. This is not a command because it changes nothing.
    fn redirects(&self, code: &str) -> impl Future<Output = Result<u64, Unavailable>> + Send;
}

async fn execute_write(executor: &impl CommandExecutor, command: Command) -> Result<WriteResult, Unavailable> {
    match executor.execute(command).await? {
        Outcome::Written(result) => Ok(result),
        outcome => Err(unexpected_outcome(&outcome)),
    }
}

/// Executes a write with a fencing token. The inner error is the current target, if the command expected another target.
async fn execute_fenced(
    executor: &impl CommandExecutor,
    command: Command,
) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
    match executor.execute(command).await? {
        Outcome::Fenced(write_result) => Ok(Ok(write_result)),
        Outcome::Written(WriteResult::Refused(current_url)) => Ok(Err(current_url)),
        outcome => Err(unexpected_outcome(&outcome)),
    }
}

/// Returns the error for an outcome of the wrong type. The cause is a node that runs another version, or a command
/// whose session had ended. The command may have taken effect.
pub(crate) fn unexpected_outcome(outcome: &Outcome) -> Unavailable {
    Unavailable::MayTakeEffect(format!("the answer was {outcome:?}"))
}

#[async_trait]
impl<E: CommandExecutor> Links for E {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Create { code: code.into(), url: url.into() }).await
    }

    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Claim { alias: alias.into(), url: url.into() }).await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Retarget { code: code.into(), url: url.into() }).await
    }

    async fn compare_and_set(&self, code: &str, expected_url: &str, new_url: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::CompareAndSet { code: code.into(), old: expected_url.into(), new: new_url.into() })
            .await
    }

    /// Following a link increments its redirect count, so it is executed as a command.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        match self.execute(Command::Follow { code: code.into() }).await? {
            Outcome::Target(target) => Ok(target.map(Target::from)),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        match self.execute(Command::Look { code: code.into() }).await {
            Ok(Outcome::Target(target)) => Ok(target.map(Target::from)),
            Ok(outcome) => Err(unexpected_outcome(&outcome)),
            Err(Unavailable::MayTakeEffect(reason)) => Err(Unavailable::NoEffect(reason)),
            Err(error) => Err(error),
        }
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        CommandExecutor::redirects(self, code).await
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Delete { code: code.into() }).await
    }

    async fn compare_and_delete(&self, code: &str, expected_url: &str) -> Result<WriteResult, Unavailable> {
        let then = Box::new(Command::Delete { code: code.into() });
        execute_write(self, Command::IfTarget { code: code.into(), expected: expected_url.into(), then }).await
    }

    async fn transact(&self, micro_operations: Vec<MicroOperation>) -> Result<TransactionResult, Unavailable> {
        match self.execute(Command::Transact(micro_operations)).await? {
            Outcome::Transaction(txn_result) => Ok(txn_result),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }

    async fn lock(&self, name: &str) -> Result<LockResult, Unavailable> {
        match self.execute(Command::Lock { name: name.into() }).await? {
            Outcome::Lock(lock_result) => Ok(lock_result),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }

    async fn unlock(&self, name: &str, token: Option<u64>) -> Result<WriteResult, Unavailable> {
        execute_write(self, Command::Unlock { name: name.into(), token }).await
    }

    async fn retarget_fenced(&self, code: &str, token: u64, url: &str) -> Result<FencedWriteResult, Unavailable> {
        match self.execute(Command::RetargetFenced { code: code.into(), token, url: url.into() }).await? {
            Outcome::Fenced(write_result) => Ok(write_result),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }

    async fn compare_and_set_fenced(
        &self,
        code: &str,
        token: u64,
        expected_url: &str,
        new_url: &str,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        let then = Box::new(Command::RetargetFenced { code: code.into(), token, url: new_url.into() });
        execute_fenced(self, Command::IfTarget { code: code.into(), expected: expected_url.into(), then }).await
    }

    async fn delete_fenced(
        &self,
        code: &str,
        token: u64,
        expected_url: Option<&str>,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        let mut command = Command::DeleteFenced { code: code.into(), token };
        if let Some(expected_url) = expected_url {
            command = Command::IfTarget { code: code.into(), expected: expected_url.into(), then: Box::new(command) };
        }
        execute_fenced(self, command).await
    }
}
