//! Semantic validation of a config that has been parsed successfully. Configs in capsules are also validated, because a
//! capsule may be untrusted.

use netsplit_nemesis::operations::RESIZE;
use std::collections::BTreeMap;
use std::path::{Component, Path};

use netsplit_nemesis::CLIENTS;
use netsplit_nemesis::target::LEADER;

use crate::application::{actions, faults};
use crate::builtin;
use crate::config_types::{NodeContext, ProgramCluster, Request, Template, ValidationError, new_error};
use crate::suggestions::unknown_name_message;

type TemplateTable = BTreeMap<String, Template<NodeContext>>;

impl ProgramCluster {
    /// Returns the first validation error, or `None` if the config is valid.
    pub(crate) fn find_error(&self) -> Option<ValidationError> {
        // The services come first, because the other checks look up their nodes.
        self.find_service_error()
            .or_else(|| self.find_workload_error())
            .or_else(|| self.find_node_error())
            .or_else(|| self.find_test_command_error())
            .or_else(|| actions::find_error(self))
            .or_else(|| self.find_env_or_path_error())
            .or_else(|| self.find_fault_family_error())
            .or_else(|| faults::find_error(self))
            .or_else(|| self.find_check_error())
            .or_else(|| self.find_fault_setting_error())
    }

    fn find_workload_error(&self) -> Option<ValidationError> {
        if self.workloads().is_empty() {
            let hint = "add [actions.NAME], [links], [registers] with `read` and `write`, or [set], [counter], [lists], [transactions] or [client]";
            return Some(new_error("", format!("the config defines no workload; {hint}")));
        }
        let names: Vec<&str> = self.workloads().iter().map(|workload| workload.name).collect();
        if let Some(name) =
            (1..names.len()).find_map(|index| names[..index].contains(&names[index]).then_some(names[index]))
        {
            return Some(new_error(
                "does",
                format!(
                    "the workload `{name}` is defined twice; remove it from `does`, or remove its table, `[links]` or `api`"
                ),
            ));
        }
        if let Some(service_name) =
            self.discover.iter().filter_map(|discovery| discovery.at.as_ref()).find(|service_name| {
                !self.also.contains_key(*service_name) && !self.application.services.contains_key(*service_name)
            })
        {
            return Some(new_error(
                "discover",
                format!("`discover.at` names `{service_name}`, but there is no `[services.{service_name}]` table"),
            ));
        }
        if let Some(error) =
            self.request_tables().find_map(|(name, table)| Some(new_error(name, table.validate().err()?)))
        {
            return Some(error);
        }
        if self.ready.as_ref().is_some_and(Request::has_placeholder) {
            return Some(new_error(
                "health_check",
                "`health_check` cannot use placeholders, because it has no key or value",
            ));
        }
        let (name, _) = self.monotonic.iter().find(|(_, request)| request.has_key() || request.has_placeholder())?;
        Some(new_error(
            &format!("monotonic.{name}"),
            format!("`monotonic.{name}` cannot use placeholders, because it has no key or value"),
        ))
    }

    fn find_node_error(&self) -> Option<ValidationError> {
        if self.has_command_nodes() && !(1..=128).contains(&self.nodes) {
            return Some(new_error("nodes", format!("`nodes` is {}; it must be from 1 to 128", self.nodes)));
        }
        for name in self.also.keys() {
            let is_valid_name = name.len() <= 24 && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
            if !is_valid_name || ["", "n", CLIENTS, LEADER].contains(&name.as_str()) {
                return Some(new_error(
                    &format!("services.{name}"),
                    format!(
                        "invalid service name `{name}`; use up to 24 lowercase letters and hyphens (`n`, `clients` and `leader` are reserved)"
                    ),
                ));
            }
        }
        if let Err(error) = self.check_limits() {
            return Some(error);
        }
        let nodes = self.all_nodes();
        let unknown_node_message = |name: &str| format!("unknown node `{name}`; valid nodes: {}", nodes.join(", "));
        if let Some(name) = self.node.keys().find(|name| self.service_definition(name).is_some()) {
            let reason = format!("`[node.{name}]` applies only to `command`; change the service `{name}` instead");
            return Some(new_error(&format!("node.{name}"), reason));
        }
        if let Some(name) = self.node.keys().find(|name| !nodes.contains(name)) {
            return Some(new_error(&format!("node.{name}"), unknown_node_message(name)));
        }
        let name = self
            .node_templates()
            .flat_map(Template::referenced_nodes)
            .find(|name| !nodes.iter().any(|node| node == name))?;
        Some(new_error(&format!("{{{name}"), unknown_node_message(name)))
    }

    fn find_env_or_path_error(&self) -> Option<ValidationError> {
        let mut variable_names = self.template_tables().flat_map(|(environment, _)| environment.keys());
        if let Some(name) = variable_names.find(|name| name.is_empty() || name.contains(['=', '\0'])) {
            return Some(new_error(name, format!("invalid environment variable name `{name}`")));
        }
        let is_inside_node_dir = |name: &str| {
            !name.is_empty() && Path::new(name).components().all(|component| matches!(component, Component::Normal(_)))
        };
        let name = self
            .template_tables()
            .flat_map(|(_, files)| files.keys())
            .chain(&self.copy)
            .find(|name| !is_inside_node_dir(name))?;
        Some(new_error(
            name,
            format!(
                "the path `{name}` is not inside the node's directory; use a relative path such as `a.conf` or `etc/a.conf`"
            ),
        ))
    }

    fn find_fault_family_error(&self) -> Option<ValidationError> {
        let families = self.tolerates.as_ref()?;
        if families.iter().any(|name| name == RESIZE.name) {
            return Some(new_error("tolerates", "real programs cannot be resized; remove `resize`".to_owned()));
        }

        let known_families = builtin::fault_families();
        let name = families.iter().find(|name| !known_families.contains(&name.as_str()))?;
        Some(new_error("tolerates", unknown_name_message(("fault family", "fault families"), name, &known_families)))
    }

    /// Returns all templates that are used to start nodes: commands, environment variables and files.
    pub(super) fn node_templates(&self) -> impl Iterator<Item = &Template<NodeContext>> {
        let table_templates =
            self.template_tables().flat_map(|(environment, files)| environment.values().chain(files.values()));
        self.all_commands().flat_map(|words| words.iter()).chain(table_templates)
    }

    /// Returns `environment` and `files` for the top level, for each `[node.NAME]` and for each `[services.NAME]`.
    fn template_tables(&self) -> impl Iterator<Item = (&TemplateTable, &TemplateTable)> {
        let overrides = self.node.values().map(|node| (&node.environment, &node.files));
        let services = self.also.values().map(|service| (&service.environment, &service.files));
        [(&self.environment, &self.files)].into_iter().chain(overrides).chain(services)
    }
}
