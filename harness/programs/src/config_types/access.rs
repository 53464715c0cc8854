//! Finds the config of real programs in a plan or a registry, which hold it as a deployment.

use std::any::Any;
use std::sync::LazyLock;

use netsplit_core::deployment::PlannedDeployment;
use netsplit_core::plan::Plan;
use netsplit_core::registry::Registry;

use super::{Application, ProgramCluster, RecoverySettings, Service, TEST_COMMANDS_WORKLOAD, TestCommands};

/// Something that has a deployment, which may be a config.
pub trait ProgramConfig {
    /// Returns the config, or `None` for Rust nodes.
    fn program_config(&self) -> Option<&ProgramCluster>;

    /// Returns the services, actions and checks. Rust nodes have none.
    fn application(&self) -> &Application {
        static EMPTY: LazyLock<Application> = LazyLock::new(Application::default);
        self.program_config().map_or(&EMPTY, |cluster| &cluster.application)
    }

    /// Returns the service that runs on `node`.
    fn service(&self, node: &str) -> Option<&Service> {
        self.program_config()?.service_definition(node)
    }
}

impl ProgramConfig for Plan {
    fn program_config(&self) -> Option<&ProgramCluster> {
        downcast(&self.deployment)
    }
}

impl ProgramConfig for Registry {
    fn program_config(&self) -> Option<&ProgramCluster> {
        downcast(self.deployment())
    }
}

fn downcast(deployment: &PlannedDeployment) -> Option<&ProgramCluster> {
    let deployment: &dyn Any = &**deployment;
    deployment.downcast_ref()
}

/// The parts of a config that depend on the plan.
pub trait ProgramPlan {
    /// Replaces the config.
    fn set_program_config(&mut self, cluster: ProgramCluster);

    /// Returns the settings of the recovery checks, or `None` if the plan does not use these checks.
    fn recovery_settings(&self) -> Option<&RecoverySettings>;

    /// Returns the test commands if they are the workload of this plan.
    fn test_commands(&self) -> Option<&TestCommands>;
}

impl ProgramPlan for Plan {
    fn set_program_config(&mut self, cluster: ProgramCluster) {
        self.deployment = PlannedDeployment::new(cluster);
    }

    fn recovery_settings(&self) -> Option<&RecoverySettings> {
        // A test command is not a request, and the last test command checks the recovery itself.
        self.application().recovery.as_ref().filter(|_| self.test_commands().is_none())
    }

    fn test_commands(&self) -> Option<&TestCommands> {
        self.application().test_commands.as_ref().filter(|_| self.workload == TEST_COMMANDS_WORKLOAD)
    }
}
