//! A drop-in replacement for `tokio::net::UdpSocket`, which uses the simulated network inside a simulation and tokio's
//! socket elsewhere.

mod options;
mod simulated;

use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

use ::tokio::io::{Interest, ReadBuf, Ready};
use bytes::BufMut;

use super::net::{ToSocketAddrs, lookup_addresses, parse_host_and_port, resolve};
use crate::drop_in::simulated_net;
use simulated::SimulatedSocket;

/// A UDP socket with the methods of tokio's socket. Outside a simulation, it is a real socket.
///
/// A simulated socket stores its options, but they have no effect. The simulated network has neither broadcast nor
/// multicast, so a run that sends such a datagram is inconclusive.
#[derive(Debug)]
pub struct UdpSocket(Backend);

#[derive(Debug)]
enum Backend {
    Simulated(Box<SimulatedSocket>),
    Real(::tokio::net::UdpSocket),
}

/// Evaluates to the simulated socket. If the socket is real, returns the result of the given method call instead.
macro_rules! simulated_or_return {
    ($socket:ident . $($call:tt)+) => {
        match &$socket.0 {
            Backend::Simulated(socket) => socket,
            Backend::Real(socket) => return socket.$($call)+,
        }
    };
}
use simulated_or_return;

impl UdpSocket {
    /// Binds to `address`, or to a free port if its port is 0. A simulated socket ignores the host part.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<UdpSocket> {
        let Some(net) = simulated_net() else {
            let addresses = lookup_addresses(address.texts()).await?;
            return Ok(UdpSocket(Backend::Real(::tokio::net::UdpSocket::bind(&addresses[..]).await?)));
        };

        let (_, port) = parse_host_and_port(&address)?;
        Ok(UdpSocket(Backend::Simulated(Box::new(SimulatedSocket::bind(&net, port).await?))))
    }

    /// Wraps a real socket. As in tokio, this panics in a runtime without I/O, such as that of a simulated host.
    #[track_caller]
    pub fn from_std(socket: std::net::UdpSocket) -> io::Result<UdpSocket> {
        Ok(UdpSocket(Backend::Real(::tokio::net::UdpSocket::from_std(socket)?)))
    }

    /// Returns the real socket. Fails with `Unsupported` for a simulated socket.
    pub fn into_std(self) -> io::Result<std::net::UdpSocket> {
        match self.0 {
            Backend::Simulated(_) => Err(no_real_socket_error()),
            Backend::Real(socket) => socket.into_std(),
        }
    }

    /// Sets the destination of [`UdpSocket::send`], and discards the datagrams of all other senders.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        let socket = simulated_or_return!(self.connect(&lookup_addresses(address.texts()).await?[..]).await);
        socket.connect(resolve(&address)?);
        Ok(())
    }

    /// Returns the address that the socket is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(simulated_or_return!(self.local_addr()).local_address)
    }

    /// Returns the address that the socket is connected to.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        simulated_or_return!(self.peer_addr()).peer_address().ok_or(io::ErrorKind::NotConnected.into())
    }

    /// Returns and clears the pending error. A simulated socket has none.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        simulated_or_return!(self.take_error());
        Ok(None)
    }

    /// Waits until the socket may be ready for one of the operations in `interest`.
    pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
        let socket = simulated_or_return!(self.ready(interest).await);
        let writable = if interest.is_writable() { Ready::WRITABLE } else { Ready::EMPTY };

        if !interest.is_readable() {
            return if writable.is_empty() { std::future::pending().await } else { Ok(writable) };
        }
        if !writable.is_empty() && socket.try_peek_from(&mut []).is_err() {
            return Ok(writable);
        }
        socket.readable().await?;
        Ok(Ready::READABLE | writable)
    }

    /// Performs your own I/O on a real socket. Fails with `Unsupported` for a simulated socket.
    pub fn try_io<R>(&self, interest: Interest, operation: impl FnOnce() -> io::Result<R>) -> io::Result<R> {
        simulated_or_return!(self.try_io(interest, operation));
        Err(no_real_socket_error())
    }

    /// Like [`UdpSocket::try_io`], but retries `operation` until it does not block.
    pub async fn async_io<R>(&self, interest: Interest, operation: impl FnMut() -> io::Result<R>) -> io::Result<R> {
        simulated_or_return!(self.async_io(interest, operation).await);
        Err(no_real_socket_error())
    }
}

