//! The sockets that a process holds. Dropping a socket closes it.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::Kernel;
use super::connection::Connection;
use super::table::ConnectionId;

/// A socket that accepts connections.
#[derive(Debug)]
pub(in crate::net) struct TcpListener {
    kernel: Kernel,
    port: u16,
}

impl TcpListener {
    /// Listens on `port`, which the caller has reserved.
    pub(in crate::net) fn new(kernel: &Kernel, port: u16) -> TcpListener {
        kernel.lock().table.listen(port);
        TcpListener { kernel: kernel.clone(), port }
    }

    pub(in crate::net) async fn accept(&self) -> io::Result<TcpStream> {
        let id = poll_fn(|cx| self.kernel.lock().table.poll_accept(cx, self.port)).await?;
        TcpStream::new(&self.kernel, id)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        self.kernel.change(|table| table.stop_listening(self.port));
    }
}

/// One end of a connection.
#[derive(Debug)]
pub(in crate::net) struct TcpStream {
    kernel: Kernel,
    id: ConnectionId,
    pub(in crate::net) local_port: u16,
    pub(in crate::net) peer_address: SocketAddr,
}

/// The error of a socket that has outlived its process, for example in a static variable.
const STALE_SOCKET: ErrorKind = ErrorKind::NotConnected;

impl TcpStream {
    fn new(kernel: &Kernel, id: ConnectionId) -> io::Result<TcpStream> {
        let header = kernel.lock().table.get(id).ok_or(STALE_SOCKET)?.header;
        let peer_address = SocketAddr::new(id.peer, header.destination_port);
        Ok(TcpStream { kernel: kernel.clone(), id, local_port: header.source_port, peer_address })
    }

    /// Opens a connection. The error is [`ErrorKind::Unsupported`] if one of turmoil's own sockets listens at `address`.
    pub(in crate::net) async fn connect(kernel: &Kernel, address: SocketAddr) -> io::Result<TcpStream> {
        let id = kernel.change(|table| table.connect(address))?;
        let stream = TcpStream::new(kernel, id)?;
        poll_fn(|cx| kernel.lock().table.get(id).ok_or(STALE_SOCKET)?.poll_connected(cx)).await?;
        Ok(stream)
    }

    /// Makes the connection fail if data stays unacknowledged for `timeout`.
    pub(in crate::net) fn set_user_timeout(&self, timeout: Duration) {
        self.change(|connection| connection.user_timeout = Some(timeout));
    }

    /// Discards the unsent data, and resets the connection.
    pub(in crate::net) fn abort(&self) {
        self.change(Connection::abort);
    }

    fn change(&self, change: impl FnOnce(&mut Connection)) {
        self.kernel.change(|table| table.change(self.id).map(change));
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        self.change(Connection::close);
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut state = self.kernel.lock();
        let connection = state.table.get(self.id).ok_or(STALE_SOCKET)?;
        let result = ready!(connection.poll_read(cx, buffer));

        if connection.has_window_update() {
            drop(state);
            self.kernel.with_wire(|table, now, wire| table.transmit(now, self.id, wire));
        }
        Poll::Ready(result)
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.kernel.with_wire(|table, now, wire| {
            let count = ready!(table.get(self.id).ok_or(STALE_SOCKET)?.poll_write(cx, bytes))?;
            table.transmit(now, self.id, wire);
            Poll::Ready(Ok(count))
        })
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.change(Connection::shut_down);
        Poll::Ready(Ok(()))
    }
}
