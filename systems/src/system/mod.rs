//! The description of a system, re-exported from `netsplit-runtime`, and the deliberate bugs of the example systems.

pub mod bugs;
pub(crate) mod claims;

#[doc(no_inline)]
pub use netsplit_runtime::system::*;

/// Describes a failure that causes `anomalies`. The system named `variant` applies the `remedy`, and pays the `cost`.
pub(crate) const fn fixed_in(
    variant: &'static str,
    anomalies: &'static [&'static str],
    remedy: &'static str,
    cost: &'static str,
) -> description::FailureMode {
    description::FailureMode { anomalies, remedy, variant: Some(variant), cost }
}
