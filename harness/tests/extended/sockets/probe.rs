//! A client that makes the calls of a row, and its server. Both run on any implementation of tokio's sockets.

use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::table::Row;

pub(super) const PORT: u16 = 9000;

/// More bytes than the buffers of both ends can hold.
const FLOOD_BYTES: usize = 48 << 20;

/// A request to the server, which is one byte.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request {
    Ignore,
    Echo,
    Close,
    StopReading,
}

/// A call of the client.
#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    Connect,
    Send(Request),
    Flood,
    Read,
    Shutdown,
}

/// The result of a call.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Observation {
    pub(super) outcome: String,
    pub(super) end_ms: u64,
}

/// Serves one connection, and closes it at the end of the client's data.
pub(super) async fn serve(mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
    let mut buffer = vec![0; 1 << 16];
    while let count @ 1.. = stream.read(&mut buffer).await? {
        // A retransmission can join an ignored request to the next request.
        match buffer[count - 1] {
            byte if byte == Request::Echo as u8 => stream.write_all(&[byte]).await?,
            byte if byte == Request::Close as u8 => break,
            byte if byte == Request::StopReading as u8 => std::future::pending().await,
            _ => {}
        }
    }
    Ok(())
}

/// Makes the calls of `row`, with times that count from now.
pub(super) async fn run_client<S>(row: &Row, connect: impl AsyncFn() -> io::Result<S>) -> Vec<Observation>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let start = Instant::now();
    let instant_at = |ms| start + Duration::from_millis(ms);

    let mut stream = None;
    let mut observations = Vec::new();
    for &(at_ms, call, _) in row.calls {
        sleep_until(instant_at(at_ms)).await;
        let outcome = match timeout_at(instant_at(row.limit_ms()), make_call(call, &mut stream, &connect)).await {
            Ok(Ok(outcome)) => outcome.to_owned(),
            Ok(Err(error)) => error.kind().to_string(),
            Err(_) => "blocks".to_owned(),
        };
        observations.push(Observation { outcome, end_ms: start.elapsed().as_millis().try_into().unwrap() });
    }
    observations
}

async fn make_call<S: AsyncRead + AsyncWrite + Unpin>(
    call: Call,
    stream: &mut Option<S>,
    connect: impl AsyncFn() -> io::Result<S>,
) -> io::Result<&'static str> {
    match (call, stream.as_mut()) {
        (Call::Connect, _) => *stream = Some(connect().await?),
        (_, None) => return Err(io::ErrorKind::NotConnected.into()),
        (Call::Send(request), Some(stream)) => stream.write_all(&[request as u8]).await?,
        (Call::Flood, Some(stream)) => stream.write_all(&vec![Request::Ignore as u8; FLOOD_BYTES]).await?,
        (Call::Shutdown, Some(stream)) => stream.shutdown().await?,
        (Call::Read, Some(stream)) => {
            if stream.read(&mut [0]).await? == 0 {
                return Ok("end");
            }
        }
    }
    Ok("ok")
}
