//! A blocking connection to a real Redis server that sends raw requests and reads one reply per request.

use std::io::{self, Read, Write};
#[cfg(unix)]
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use bytes::BytesMut;
use netsplit_runtime::redis::take_request;
use redis_protocol::resp2::decode::decode_range;

#[cfg(not(unix))]
use nowhere::UnixStream;

/// The read and write timeout. A server that takes longer is considered hung, since the simulation does not use
/// blocking commands.
const IO_TIMEOUT: Duration = Duration::from_secs(10);

/// A connection over the server's Unix socket.
#[derive(Debug)]
pub(crate) struct Conn {
    stream: UnixStream,
}

impl Conn {
    pub(super) fn open(socket_path: &Path) -> io::Result<Conn> {
        let stream = UnixStream::connect(socket_path)?;
        stream.set_read_timeout(Some(IO_TIMEOUT))?;
        stream.set_write_timeout(Some(IO_TIMEOUT))?;
        Ok(Conn { stream })
    }

    pub(super) fn responds_to_ping(&mut self) -> bool {
        self.send_requests(b"*1\r\n$4\r\nPING\r\n").is_ok_and(|reply| reply == b"+PONG\r\n")
    }

    /// Writes one or more complete requests and returns the bytes of their replies. After an error the connection is
    /// unusable, because replies can no longer be matched to requests.
    pub(crate) fn send_requests(&mut self, requests: &[u8]) -> io::Result<Vec<u8>> {
        let expected_replies = count_requests(requests)?;
        self.stream.write_all(requests)?;
        let mut reply_bytes = Vec::new();
        let (mut reply_count, mut decoded_len) = (0, 0);
        let mut chunk = [0; 4096];
        while reply_count < expected_replies {
            match self.stream.read(&mut chunk)? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                length => reply_bytes.extend_from_slice(&chunk[..length]),
            }
            while let Some(length) = reply_length(&reply_bytes[decoded_len..])? {
                decoded_len += length;
                reply_count += 1;
            }
        }
        if reply_count == expected_replies && decoded_len == reply_bytes.len() {
            return Ok(reply_bytes);
        }
        Err(invalid_data_error(format!("redis-server sent more than {expected_replies} replies")))
    }
}

/// A stub for platforms without Unix sockets. Connecting always fails.
#[cfg(not(unix))]
mod nowhere {
    use std::io;
    use std::path::Path;
    use std::time::Duration;

    #[derive(Debug)]
    pub(super) enum UnixStream {}

    impl UnixStream {
        pub(super) fn connect(_socket: &Path) -> io::Result<UnixStream> {
            Err(io::Error::new(io::ErrorKind::Unsupported, "this system has no unix sockets"))
        }

        pub(super) fn set_read_timeout(&self, _within: Option<Duration>) -> io::Result<()> {
            match *self {}
        }

        pub(super) fn set_write_timeout(&self, _within: Option<Duration>) -> io::Result<()> {
            match *self {}
        }
    }

    impl io::Read for UnixStream {
        fn read(&mut self, _bytes: &mut [u8]) -> io::Result<usize> {
            match *self {}
        }
    }

    impl io::Write for UnixStream {
        fn write(&mut self, _bytes: &[u8]) -> io::Result<usize> {
            match *self {}
        }

        fn flush(&mut self) -> io::Result<()> {
            match *self {}
        }
    }
}

fn count_requests(requests: &[u8]) -> io::Result<usize> {
    let mut unparsed_bytes = BytesMut::from(requests);
    let mut count = 0;
    while take_request(&mut unparsed_bytes).map_err(|error| invalid_data_error(error.to_string()))?.is_some() {
        count += 1;
    }
    if unparsed_bytes.is_empty() { Ok(count) } else { Err(invalid_data_error("the last request is not whole".into())) }
}

fn reply_length(bytes: &[u8]) -> io::Result<Option<usize>> {
    let decoded_frame = decode_range(bytes).map_err(|error| invalid_data_error(error.to_string()))?;
    Ok(decoded_frame.map(|(_, length)| length))
}

fn invalid_data_error(reason: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}
