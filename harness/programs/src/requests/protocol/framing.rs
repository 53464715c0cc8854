//! A buffered connection, and the limits on responses that apply to every protocol.

use std::io;

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The maximum size of one response, both as it is received and after decompression.
pub(crate) const MAX_RESPONSE_BYTES: usize = 16 << 20;

/// The maximum nesting depth of Redis arrays and JSON values. It equals the limit of `serde_json`.
pub(crate) const MAX_DEPTH: usize = 128;

/// The maximum number of elements in a set or list that is read.
pub(crate) const MAX_ELEMENTS: usize = 1_000_000;

/// The buffer space to reserve before each read.
const READ_CHUNK_BYTES: usize = 8 << 10;

/// The reason why a response could not be read. The connection is unusable afterward.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WireError {
    #[error("the connection was closed")]
    Closed,
    #[error("the connection broke: {0}")]
    Io(#[from] io::Error),
    #[error("it exceeds the limit of {} MiB", MAX_RESPONSE_BYTES >> 20)]
    TooLarge,
    #[error("it exceeds the limit of {MAX_DEPTH} levels of nesting")]
    TooDeep,
    #[error("it exceeds the limit of {MAX_ELEMENTS} elements")]
    TooManyElements,
    #[error("{0}")]
    Malformed(String),
}

impl WireError {
    pub(super) fn malformed(reason: impl std::fmt::Display) -> WireError {
        WireError::Malformed(reason.to_string())
    }
}

/// A bidirectional byte stream.
pub(super) trait Transport: AsyncRead + AsyncWrite + Unpin {}

impl<S: AsyncRead + AsyncWrite + Unpin> Transport for S {}

/// A connection that reads at most [`MAX_RESPONSE_BYTES`] for each request.
pub(super) struct BufferedConnection {
    stream: Box<dyn Transport>,
    read_buffer: BytesMut,
    /// The number of bytes that can still be read before the current response exceeds the size limit.
    remaining_response_bytes: usize,
}

impl BufferedConnection {
    pub(super) fn new(stream: impl Transport + 'static) -> BufferedConnection {
        BufferedConnection {
            stream: Box::new(stream),
            read_buffer: BytesMut::new(),
            remaining_response_bytes: MAX_RESPONSE_BYTES,
        }
    }

    /// Sends a request, and resets the size limit for its response.
    pub(super) async fn send(&mut self, request: &[u8]) -> Result<(), WireError> {
        self.remaining_response_bytes = MAX_RESPONSE_BYTES;
        Ok(self.stream.write_all(request).await?)
    }

    /// Returns whether the buffer contains bytes that have not been consumed.
    pub(super) fn has_unread_bytes(&self) -> bool {
        !self.read_buffer.is_empty()
    }

    /// Returns the next `length` bytes without consuming them. Fails immediately if `length` exceeds the remaining size
    /// limit.
    pub(super) async fn peek(&mut self, length: usize) -> Result<&[u8], WireError> {
        if length > self.remaining_response_bytes {
            return Err(WireError::TooLarge);
        }
        while self.read_buffer.len() < length {
            self.read_buffer.reserve(READ_CHUNK_BYTES);
            if self.stream.read_buf(&mut self.read_buffer).await? == 0 {
                return Err(WireError::Closed);
            }
        }
        Ok(&self.read_buffer[..length])
    }

    /// Consumes the next `length` bytes.
    pub(super) async fn read_bytes(&mut self, length: usize) -> Result<BytesMut, WireError> {
        self.peek(length).await?;
        self.remaining_response_bytes -= length;
        Ok(self.read_buffer.split_to(length))
    }

    /// Consumes a line, including its line feed. Each byte is searched only once.
    pub(super) async fn read_line(&mut self) -> Result<Bytes, WireError> {
        let mut searched_bytes = 0;
        loop {
            if let Some(offset) = self.read_buffer[searched_bytes..].iter().position(|byte| *byte == b'\n') {
                return Ok(self.read_bytes(searched_bytes + offset + 1).await?.freeze());
            }
            searched_bytes = self.read_buffer.len();
            self.peek(searched_bytes + 1).await?;
        }
    }
}
