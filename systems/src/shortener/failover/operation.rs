//! The operations that a frontend sends to the primary. The engine executes each operation atomically.

use bytes::{Bytes, BytesMut};
use serde::{Deserialize, Serialize};

use crate::redis::{Engine, Reply, Session};
use crate::shortener::link_write::Write;
use crate::shortener::redis::{link_key, redirects_key};
use crate::shortener::{WriteResult, claim_result, create_result};

/// An operation on a link.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Operation {
    Follow {
        code: String,
    },
    Redirects {
        code: String,
    },
    #[serde(untagged)]
    Write(Write),
}

/// The result of an [`Operation`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Outcome {
    /// The result of a write.
    Answered(WriteResult),
    /// The target of a followed link, or `None` if the link does not exist.
    Leads(Option<String>),
    /// The number of times that a link was followed.
    Followed(u64),
}

/// Returns the target of a link without counting a redirect.
pub(super) fn read_target(engine: &mut Engine, code: &str) -> Option<String> {
    RecordingEngine { engine, log_record: BytesMut::new() }.run_command(&["GET", &link_key(code)])
}

impl Operation {
    pub(super) fn code(&self) -> &str {
        match self {
            Operation::Write(write) => write.code(),
            Operation::Follow { code } | Operation::Redirects { code } => code,
        }
    }

    /// Returns whether the operation would issue a write command, even if that command changes nothing.
    pub(super) fn is_write(&self, engine: &mut Engine) -> bool {
        match self {
            Operation::Write(Write::CompareAndSet { code, old, .. } | Write::CompareAndDelete { code, old }) => {
                read_target(engine, code).as_ref() == Some(old)
            }
            Operation::Write(_) => true,
            Operation::Follow { code } => read_target(engine, code).is_some(),
            Operation::Redirects { .. } => false,
        }
    }

    /// Executes the operation. Returns its outcome and the log record of its writes, which is empty if nothing was
    /// written.
    pub(super) fn execute(&self, engine: &mut Engine) -> (Outcome, Vec<u8>) {
        let mut redis = RecordingEngine { engine, log_record: BytesMut::new() };
        let outcome = match self {
            Operation::Write(write) => Outcome::Answered(redis.write(write)),
            Operation::Follow { code } => {
                let url = redis.run_command(&["GET", &link_key(code)]);
                if url.is_some() {
                    redis.run_command(&["INCR", &redirects_key(code)]);
                }
                Outcome::Leads(url)
            }
            Operation::Redirects { code } => {
                let count = redis.run_command(&["GET", &redirects_key(code)]);
                Outcome::Followed(count.and_then(|count| count.parse().ok()).unwrap_or(0))
            }
        };
        (outcome, redis.log_record.into())
    }
}

/// A Redis engine that collects the log records of the writes that it executes.
struct RecordingEngine<'e> {
    engine: &'e mut Engine,
    log_record: BytesMut,
}

impl RecordingEngine<'_> {
    /// Runs one command and returns its reply as text, or `None` for a null reply.
    fn run_command(&mut self, args: &[&str]) -> Option<String> {
        let command: Vec<Bytes> = args.iter().map(|arg| Bytes::copy_from_slice(arg.as_bytes())).collect();
        let response = self.engine.execute(&mut Session::default(), &command);
        self.log_record.extend_from_slice(&response.log);
        match response.reply {
            Reply::Bulk(text) => Some(String::from_utf8_lossy(&text).into_owned()),
            Reply::Status(text) => Some(text.into_owned()),
            Reply::Integer(number) => Some(number.to_string()),
            Reply::Null => None,
            reply => unreachable!("links are strings and counts are numbers, but {args:?} gave {reply:?}"),
        }
    }

    fn write(&mut self, write: &Write) -> WriteResult {
        match write {
            Write::Create { code, url } => create_result(self.set_if_absent(code, url), url),
            Write::Claim { alias, url } => claim_result(self.set_if_absent(alias, url)),
            Write::Retarget { code, url } => {
                let set_reply = self.run_command(&["SET", &link_key(code), url, "XX"]);
                set_reply.map_or(WriteResult::Absent, |_| WriteResult::Done)
            }
            Write::Delete { code } => self.delete(code),
            Write::CompareAndSet { code, old, .. } | Write::CompareAndDelete { code, old } => {
                let current_url = self.run_command(&["GET", &link_key(code)]);
                if current_url.as_ref() != Some(old) {
                    return WriteResult::Refused(current_url);
                }
                let Write::CompareAndSet { new, .. } = write else { return self.delete(code) };
                self.run_command(&["SET", &link_key(code), new]);
                WriteResult::Done
            }
        }
    }

    /// Creates the link if it does not exist. Otherwise returns its current target.
    fn set_if_absent(&mut self, code: &str, url: &str) -> Option<String> {
        self.run_command(&["SET", &link_key(code), url, "NX", "GET"])
    }

    fn delete(&mut self, code: &str) -> WriteResult {
        let deleted_url = self.run_command(&["GETDEL", &link_key(code)]);
        self.run_command(&["DEL", &redirects_key(code)]);
        deleted_url.map_or(WriteResult::Absent, |_| WriteResult::Done)
    }
}