/// Sending, which never blocks on a simulated socket.
impl UdpSocket {
    /// Waits until a datagram may be sent.
    pub async fn writable(&self) -> io::Result<()> {
        simulated_or_return!(self.writable().await);
        Ok(())
    }

    /// Polls [`UdpSocket::writable`].
    pub fn poll_send_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        simulated_or_return!(self.poll_send_ready(cx));
        Poll::Ready(Ok(()))
    }

    /// Sends a datagram to the connected address.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        simulated_or_return!(self.send(bytes).await).send_to(bytes, self.peer_addr()?)
    }

    /// Like [`UdpSocket::send`], but not async.
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        simulated_or_return!(self.try_send(bytes)).send_to(bytes, self.peer_addr()?)
    }

    /// Polls [`UdpSocket::send`].
    pub fn poll_send(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(simulated_or_return!(self.poll_send(cx, bytes)).send_to(bytes, self.peer_addr()?))
    }

    /// Sends a datagram to `target`.
    pub async fn send_to(&self, bytes: &[u8], target: impl ToSocketAddrs) -> io::Result<usize> {
        let socket = simulated_or_return!(self.send_to(bytes, &lookup_addresses(target.texts()).await?[..]).await);
        socket.send_to(bytes, resolve(&target)?)
    }

    /// Like [`UdpSocket::send_to`], but not async.
    pub fn try_send_to(&self, bytes: &[u8], target: SocketAddr) -> io::Result<usize> {
        simulated_or_return!(self.try_send_to(bytes, target)).send_to(bytes, target)
    }

    /// Polls [`UdpSocket::send_to`].
    pub fn poll_send_to(&self, cx: &mut Context<'_>, bytes: &[u8], target: SocketAddr) -> Poll<io::Result<usize>> {
        Poll::Ready(simulated_or_return!(self.poll_send_to(cx, bytes, target)).send_to(bytes, target))
    }
}

/// Receiving. Bytes that do not fit into the buffer are lost, and each `try_` method fails with `WouldBlock` instead of
/// waiting.
impl UdpSocket {
    /// Waits until a datagram may be pending.
    pub async fn readable(&self) -> io::Result<()> {
        simulated_or_return!(self.readable().await).readable().await
    }

