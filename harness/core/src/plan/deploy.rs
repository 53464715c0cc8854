//! Chooses the deployment of a plan. This is the only place that decides what kind of run a plan describes.

use super::{BadConfig, Plan, RedisKind};
use crate::deployment::{Loader, PlannedDeployment};
use crate::registry::Registry;

const NO_LOADER: &str = "this build of netsplit cannot run real programs; build it with the Cargo feature `programs`";

impl Registry {
    /// Returns the deployment that runs `plan`.
    pub(crate) fn deploy(&self, plan: &Plan) -> Result<PlannedDeployment, BadConfig> {
        if let PlannedDeployment::Stored(config) = &plan.deployment {
            let deployment = self.require_loader()?.load(config, plan.format).map_err(BadConfig::Inconsistent)?;
            return Ok(PlannedDeployment::Loaded(deployment));
        }
        if !plan.deployment.has_no_config() {
            return Ok(plan.deployment.clone());
        }

        let has_redis = |name| self.system(name).is_ok_and(|system| system.redis.is_some());
        if plan.redis == RedisKind::Server && has_redis(&plan.system) {
            return Ok(PlannedDeployment::Loaded(self.require_loader()?.real_redis()));
        }
        Ok(PlannedDeployment::default())
    }

    fn require_loader(&self) -> Result<&'static dyn Loader, BadConfig> {
        self.loader().ok_or_else(|| BadConfig::Inconsistent(NO_LOADER.to_owned()))
    }
}
