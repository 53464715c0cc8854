//! Finds and reads the files of a project, and combines them into one document.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use crate::compose::diagnostic::did_you_mean;
use crate::compose::interpolation::interpolate_tree;
use crate::compose::merge::{apply_tags, expand_short_forms, merge, wrap_text};
use crate::compose::node::{Mapping, MergeMode, Node, Source, Value};
use crate::compose::session::Session;
use crate::compose::{Location, Result, Variables, dotenv, keys, paths, yaml};

/// The names under which Docker Compose looks for a Compose file, in order of preference.
const DEFAULT_FILE_NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

const OVERRIDE_FILE_NAMES: [&str; 4] =
    ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

/// The maximum length of a chain of `include` or `extends` references.
const MAX_CHAIN_LENGTH: usize = 32;

/// Returns the files that Docker Compose uses in `directory`: those in the variable `COMPOSE_FILE`, which can be set in
/// `variables` or in `.env`, or else the [default files](default_files).
pub fn discover_files(directory: &Path, variables: &Variables) -> Result<Vec<PathBuf>> {
    let mut loader = Loader { session: &mut Session::default(), open_files: Vec::new() };
    let variables = loader.read_variables(variables, directory, Vec::new())?;
    let get = |name: &str| variables.get(name).map(String::as_str).filter(|value| !value.is_empty());
    let separator = get("COMPOSE_PATH_SEPARATOR").unwrap_or(if cfg!(windows) { ";" } else { ":" });
    Ok(match get("COMPOSE_FILE") {
        Some(list) => list.split(separator).map(|name| paths::join(directory, name)).collect(),
        None => default_files(directory),
    })
}

/// Returns the Compose file in `directory` and its override file. The result is empty if there is no Compose file.
pub fn default_files(directory: &Path) -> Vec<PathBuf> {
    find_file(directory, &DEFAULT_FILE_NAMES).map_or_default(with_override_file)
}

/// Returns `file`, followed by the override file in its directory if `file` has one of the default names.
pub fn with_override_file(file: PathBuf) -> Vec<PathBuf> {
    let has_default_name = DEFAULT_FILE_NAMES.iter().any(|name| file.ends_with(name));
    let override_file = find_file(parent(&file), &OVERRIDE_FILE_NAMES).filter(|_| has_default_name);
    std::iter::once(file).chain(override_file).collect()
}

fn find_file(directory: &Path, names: &[&str]) -> Option<PathBuf> {
    names.iter().map(|name| directory.join(name)).find(|path| path.is_file())
}

pub(crate) fn parent(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

/// A file to read, and the location that names the file.
pub(crate) type FileReference = (PathBuf, Location);

/// Reads and merges the files of one project.
pub(crate) struct Loader<'s> {
    pub(crate) session: &'s mut Session,
    /// The files that are being read, from the outermost to the innermost `include`.
    pub(crate) open_files: Vec<PathBuf>,
}

