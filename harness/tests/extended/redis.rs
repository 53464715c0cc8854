//! Compares the embedded Redis with a real Redis server. The same commands must produce the same replies and equivalent
//! logs.

mod backends;
mod differential;
mod generate;
mod log;
mod server;
