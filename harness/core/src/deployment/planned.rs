//! The field of a plan that holds its deployment.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;

use super::{Deployment, RustNodes};

/// The deployment of a plan. A file stores only its [config](crate::capsule::Storage::config).
#[derive(Clone)]
pub enum PlannedDeployment {
    /// The deployment itself. Every [`Case`](crate::plan::case::Case) has this form.
    Loaded(Arc<dyn Deployment>),
    /// The config from a file, which a registry has yet to [load](super::Loader).
    Stored(Arc<Json>),
}

impl PlannedDeployment {
    /// Wraps a deployment.
    pub fn new(deployment: impl Deployment) -> PlannedDeployment {
        PlannedDeployment::Loaded(Arc::new(deployment))
    }

    /// Returns whether a file stores nothing about the deployment.
    pub(crate) fn has_no_config(&self) -> bool {
        matches!(self, PlannedDeployment::Loaded(deployment) if deployment.config().is_none())
    }

    fn to_json(&self) -> Json {
        serde_json::to_value(self).expect("a config has only string keys")
    }
}

impl Default for PlannedDeployment {
    fn default() -> PlannedDeployment {
        PlannedDeployment::new(RustNodes)
    }
}

impl Deref for PlannedDeployment {
    type Target = dyn Deployment;

    fn deref(&self) -> &dyn Deployment {
        match self {
            PlannedDeployment::Loaded(deployment) => &**deployment,
            PlannedDeployment::Stored(_) => {
                panic!("a plan from a file passes through `Case::from_plan` before its use")
            }
        }
    }
}

/// Two deployments are equal if their configs are.
impl PartialEq for PlannedDeployment {
    fn eq(&self, other: &PlannedDeployment) -> bool {
        match (self, other) {
            (PlannedDeployment::Loaded(own), PlannedDeployment::Loaded(other)) if Arc::ptr_eq(own, other) => true,
            _ => self.to_json() == other.to_json(),
        }
    }
}

impl Eq for PlannedDeployment {}

impl fmt::Debug for PlannedDeployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.to_json())
    }
}

impl Serialize for PlannedDeployment {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            PlannedDeployment::Loaded(deployment) => deployment.config().serialize(serializer),
            PlannedDeployment::Stored(config) => config.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for PlannedDeployment {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<PlannedDeployment, D::Error> {
        let config = Option::<Json>::deserialize(deserializer)?;
        Ok(config.map_or_default(|config| PlannedDeployment::Stored(Arc::new(config))))
    }
}