impl Loader<'_> {
    /// Returns `inherited` together with the variables of `env_files`, which default to `.env` in `directory`.
    pub(crate) fn read_variables(
        &mut self,
        inherited: &Variables,
        directory: &Path,
        mut env_files: Vec<FileReference>,
    ) -> Result<Variables> {
        let default_file = directory.join(".env");
        if env_files.is_empty() && default_file.is_file() {
            env_files.push((default_file.clone(), Location::of_file(&default_file)));
        }
        let mut variables = Variables::new();
        for (path, reference) in env_files.iter().filter(|(path, _)| path != Path::new("/dev/null")) {
            dotenv::read(path, reference, &|name| inherited.get(name).cloned(), &mut variables, self.session)?;
        }
        variables.extend(inherited.clone());
        Ok(variables)
    }

    /// Returns the name of the project, which is the top-level `name` or the name of `directory`.
    pub(crate) fn read_project_name(
        &mut self,
        files: &[FileReference],
        directory: &Path,
        variables: &Variables,
    ) -> Result<String> {
        let mut name = directory.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let variables = Rc::new(variables.clone());
        for file in files {
            for document in self.parse_file(file, directory, &variables)? {
                if let Some(mut node) = document.get("name").cloned() {
                    interpolate_tree(&mut node, self.session)?;
                    node.text()?.clone_into(&mut name);
                }
            }
        }
        name.make_ascii_lowercase();
        name.retain(|character| character.is_ascii_alphanumeric() || "_-".contains(character));
        Ok(name.trim_start_matches(['_', '-']).to_owned())
    }

    /// Reads `files` and merges them in order. Relative paths in all files are resolved against `directory`.
    pub(crate) fn load(
        &mut self,
        files: &[FileReference],
        directory: &Path,
        variables: &Rc<Variables>,
    ) -> Result<Option<Node>> {
        let mut project: Option<Node> = None;
        for file @ (path, reference) in files {
            if self.open_files.contains(path) || self.open_files.len() >= MAX_CHAIN_LENGTH {
                return Err(
                    reference.diagnostic("the `include` entries form a cycle or are nested too deeply; remove one")
                );
            }
            self.open_files.push(path.clone());
            for mut document in self.read_documents(file, directory, variables)? {
                keys::check_top_level(&document)?;
                let included = self.read_includes(&document)?;
                self.resolve_all_extends(&mut document, &included)?;
                for layer in included.into_iter().chain([document]) {
                    match &mut project {
                        Some(project) => merge(project, layer, &[]),
                        None => project = Some(layer),
                    }
                }
                project.iter_mut().for_each(apply_tags);
            }
            self.open_files.pop();
        }
        Ok(project)
    }

    fn parse_file(&mut self, file: &FileReference, directory: &Path, variables: &Rc<Variables>) -> Result<Vec<Node>> {
        let (path, reference) = file;
        let text = self.session.read_file(path, reference)?;
        let source = Source { file: path.clone(), directory: directory.to_owned(), variables: Rc::clone(variables) };
        yaml::parse(&text, &Rc::new(source), self.session)
    }

    /// Returns the documents of a file, with variables substituted and short forms expanded.
    fn read_documents(
        &mut self,
        file: &FileReference,
        directory: &Path,
        variables: &Rc<Variables>,
    ) -> Result<Vec<Node>> {
        let mut documents = self.parse_file(file, directory, variables)?;
        for document in &mut documents {
            interpolate_tree(document, self.session)?;
            services_mut(document).into_iter().flat_map(Mapping::values_mut).try_for_each(expand_short_forms)?;
        }
        Ok(documents)
    }

    /// Loads the projects that `document` includes. Each project has its own directory and variables.
    fn read_includes(&mut self, document: &Node) -> Result<Vec<Node>> {
        let file_references = |node: Option<&Node>| -> Result<Vec<FileReference>> {
            node.into_iter().flat_map(Node::one_or_many).map(local_file).collect()
        };
        let mut projects = Vec::new();
        for entry in document.get_list("include")? {
            let mut entry = entry.clone();
            wrap_text(&mut entry, "path");
            keys::check(&entry, "path project_directory env_file")?;
            let files = file_references(Some(entry.require("path")?))?;
            let Some((first_file, _)) = files.first() else { continue };
            let directory = entry.get("project_directory").map_or(Ok(parent(first_file).to_owned()), Node::path)?;
            let env_files = file_references(entry.get("env_file"))?;
            let variables = self.read_variables(&entry.source.variables, &directory, env_files)?;
            projects.extend(self.load(&files, &directory, &Rc::new(variables))?);
        }
        Ok(projects)
    }

    fn resolve_all_extends(&mut self, document: &mut Node, included: &[Node]) -> Result<()> {
        let scope: Vec<&Node> = std::iter::once(&*document).chain(included).collect();
        let mut resolved = Mapping::new();
        for (name, service) in document.get_entries("services")? {
            if service.get("extends").is_some() {
                resolved.insert(name.to_owned(), self.resolve_extends(service, &scope, 0)?);
            }
        }
        if let Some(services) = services_mut(document) {
            services.append(&mut resolved);
        }
        Ok(())
    }

    /// Returns `service` merged into the service that it extends. `scope` lists the documents in which a service
    /// without a `file` is looked up.
    fn resolve_extends(&mut self, service: &Node, scope: &[&Node], depth: usize) -> Result<Node> {
        self.session.charge(service.size_and_depth().0).map_err(|message| service.error(message))?;
        let Some(extends) = service.get("extends").filter(|node| node.merge_mode != MergeMode::Reset) else {
            return Ok(service.clone());
        };
        if depth >= MAX_CHAIN_LENGTH {
            return Err(extends.error("the `extends` settings form a cycle or are nested too deeply; remove one"));
        }
        keys::check(extends, "service file")?;
        let documents = match extends.get("file").map(local_file).transpose()? {
            Some(file) => Some(self.read_documents(&file, parent(&file.0), &extends.source.variables)?),
            None => None,
        };
        let scope = documents.as_ref().map_or_else(|| scope.to_vec(), |documents| documents.iter().collect());
        let name = extends.require("service")?.text()?;
        let Some(base) = scope.iter().find_map(|document| document.get("services")?.get(name)) else {
            let services = scope.iter().flat_map(|document| document.get_entries("services").unwrap_or_default());
            let suggestion = did_you_mean(name, &mut services.map(|(name, _)| name));
            return Err(extends.error(format!("cannot extend `{name}`, because there is no such service{suggestion}")));
        };
        let mut merged = self.resolve_extends(base, &scope, depth + 1)?;
        apply_tags(&mut merged);
        merge(&mut merged, service.clone(), &["services", name]);
        if let Value::Mapping(settings) = &mut merged.value {
            settings.remove("extends");
        }
        Ok(Node { value: merged.value, merge_mode: service.merge_mode, ..service.with_value(Value::Null) })
    }
}

/// Returns the file that `node` names, which must not be a URL.
fn local_file(node: &Node) -> Result<FileReference> {
    if is_remote(node.text()?) {
        return Err(node.error("netsplit does not download files; download this file and use its local path"));
    }
    Ok((node.path()?, node.location()))
}

pub(crate) fn is_remote(path: &str) -> bool {
    path.contains("://") || path.starts_with("git@") || path.starts_with("github.com/")
}

fn services_mut(document: &mut Node) -> Option<&mut Mapping> {
    let Value::Mapping(top_level) = &mut document.value else { return None };
    if let Value::Mapping(services) = &mut top_level.get_mut("services")?.value { Some(services) } else { None }
}
