//! Loads a project, selects its active services and checks the references between them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;

use crate::compose::diagnostic::{did_you_mean, format_names};
use crate::compose::loader::{FileReference, Loader, parent};
use crate::compose::node::Node;
use crate::compose::session::Session;
use crate::compose::{Diagnostic, Location, Result, Service, Variables, scalars};

/// Distinguishes the name of an entry in `secrets` from the name of a variable.
const SECRET_PREFIX: &str = "the secret ";

/// The maximum number of services in a project, including inactive services.
const MAX_SERVICES: usize = 512;

/// The inputs that determine a project.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The absolute paths of the Compose files. Later files override earlier files.
    pub files: Vec<PathBuf>,
    /// The active profiles. If the list is empty, the variable `COMPOSE_PROFILES` lists the profiles.
    pub profiles: Vec<String>,
    /// The variables of the calling process, which take precedence over `.env`.
    pub variables: Variables,
    /// The services to skip. Dependencies on these services are dropped.
    pub skipped_services: BTreeSet<String>,
}

/// A Compose project.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Project {
    /// The active services, keyed by name.
    pub services: BTreeMap<String, Service>,
    /// The services that are skipped or that belong to no active profile.
    pub inactive_services: BTreeSet<String>,
    /// Every profile that a service belongs to.
    pub profiles: BTreeSet<String>,
    /// The values that the project took from the environment and from env files, each after the name of its variable.
    pub external_values: BTreeSet<(String, String)>,
    /// The secrets that only the services read: all entries of `.env`, and the contents of secret files.
    pub other_secrets: BTreeSet<(String, String)>,
    /// The Compose files, env files and secret files that were read.
    pub input_files: BTreeSet<PathBuf>,
    /// The problems that do not prevent the project from running.
    pub warnings: Vec<Diagnostic>,
}

impl Project {
    /// Reads the files of a project.
    pub fn load(options: &Options) -> Result<Project> {
        let first_file =
            options.files.first().ok_or_else(|| Location::default().diagnostic("no Compose file is given"))?;
        let directory = parent(first_file);
        let files: Vec<FileReference> =
            options.files.iter().map(|file| (file.clone(), Location::of_file(file))).collect();
        let mut session = Session::default();
        let mut loader = Loader { session: &mut session, open_files: Vec::new() };
        let mut variables = loader.read_variables(&options.variables, directory, Vec::new())?;
        let is_from_file = |name: &String| !options.variables.contains_key(name) && !name.starts_with("COMPOSE_");
        let mut other_secrets: BTreeSet<_> =
            variables.clone().into_iter().filter(|(name, _)| is_from_file(name)).collect();
        if !variables.contains_key("COMPOSE_PROJECT_NAME") {
            let name = loader.read_project_name(&files, directory, &variables)?;
            variables.insert("COMPOSE_PROJECT_NAME".to_owned(), name);
        }
        let profiles = match variables.get("COMPOSE_PROFILES") {
            Some(list) if options.profiles.is_empty() => list.split(',').map(|name| name.trim().to_owned()).collect(),
            _ => options.profiles.clone(),
        };
        let document = loader
            .load(&files, directory, &Rc::new(variables))?
            .filter(|document| document.get("services").is_some())
            .ok_or_else(|| {
                Location::of_file(first_file).diagnostic("the file has no services; add the key `services`")
            })?;
        other_secrets.extend(secret_files(&document, &mut session)?);
        let mut project = Project { external_values: secret_values(&document)?, other_secrets, ..Project::default() };
        project.read_services(&document, &profiles, &options.skipped_services, &mut session)?;
        project.check_dependencies(&options.skipped_services)?;
        project.resolve_references()?;
        project.warnings.extend(unset_variables_warning(&session.unset_variables));
        project
            .external_values
            .extend(session.external_values.into_iter().filter(|(name, _)| name != "COMPOSE_PROJECT_NAME"));
        project.input_files = session.input_files;
        project.warnings.append(&mut session.warnings);
        Ok(project)
    }

    fn read_services(
        &mut self,
        document: &Node,
        active_profiles: &[String],
        skipped_services: &BTreeSet<String>,
        session: &mut Session,
    ) -> Result<()> {
        for (index, (name, node)) in document.get_entries("services")?.into_iter().enumerate() {
            if index >= MAX_SERVICES {
                return Err(node.error(format!("the project has more than {MAX_SERVICES} services; remove some")));
            }
            if name.is_empty() || !name.chars().all(|next| next.is_ascii_alphanumeric() || "._-".contains(next)) {
                return Err(node.error(format!("`{name}` is not a valid service name; use letters, digits and `._-`")));
            }
            let profiles = scalars::strings(node.get_list("profiles")?)?;
            let is_active =
                profiles.is_empty() || active_profiles.iter().any(|active| active == "*" || profiles.contains(active));
            self.profiles.extend(profiles);
            if is_active && !skipped_services.contains(name) {
                self.services.insert(name.to_owned(), Service::parse(node, document, session)?);
            } else {
                self.inactive_services.insert(name.to_owned());
            }
        }
        Ok(())
    }

