//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use crate::Fault;

pub use crate::message_faults as weather;
#[expect(deprecated, reason = "re-exports a deprecated name")]
pub use fault_aliases::Mishap;

/// Earlier names in `fault`.
pub(crate) mod fault_aliases {
    use crate::MessageFault;

    pub use crate::step::{Schedule, Step};

    /// The earlier name of [`MessageFault`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageFault`")]
    pub type Mishap = MessageFault;
}

/// Earlier names in `inject`.
pub(crate) mod inject_aliases {
    use crate::inject::{FaultImpact, FaultImpacts};

    /// The earlier name of [`FaultImpact`].
    #[deprecated(since = "0.2.0", note = "renamed to `FaultImpact`")]
    pub type Strike = FaultImpact;

    /// The earlier name of [`FaultImpacts`].
    #[deprecated(since = "0.2.0", note = "renamed to `FaultImpacts`")]
    pub type Strikes = FaultImpacts;
}

impl Fault {
    /// The earlier name of [`Fault::describe`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `describe`")]
    pub fn told(&self, hosts: &[String]) -> String {
        self.describe(hosts)
    }

    /// The earlier name of [`Fault::hits_messages`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `hits_messages`")]
    pub fn is_weather(&self) -> bool {
        self.hits_messages()
    }
}
