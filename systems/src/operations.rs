//! The code that the example systems share for deploys, replacements, restores and resizes.

use std::time::Duration;

use crate::annotations::failures::FailureReason;
use crate::net::call::Unavailable;
use crate::node::lifecycle::Lifecycle;

/// The pause before a node checks a condition again, or repeats a request of an operation.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(20);

/// Waits until `condition` holds.
pub(crate) async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Refuses a write on a node that is not a member, because no other node would learn of it.
pub(crate) fn require_membership(lifecycle: &Lifecycle) -> Result<(), Unavailable> {
    if lifecycle.is_member() {
        return Ok(());
    }
    let text = format!("{} is not a member", lifecycle.member().name);
    Err(Unavailable::NoEffect(FailureReason::Design("the node is not a member of the cluster").sent_as(text)))
}
