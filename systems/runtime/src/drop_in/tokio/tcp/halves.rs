//! The halves of a split `TcpStream`. A borrowed half dereferences to the stream, for methods such as `peer_addr`.

use std::ops::Deref;

use super::TcpStream;

#[cfg(any(test, feature = "exact-drop-ins"))]
pub(super) use super::owned_halves::split;
#[cfg(any(test, feature = "exact-drop-ins"))]
pub use super::owned_halves::{OwnedReadHalf, OwnedWriteHalf};
#[cfg(not(any(test, feature = "exact-drop-ins")))]
pub(super) use ::tokio::io::split;

/// The read half of a connection.
#[cfg(not(any(test, feature = "exact-drop-ins")))]
pub type OwnedReadHalf = ::tokio::io::ReadHalf<TcpStream>;

/// The write half of a connection. Dropping it ends the stream only with the Cargo feature `exact-drop-ins`.
#[cfg(not(any(test, feature = "exact-drop-ins")))]
pub type OwnedWriteHalf = ::tokio::io::WriteHalf<TcpStream>;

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

impl Deref for ReadHalf<'_> {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        self.stream
    }
}

impl Deref for WriteHalf<'_> {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        self.stream
    }
}
