//! Drop-in replacements for `TcpListener` and `TcpStream`.

pub(super) mod halves;
mod listener;
pub(super) mod owned_halves;
mod readiness;
mod stream;

pub use listener::TcpListener;
pub use stream::TcpStream;
pub(in crate::drop_in) use stream::open_stream;
