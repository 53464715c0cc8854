//! The halves of a split `TcpStream`. A borrowed half dereferences to the stream, for methods such as `peer_addr`.

use std::ops::Deref;

use super::TcpStream;

/// The read half of a connection.
pub type OwnedReadHalf = ::tokio::io::ReadHalf<TcpStream>;

/// The write half of a connection. The peer reads the end of the stream after `shutdown`, or once both halves are dropped.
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
