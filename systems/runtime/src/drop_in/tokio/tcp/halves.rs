//! The halves of a split `TcpStream`. Each half dereferences to the stream, for methods such as `peer_addr`.

use std::ops::Deref;
use std::pin::Pin;
use std::sync::Arc;

use ::tokio::io::AsyncWrite;

use super::TcpStream;
use super::readiness::without_waiting;

/// The borrowed read half of a connection.
#[derive(Debug)]
#[non_exhaustive]
pub struct ReadHalf<'a> {
    pub(super) stream: &'a TcpStream,
}

/// The borrowed write half of a connection.
#[derive(Debug)]
#[non_exhaustive]
pub struct WriteHalf<'a> {
    pub(super) stream: &'a TcpStream,
}

/// The read half of a connection.
#[derive(Debug)]
#[non_exhaustive]
pub struct OwnedReadHalf {
    stream: Arc<TcpStream>,
}

/// The write half of a connection. Dropping it shuts down writing, so the peer reads the end of the stream.
#[derive(Debug)]
#[non_exhaustive]
pub struct OwnedWriteHalf {
    stream: Arc<TcpStream>,
    shuts_down_on_drop: bool,
}

/// The error for two halves of different connections.
#[derive(Debug, thiserror::Error)]
#[error("tried to reunite halves that are not from the same socket")]
#[non_exhaustive]
pub struct ReuniteError(pub OwnedReadHalf, pub OwnedWriteHalf);

pub(super) fn split_owned(stream: TcpStream) -> (OwnedReadHalf, OwnedWriteHalf) {
    let shuts_down_on_drop = !stream.is_legacy;
    let stream = Arc::new(stream);
    (OwnedReadHalf { stream: stream.clone() }, OwnedWriteHalf { stream, shuts_down_on_drop })
}

impl OwnedReadHalf {
    /// Joins the two halves of a connection.
    pub fn reunite(self, other: OwnedWriteHalf) -> Result<TcpStream, ReuniteError> {
        if !self.is_pair_of(&other) {
            return Err(ReuniteError(self, other));
        }
        other.forget();
        Ok(Arc::into_inner(self.stream).expect("a stream has only two halves"))
    }

    #[doc(hidden)]
    pub fn is_pair_of(&self, other: &OwnedWriteHalf) -> bool {
        Arc::ptr_eq(&self.stream, &other.stream)
    }

    /// The released name of [`OwnedReadHalf::reunite`].
    #[doc(hidden)]
    pub fn unsplit(self, other: OwnedWriteHalf) -> TcpStream {
        self.reunite(other).expect("the halves must belong to the same stream")
    }
}

impl OwnedWriteHalf {
    /// Joins the two halves of a connection.
    pub fn reunite(self, other: OwnedReadHalf) -> Result<TcpStream, ReuniteError> {
        other.reunite(self)
    }

    /// Drops this half without shutting down writing.
    pub fn forget(mut self) {
        self.shuts_down_on_drop = false;
    }

    #[doc(hidden)]
    pub fn is_pair_of(&self, other: &OwnedReadHalf) -> bool {
        other.is_pair_of(self)
    }
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        // turmoil's own sockets can shut down only while their host runs.
        let is_running = !std::thread::panicking() && turmoil::sim_elapsed().is_some();
        if self.shuts_down_on_drop && is_running {
            // An error means that the connection is already closed.
            let _ = without_waiting(|cx| Pin::new(self).poll_shutdown(cx));
        }
    }
}

macro_rules! impl_stream_access {
    ($($half:ty),*) => {$(
        impl Deref for $half {
            type Target = TcpStream;

            fn deref(&self) -> &TcpStream {
                &self.stream
            }
        }

        impl AsRef<TcpStream> for $half {
            fn as_ref(&self) -> &TcpStream {
                self
            }
        }
    )*};
}
impl_stream_access!(ReadHalf<'_>, WriteHalf<'_>, OwnedReadHalf, OwnedWriteHalf);