    /// Drops the optional dependencies on inactive services, and rejects the other missing dependencies.
    fn check_dependencies(&mut self, skipped_services: &BTreeSet<String>) -> Result<()> {
        let names: BTreeSet<String> = self.services.keys().cloned().collect();
        for (name, service) in &mut self.services {
            service.depends_on.retain(|target, dependency| {
                !self.inactive_services.contains(target) || (dependency.required && !skipped_services.contains(target))
            });
            if let Some((target, dependency)) = service.depends_on.iter().find(|(target, _)| !names.contains(*target)) {
                let problem = if self.inactive_services.contains(target) {
                    "is in no active profile; add its profile to `profiles`, or set `required: false`".to_owned()
                } else {
                    format!("is not a service{}", did_you_mean(target, &mut names.iter().map(String::as_str)))
                };
                return Err(dependency.location.diagnostic(format!("`{name}` depends on `{target}`, which {problem}")));
            }
        }
        Ok(())
    }

    /// Applies `links` and `volumes_from`.
    fn resolve_references(&mut self) -> Result<()> {
        for name in self.start_order()? {
            let mut service = self.services[&name].clone();
            for source in service.volumes_from.iter().filter_map(|source| self.services.get(source)) {
                for (target, volume) in &source.volumes {
                    service.volumes.entry(target.clone()).or_insert_with(|| volume.clone());
                }
            }
            for (target, alias) in service.links.iter().filter(|(target, alias)| target != alias) {
                if let Some(target) = self.services.get_mut(target) {
                    target.aliases.insert(alias.clone());
                }
            }
            self.services.insert(name, service);
        }
        Ok(())
    }

    /// Returns the names of the services, with each service after its dependencies.
    fn start_order(&self) -> Result<Vec<String>> {
        let (mut order, mut remaining) = (Vec::new(), self.services.iter().collect::<BTreeMap<_, _>>());
        while let Some((&first, _)) = remaining.first_key_value() {
            // Follow the dependencies until a service has none left, or until the path repeats a service.
            let mut path = vec![first];
            let mut current = first;
            while let Some((next, dependency)) =
                remaining[current].depends_on.iter().find(|(target, _)| remaining.contains_key(target))
            {
                if let Some(start) = path.iter().position(|name| *name == next) {
                    let cycle: Vec<&str> = path[start..].iter().chain([&next]).map(|name| name.as_str()).collect();
                    let message = format!("the dependencies form a cycle ({}); remove one", cycle.join(" -> "));
                    return Err(dependency.location.diagnostic(message));
                }
                path.push(next);
                current = next;
            }
            remaining.remove(current);
            order.push(current.clone());
        }
        Ok(order)
    }
}

/// Returns the contents of the secrets and configs that come from variables, and of the inline secrets.
fn secret_values(document: &Node) -> Result<BTreeSet<(String, String)>> {
    let mut values = BTreeSet::new();
    for section in ["secrets", "configs"] {
        for (name, definition) in document.get_entries(section)? {
            if let Some(variable) = definition.get("environment") {
                let name = variable.text()?;
                values.extend(variable.source.variables.get(name).map(|value| (name.to_owned(), value.clone())));
            } else if section == "secrets" {
                values
                    .extend(definition.get_text("content")?.map(|content| (format!("{SECRET_PREFIX}{name}"), content)));
            }
        }
    }
    Ok(values)
}

/// Returns the contents of the secret files that can be read as text. A service reports a missing file when it starts.
fn secret_files(document: &Node, session: &mut Session) -> Result<BTreeSet<(String, String)>> {
    const MAX_FILE_BYTES: u64 = 64 << 10;

    let mut values = BTreeSet::new();
    for (name, definition) in document.get_entries("secrets")? {
        let Some(path) = definition.get("file").and_then(|file| file.path().ok()) else { continue };
        session.input_files.insert(path.clone());
        if path.metadata().is_ok_and(|metadata| metadata.is_file() && metadata.len() <= MAX_FILE_BYTES) {
            values.extend(std::fs::read_to_string(path).map(|content| (format!("{SECRET_PREFIX}{name}"), content)));
        }
    }
    Ok(values)
}

fn unset_variables_warning(variables: &BTreeMap<String, Location>) -> Option<Diagnostic> {
    let location = variables.values().next()?;
    Some(location.diagnostic(format!(
        "variables that are not set default to an empty string: {}; set them in `.env` or in your shell",
        format_names(variables.keys().map(String::as_str))
    )))
}
