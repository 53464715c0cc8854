//! The owned halves of a `TcpStream`.

use std::ops::Deref;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use ::tokio::io::AsyncWrite;

use super::TcpStream;

/// The read half of a connection.
#[derive(Debug)]
#[non_exhaustive]
pub struct OwnedReadHalf {
    stream: Arc<TcpStream>,
}

/// The write half of a connection. When it is dropped, the peer reads the end of the stream.
#[derive(Debug)]
#[non_exhaustive]
pub struct OwnedWriteHalf {
    stream: Arc<TcpStream>,
    shuts_down_on_drop: bool,
}

pub(super) fn split(stream: TcpStream) -> (OwnedReadHalf, OwnedWriteHalf) {
    let stream = Arc::new(stream);
    (OwnedReadHalf { stream: stream.clone() }, OwnedWriteHalf { stream, shuts_down_on_drop: true })
}

impl OwnedWriteHalf {
    /// Drops this half, but keeps the stream open until the read half is dropped too.
    pub fn forget(mut self) {
        self.shuts_down_on_drop = false;
    }
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        // At the end of a run, the tasks outlive the simulated network.
        let has_network = !crate::drop_in::is_standalone() || self.lock().stream.net.is_real();
        if self.shuts_down_on_drop && has_network {
            let _already_closed = Pin::new(self).poll_shutdown(&mut Context::from_waker(Waker::noop()));
        }
    }
}

impl Deref for OwnedReadHalf {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        &self.stream
    }
}

impl Deref for OwnedWriteHalf {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        &self.stream
    }
}
