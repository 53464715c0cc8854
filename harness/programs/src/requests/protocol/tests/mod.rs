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
use tokio::io::{AsyncRead, ReadBuf};

use super::framing::BufferedConnection;
use crate::config_types::request::Request;
use crate::requests::outcome::{AttemptResult, RequestPurpose, ResponseInterpreter};
use crate::requests::route::AttemptError;
use crate::requests::values::{decode_list, decode_register};

/// A server that sends fixed bytes in segments of a fixed size, and then closes the connection.
struct ScriptedServer {
    bytes: Bytes,
    segment_size: usize,
}

impl AsyncRead for ScriptedServer {
    fn poll_read(mut self: Pin<&mut Self>, _: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let length = self.segment_size.min(self.bytes.len()).min(buffer.remaining());
        buffer.put_slice(&self.bytes[..length]);
        self.bytes.advance(length);
        Poll::Ready(Ok(()))
    }
}

/// Creates a connection to a mock server that sends `bytes` in segments of a fixed size.
fn scripted_connection(bytes: &[u8], segment_size: usize) -> BufferedConnection {
    BufferedConnection::new(tokio::io::join(
        ScriptedServer { bytes: Bytes::copy_from_slice(bytes), segment_size },
        tokio::io::sink(),
    ))
}

/// Polls `future` once and returns its output. Panics if the future is not ready.
fn poll_once<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("a script never blocks")
}

/// Interprets a response to the request defined in `config`. Returns the outcome as a string: `ok`, `fail`, `info`,
/// `next node`, the host of a redirect, or the value that was read.
fn summarize_outcome(
    config: &str,
    intent: RequestPurpose,
    interpret: impl FnOnce(&ResponseInterpreter<'_>) -> AttemptResult,
) -> String {
    let request: Request = toml::from_str(config).unwrap();
    let outcome = interpret(&ResponseInterpreter {
        request: &request,
        purpose: intent,
        key: "k1",
        allows_deferred_writes: false,
    });
    let summary = outcome.and_then(|value| match intent {
        RequestPurpose::Read => Ok(decode_register(value)?.to_string()),
        RequestPurpose::ReadList => Ok(serde_json::to_string(&decode_list(value)?).unwrap()),
        _ => Ok("ok".into()),
    });
    summary.unwrap_or_else(|attempt_error| match attempt_error {
        AttemptError::Final(CallError::Lost(_)) => "info".into(),
        AttemptError::Final(_) => "fail".into(),
        AttemptError::Unavailable(_) | AttemptError::Misdirected(_) => "next node".into(),
        AttemptError::Redirected(_, target) => target.host.unwrap_or_default(),
    })
}
