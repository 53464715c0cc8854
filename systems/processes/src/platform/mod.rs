//! The boundary between portable code and the Linux engine.
//!
//! `api` declares the public [`Engine`] once, for every platform, and forwards each call to the private implementation
//! in `crate::engine`. To add a public method, implement it there and add one line to `api`.

mod api;

pub use api::Engine;
