//! The drop-in `TcpStream`.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::MutexGuard;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::task::{Context, Poll};

use ::tokio::io::{Interest, ReadBuf, Ready};
use bytes::BufMut;

use super::halves::{ReadHalf, WriteHalf};
use super::owned_halves::{OwnedReadHalf, OwnedWriteHalf};
use super::readiness::PeekableStream;
use crate::drop_in::current_net;
use crate::drop_in::tokio::net::{ToSocketAddrs, parse_host_and_port};
use crate::net::{Net, Stream};
use crate::sync::Mutex;

/// The default time to live on Linux.
const DEFAULT_TTL: u32 = 64;

/// Connects to `host`, which is a name or an IP address.
pub(in crate::drop_in) async fn open_stream(net: &Net, host: &str, port: u16) -> io::Result<Stream> {
    // A paused clock would let the timeout pass at once.
    if net.is_standalone() {
        return net.open_stream(&host.into(), port).await;
    }

    let simulated_ip = host.parse::<IpAddr>().ok().filter(|_| !net.is_real());
    let name = simulated_ip.and_then(turmoil::reverse_lookup);
    let host = name.as_deref().unwrap_or(host).into();
    ::tokio::time::timeout(crate::platform::tcp_timers::CONNECT_TIMEOUT, net.open_stream(&host, port)).await?
}

/// A TCP connection on the simulated network. Outside a simulation, it is a real connection.
#[derive(Debug)]
pub struct TcpStream {
    stream: Mutex<PeekableStream>,
    local_address: SocketAddr,
    peer_address: SocketAddr,
    nodelay: AtomicBool,
    ttl: AtomicU32,
}

impl TcpStream {
    pub(super) fn new(stream: Stream) -> io::Result<TcpStream> {
        let [local_address, peer_address] = stream.addresses()?;
        let stream = Mutex::new(PeekableStream::new(stream));
        Ok(TcpStream { stream, local_address, peer_address, nodelay: false.into(), ttl: DEFAULT_TTL.into() })
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, PeekableStream> {
        self.stream.lock()
    }

    /// Opens a connection to the first address that accepts it.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<TcpStream> {
        let net = current_net()?;

        let mut last_error = io::Error::new(ErrorKind::InvalidInput, "could not resolve to any address");
        for address in address.texts() {
            let (host, port) = parse_host_and_port(&address)?;
            match open_stream(&net, &host, port).await {
                Ok(stream) => return TcpStream::new(stream),
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }

    /// Only stores the option, because the simulated network never delays small segments.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.nodelay.store(nodelay, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the option `TCP_NODELAY`.
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.nodelay.load(Ordering::Relaxed))
    }

    /// Only stores the option, because the simulated network has no routers.
    pub fn set_ttl(&self, ttl: u32) -> io::Result<()> {
        self.ttl.store(ttl, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the option `IP_TTL`.
    pub fn ttl(&self) -> io::Result<u32> {
        Ok(self.ttl.load(Ordering::Relaxed))
    }

    /// Returns the local address of the connection.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local_address)
    }

    /// Returns the remote address of the connection.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.peer_address)
    }

    /// Waits for data, and copies it without consuming it.
    pub async fn peek(&self, bytes: &mut [u8]) -> io::Result<usize> {
        poll_fn(|cx| self.poll_peek(cx, &mut ReadBuf::new(bytes))).await
    }

    /// Polls [`TcpStream::peek`].
    pub fn poll_peek(&self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
        self.lock().poll_peek(cx, buffer)
    }

    /// Waits until the stream is ready for any part of `interest`.
    pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
        poll_fn(|cx| {
            let mut ready = Ready::EMPTY;
            if interest.is_readable() && self.poll_read_ready(cx).is_ready() {
                ready |= Ready::READABLE;
            }
            if interest.is_writable() && self.poll_write_ready(cx).is_ready() {
                ready |= Ready::WRITABLE;
            }
            if ready.is_empty() { Poll::Pending } else { Poll::Ready(Ok(ready)) }
        })
        .await
    }

    /// Waits until a read would not block.
    pub async fn readable(&self) -> io::Result<()> {
        poll_fn(|cx| self.poll_read_ready(cx)).await
    }

    /// Polls [`TcpStream::readable`].
    pub fn poll_read_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.lock().poll_readable(cx).map(Ok)
    }

    /// Waits until a write may succeed.
    pub async fn writable(&self) -> io::Result<()> {
        poll_fn(|cx| self.poll_write_ready(cx)).await
    }

    /// Polls [`TcpStream::writable`].
    pub fn poll_write_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.lock().poll_writable(cx).map(Ok)
    }

    /// Reads the data that has arrived, or fails with `WouldBlock`.
    pub fn try_read(&self, bytes: &mut [u8]) -> io::Result<usize> {
        self.lock().try_read(bytes)
    }

    /// Like [`TcpStream::try_read`], but advances `buffer`.
    pub fn try_read_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        let mut bytes = vec![0; buffer.chunk_mut().len()];
        let count = self.try_read(&mut bytes)?;
        buffer.put_slice(&bytes[..count]);
        Ok(count)
    }

    /// Writes the data that fits into the send buffer, or fails with `WouldBlock`.
    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        self.lock().try_write(bytes)
    }

    /// Borrows the stream as a read half and a write half.
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf { stream: self }, WriteHalf { stream: self })
    }

    /// Splits the stream into a read half and a write half that separate tasks can own.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        super::owned_halves::split(self)
    }
}

macro_rules! impl_async_read {
    ($($reader:ty),*) => {$(
        impl ::tokio::io::AsyncRead for $reader {
            fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                self.lock().poll_read(cx, buffer)
            }
        }
    )*};
}
impl_async_read!(TcpStream, ReadHalf<'_>, OwnedReadHalf);

macro_rules! impl_async_write {
    ($($writer:ty),*) => {$(
        impl ::tokio::io::AsyncWrite for $writer {
            fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
                self.lock().poll_write(cx, bytes)
            }

            fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                Pin::new(&mut self.lock().stream).poll_flush(cx)
            }

            fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                Pin::new(&mut self.lock().stream).poll_shutdown(cx)
            }
        }
    )*};
}
impl_async_write!(TcpStream, WriteHalf<'_>, OwnedWriteHalf);
