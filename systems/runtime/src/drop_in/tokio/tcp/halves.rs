//! The borrowed halves of a `TcpStream`. A half dereferences to the stream, for methods such as `peer_addr`.

use std::ops::Deref;

use super::TcpStream;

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
