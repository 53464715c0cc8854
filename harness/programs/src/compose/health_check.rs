//! The health check of a service or an image.

use std::time::Duration;

use crate::compose::node::Node;
use crate::compose::scalars::{get_duration, strings};
use crate::compose::{Result, keys};

/// The settings of a health check. A setting that is `None` is inherited from the image or has Docker's default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HealthCheck {
    /// The program and its arguments. An empty list disables the health check.
    pub command: Option<Vec<String>>,
    /// The time between two attempts.
    pub interval: Option<Duration>,
    /// The time limit of one attempt.
    pub timeout: Option<Duration>,
    /// The number of consecutive failures after which the container is unhealthy.
    pub retries: Option<u32>,
    /// The time after the start during which failures do not count.
    pub start_period: Option<Duration>,
    /// The time between two attempts during the start period.
    pub start_interval: Option<Duration>,
}

impl HealthCheck {
    pub(crate) fn parse(node: &Node) -> Result<HealthCheck> {
        keys::check(node, "test disable interval timeout retries start_period start_interval")?;
        let is_disabled = node.get("disable").map_or(Ok(false), Node::boolean)?;
        Ok(HealthCheck {
            command: if is_disabled { Some(Vec::new()) } else { node.get("test").map_or(Ok(None), parse_test)? },
            interval: get_duration(node, "interval")?,
            timeout: get_duration(node, "timeout")?,
            retries: node.get("retries").map(Node::count).transpose()?,
            start_period: get_duration(node, "start_period")?,
            start_interval: get_duration(node, "start_interval")?,
        })
    }

    /// Returns these settings, with the missing settings taken from `base`.
    pub(crate) fn or(self, base: HealthCheck) -> HealthCheck {
        HealthCheck {
            command: self.command.or(base.command),
            interval: self.interval.or(base.interval),
            timeout: self.timeout.or(base.timeout),
            retries: self.retries.or(base.retries),
            start_period: self.start_period.or(base.start_period),
            start_interval: self.start_interval.or(base.start_interval),
        }
    }
}

fn parse_test(test: &Node) -> Result<Option<Vec<String>>> {
    let shell = ["/bin/sh".to_owned(), "-c".to_owned()];
    let words = strings(test.one_or_many())?;
    if test.as_text().is_some() {
        return Ok(Some([&shell, &words[..]].concat()));
    }
    match words.split_first().map(|(kind, arguments)| (kind.as_str(), arguments)) {
        None => Ok(None),
        Some(("NONE", _)) => Ok(Some(Vec::new())),
        Some(("CMD", arguments)) => Ok(Some(arguments.to_vec())),
        Some(("CMD-SHELL", arguments)) => Ok(Some([&shell, arguments].concat())),
        Some(_) => {
            Err(test.error("the list must start with `CMD`, `CMD-SHELL` or `NONE`; add `CMD` as its first item"))
        }
    }
}
