//! The description of a system, re-exported from `netsplit-runtime`, and the deliberate bugs of the example systems.

#[doc(hidden)]
pub mod bugs;
pub(crate) mod claims;

#[doc(hidden)]
pub use crate::compat::in_system::*;
#[doc(no_inline)]
pub use netsplit_runtime::system::*;
