//! The boundary between portable code and the Linux engine.
//!
//! `api` declares the public [`Engine`] once, for every platform, and forwards each call to the private implementation
//! in `crate::engine`. To add a public method, implement it there and add one line to `api`. `detect` identifies the
//! host.

mod api;
mod detect;

pub use api::Engine;
pub use detect::{Emulator, Platform};
