//! Adds peeking, readiness and calls that do not wait to a [`Stream`].

use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker, ready};

use ::tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::net::Stream;
use crate::sync::Mutex;

/// The tasks that wait for one direction of a stream. The stream itself remembers only one waker.
#[derive(Debug, Default)]
struct Waiters(Mutex<WaitState>);

#[derive(Debug, Default)]
struct WaitState {
    /// Whether a call could not proceed, and the stream has not reported progress since.
    is_blocked: bool,
    wakers: Vec<Waker>,
}

impl Wake for Waiters {
    fn wake(self: Arc<Self>) {
        let state = std::mem::take(&mut *self.0.lock());
        state.wakers.into_iter().for_each(Waker::wake);
    }
}

impl Waiters {
    /// Polls the stream on behalf of all waiters, and adds the current task to them if the call cannot proceed.
    fn poll<T>(self: &Arc<Self>, cx: &Context<'_>, call: impl FnOnce(&mut Context<'_>) -> Poll<T>) -> Poll<T> {
        self.0.lock().is_blocked = true;
        let result = call(&mut Context::from_waker(&self.clone().into()));

        if result.is_ready() {
            self.0.lock().is_blocked = false;
        } else if self.poll_unblocked(cx).is_ready() {
            cx.waker().wake_by_ref();
        }
        result
    }

    fn poll_unblocked(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.0.lock();
        if !state.is_blocked {
            return Poll::Ready(());
        }
        if !state.wakers.iter().any(|waker| waker.will_wake(cx.waker())) {
            state.wakers.push(cx.waker().clone());
        }
        Poll::Pending
    }
}

/// A stream, with the data that has been read ahead.
#[derive(Debug)]
pub(super) struct PeekableStream {
    pub(super) stream: Stream,
    peeked: Vec<u8>,
    /// The error that follows the peeked data.
    error: Option<io::Error>,
    readers: Arc<Waiters>,
    writers: Arc<Waiters>,
}

/// The number of bytes that a check for readiness reads ahead.
const READ_AHEAD_BYTES: usize = 8 << 10;

impl PeekableStream {
    pub(super) fn new(stream: Stream) -> PeekableStream {
        PeekableStream { stream, peeked: Vec::new(), error: None, readers: Arc::default(), writers: Arc::default() }
    }

    /// Reads ahead up to `max_bytes`. Is ready if there is data, an error or the end of the stream.
    fn poll_fill(&mut self, cx: &Context<'_>, max_bytes: usize) -> Poll<()> {
        if self.error.is_some() || self.peeked.len() >= max_bytes {
            return Poll::Ready(());
        }

        let mut bytes = vec![0; max_bytes - self.peeked.len()];
        let mut buffer = ReadBuf::new(&mut bytes);
        match self.readers.poll(cx, |cx| Pin::new(&mut self.stream).poll_read(cx, &mut buffer)) {
            Poll::Ready(Ok(())) => self.peeked.extend_from_slice(buffer.filled()),
            Poll::Ready(Err(error)) => self.error = Some(error),
            Poll::Pending if self.peeked.is_empty() => return Poll::Pending,
            Poll::Pending => {}
        }
        Poll::Ready(())
    }

    pub(super) fn poll_readable(&mut self, cx: &Context<'_>) -> Poll<()> {
        self.poll_fill(cx, READ_AHEAD_BYTES)
    }

    pub(super) fn poll_peek(&mut self, cx: &Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
        ready!(self.poll_fill(cx, buffer.remaining()));
        if self.peeked.is_empty()
            && let Some(error) = self.error.take()
        {
            return Poll::Ready(Err(error));
        }

        let count = self.peeked.len().min(buffer.remaining());
        buffer.put_slice(&self.peeked[..count]);
        Poll::Ready(Ok(count))
    }

    pub(super) fn poll_read(&mut self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.peeked.is_empty() && self.error.is_none() {
            return Pin::new(&mut self.stream).poll_read(cx, buffer);
        }
        self.poll_take(cx, buffer).map_ok(drop)
    }

    fn poll_take(&mut self, cx: &Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
        let count = ready!(self.poll_peek(cx, buffer))?;
        self.peeked.drain(..count);
        Poll::Ready(Ok(count))
    }

    pub(super) fn try_read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        without_waiting(|cx| self.poll_take(cx, &mut ReadBuf::new(bytes)))
    }

    /// Like tokio, assumes that the stream is writable until `try_write` finds otherwise.
    pub(super) fn poll_writable(&self, cx: &Context<'_>) -> Poll<()> {
        self.writers.poll_unblocked(cx)
    }

    pub(super) fn poll_write(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        // This call replaces the waker that would unblock the writers.
        self.writers.wake_by_ref();
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    pub(super) fn try_write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        without_waiting(|cx| self.writers.poll(cx, |cx| Pin::new(&mut self.stream).poll_write(cx, bytes)))
    }
}

fn without_waiting<T>(call: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>) -> io::Result<T> {
    match call(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => Err(ErrorKind::WouldBlock.into()),
    }
}
