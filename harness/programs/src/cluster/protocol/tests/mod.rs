//! Tests of the protocol clients against scripted responses.

mod fuzz;
mod http;
mod redis;
mod sql;

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Buf, Bytes};
use futures::FutureExt;
use netsplit_runtime::net::call::CallError;
use tokio::io::{AsyncRead, Join, ReadBuf, Sink};

use super::wire::Wire;
use crate::cluster::ClientVersion;
use crate::cluster::outcome::{Intent, Interpreter, Outcome};
use crate::cluster::request::Request;
use crate::cluster::route::AttemptError;
use crate::cluster::values::{decode_list, decode_register};

/// A server that sends fixed bytes in segments of a fixed size, and then closes the connection.
struct ScriptedServer {
    bytes: Bytes,
    segment_bytes: usize,
}

impl AsyncRead for ScriptedServer {
    fn poll_read(mut self: Pin<&mut Self>, _: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let length = self.segment_bytes.min(self.bytes.len()).min(buffer.remaining());
        buffer.put_slice(&self.bytes[..length]);
        self.bytes.advance(length);
        Poll::Ready(Ok(()))
    }
}

/// Creates a connection to a mock server that sends `bytes` in segments of `segment_bytes` bytes.
fn scripted_wire(bytes: &[u8], segment_bytes: usize) -> Wire<Join<ScriptedServer, Sink>> {
    Wire::new(tokio::io::join(
        ScriptedServer { bytes: Bytes::copy_from_slice(bytes), segment_bytes },
        tokio::io::sink(),
    ))
}

/// Polls `future` once and returns its output. Panics if the future is not ready.
fn poll_once<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("a script never blocks")
}

/// Interprets a response to the request defined in `config`. Returns the outcome as a string: `ok`, `fail`, `info`,
/// `next node`, the host of a redirect, or the value that was read.
fn summarize_outcome(config: &str, intent: Intent, interpret: impl FnOnce(&Interpreter<'_>) -> Outcome) -> String {
    let request: Request = toml::from_str(config).unwrap();
    let outcome = interpret(&Interpreter { request: &request, intent, key: "k1", version: ClientVersion::Current });
    let summary = outcome.and_then(|value| match intent {
        Intent::Read => Ok(decode_register(value)?.to_string()),
        Intent::ReadList => Ok(serde_json::to_string(&decode_list(value)?).unwrap()),
        _ => Ok("ok".into()),
    });
    summary.unwrap_or_else(|attempt_error| match attempt_error {
        AttemptError::Final(CallError::Lost(_)) => "info".into(),
        AttemptError::Final(_) => "fail".into(),
        AttemptError::Unavailable(_) | AttemptError::Misdirected(_) => "next node".into(),
        AttemptError::Moved(_, target) => target.host.unwrap_or_default(),
    })
}