    /// Polls [`UdpSocket::readable`].
    pub fn poll_recv_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        simulated_or_return!(self.poll_recv_ready(cx)).poll_readable(cx)
    }

    /// Waits for a datagram, and returns its length.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Like [`UdpSocket::recv`], but does not wait.
    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buffer)?.0)
    }

    /// Polls [`UdpSocket::recv`].
    pub fn poll_recv(&self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_recv_from(cx, buffer).map_ok(drop)
    }

    /// Waits for a datagram, and returns its length and its sender.
    #[expect(clippy::mut_mut, reason = "`BufMut` advances the inner slice")]
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let socket = simulated_or_return!(self.recv_from(buffer).await);
        socket.when_readable(|| socket.try_recv_buf_from(&mut &mut *buffer)).await
    }

    /// Like [`UdpSocket::recv_from`], but does not wait.
    pub fn try_recv_from(&self, mut buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        simulated_or_return!(self.try_recv_from(buffer)).try_recv_buf_from(&mut buffer)
    }

    /// Polls [`UdpSocket::recv_from`].
    pub fn poll_recv_from(&self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<SocketAddr>> {
        let socket = simulated_or_return!(self.poll_recv_from(cx, buffer));
        ready!(self.poll_peek_sender(cx))?;
        Poll::Ready(socket.try_recv_buf_from(buffer).map(|(_, sender)| sender))
    }

    /// Like [`UdpSocket::recv`], but appends to `buffer`.
    pub async fn recv_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        Ok(self.recv_buf_from(buffer).await?.0)
    }

    /// Like [`UdpSocket::recv_buf`], but does not wait.
    pub fn try_recv_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        Ok(self.try_recv_buf_from(buffer)?.0)
    }

    /// Like [`UdpSocket::recv_from`], but appends to `buffer`.
    pub async fn recv_buf_from<B: BufMut>(&self, buffer: &mut B) -> io::Result<(usize, SocketAddr)> {
        let socket = simulated_or_return!(self.recv_buf_from(buffer).await);
        socket.when_readable(|| socket.try_recv_buf_from(buffer)).await
    }

    /// Like [`UdpSocket::recv_buf_from`], but does not wait.
    pub fn try_recv_buf_from<B: BufMut>(&self, buffer: &mut B) -> io::Result<(usize, SocketAddr)> {
        simulated_or_return!(self.try_recv_buf_from(buffer)).try_recv_buf_from(buffer)
    }

    /// Like [`UdpSocket::recv`], but leaves the datagram in the queue.
    pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.peek_from(buffer).await?.0)
    }

    /// Like [`UdpSocket::peek`], but does not wait.
    pub fn try_peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_peek_from(buffer)?.0)
    }

    /// Polls [`UdpSocket::peek`].
    pub fn poll_peek(&self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_peek_from(cx, buffer).map_ok(drop)
    }

    /// Like [`UdpSocket::recv_from`], but leaves the datagram in the queue.
    pub async fn peek_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let socket = simulated_or_return!(self.peek_from(buffer).await);
        socket.when_readable(|| socket.try_peek_from(buffer)).await
    }

    /// Like [`UdpSocket::peek_from`], but does not wait.
    pub fn try_peek_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        simulated_or_return!(self.try_peek_from(buffer)).try_peek_from(buffer)
    }

    /// Polls [`UdpSocket::peek_from`].
    pub fn poll_peek_from(&self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<SocketAddr>> {
        let socket = simulated_or_return!(self.poll_peek_from(cx, buffer));
        loop {
            ready!(socket.poll_readable(cx))?;
            if let Ok((length, sender)) = socket.try_peek_from(buffer.initialize_unfilled()) {
                buffer.advance(length);
                return Poll::Ready(Ok(sender));
            }
        }
    }

    /// Waits for a datagram, and returns its sender. The datagram stays in the queue.
    pub async fn peek_sender(&self) -> io::Result<SocketAddr> {
        simulated_or_return!(self.peek_sender().await);
        Ok(self.peek_from(&mut []).await?.1)
    }

    /// Like [`UdpSocket::peek_sender`], but does not wait.
    pub fn try_peek_sender(&self) -> io::Result<SocketAddr> {
        Ok(simulated_or_return!(self.try_peek_sender()).try_peek_from(&mut [])?.1)
    }

    /// Polls [`UdpSocket::peek_sender`].
    pub fn poll_peek_sender(&self, cx: &mut Context<'_>) -> Poll<io::Result<SocketAddr>> {
        simulated_or_return!(self.poll_peek_sender(cx));
        self.poll_peek_from(cx, &mut ReadBuf::new(&mut []))
    }
}

impl TryFrom<std::net::UdpSocket> for UdpSocket {
    type Error = io::Error;

    fn try_from(socket: std::net::UdpSocket) -> io::Result<UdpSocket> {
        UdpSocket::from_std(socket)
    }
}

/// Panics for a simulated socket, which has no file descriptor.
#[cfg(unix)]
impl std::os::fd::AsFd for UdpSocket {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        simulated_or_return!(self.as_fd());
        panic!("{}", no_real_socket_error())
    }
}

/// Panics for a simulated socket, which has no file descriptor.
#[cfg(unix)]
impl std::os::fd::AsRawFd for UdpSocket {
    fn as_raw_fd(&self) -> std::os::fd::RawFd {
        std::os::fd::AsFd::as_fd(self).as_raw_fd()
    }
}

/// Panics for a simulated socket, which has no handle.
#[cfg(windows)]
impl std::os::windows::io::AsSocket for UdpSocket {
    fn as_socket(&self) -> std::os::windows::io::BorrowedSocket<'_> {
        simulated_or_return!(self.as_socket());
        panic!("{}", no_real_socket_error())
    }
}

/// Panics for a simulated socket, which has no handle.
#[cfg(windows)]
impl std::os::windows::io::AsRawSocket for UdpSocket {
    fn as_raw_socket(&self) -> std::os::windows::io::RawSocket {
        std::os::windows::io::AsSocket::as_socket(self).as_raw_socket()
    }
}

fn no_real_socket_error() -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, "a simulated UDP socket has no socket of the operating system")
}
