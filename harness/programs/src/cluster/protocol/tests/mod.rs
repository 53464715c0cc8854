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
use crate::cluster::route::Miss;
use crate::cluster::values::{elements, register};

/// A server that sends fixed bytes in segments of a fixed size, and then closes the connection.
struct Script {
    bytes: Bytes,
    segment_bytes: usize,
}

impl AsyncRead for Script {
    fn poll_read(mut self: Pin<&mut Self>, _: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let length = self.segment_bytes.min(self.bytes.len()).min(buffer.remaining());
        buffer.put_slice(&self.bytes[..length]);
        self.bytes.advance(length);
        Poll::Ready(Ok(()))
    }
}

fn wire(bytes: &[u8], segment_bytes: usize) -> Wire<Join<Script, Sink>> {
    Wire::new(tokio::io::join(Script { bytes: Bytes::copy_from_slice(bytes), segment_bytes }, tokio::io::sink()))
}

fn finish<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("a script never blocks")
}

/// Interprets a response for the request in `config`, and summarizes the outcome in a word or as the value that was read.
fn summarize(config: &str, intent: Intent, interpret: impl FnOnce(&Interpreter<'_>) -> Outcome) -> String {
    let request: Request = toml::from_str(config).unwrap();
    let outcome = interpret(&Interpreter { request: &request, intent, key: "k1", version: ClientVersion::Current });
    let converted = outcome.and_then(|value| match intent {
        Intent::Read => Ok(register(value)?.to_string()),
        Intent::ReadList => Ok(serde_json::to_string(&elements(value)?).unwrap()),
        _ => Ok("ok".into()),
    });
    converted.unwrap_or_else(|miss| match miss {
        Miss::Final(CallError::Lost(_)) => "info".into(),
        Miss::Final(_) => "fail".into(),
        Miss::Unavailable(_) | Miss::Misdirected(_) => "next node".into(),
        Miss::Moved(_, place) => place.host.unwrap_or_default(),
    })
}
