//! Evaluates `COPY` and `ADD`, which become mounts of the original files.

use std::path::{Path, PathBuf};

use super::instructions::Instruction;
use super::words::{self, Scope, matches_pattern};
use super::{BuildOutput, Image};
use crate::compose::loader::is_remote;
use crate::compose::mounts::{is_system_directory, list_directory};
use crate::compose::paths::{file_name, join, join_in_container, strip_directory};

/// The maximum number of files that one wildcard can match, and of the mounts of an image.
const MAX_FILES: usize = 2000;

/// The directories in which compilers and users commonly put a program, relative to the build context.
const PROGRAM_DIRECTORIES: [&str; 5] = ["", "bin", "build", "target/release", "target/debug"];

/// The place that an instruction copies from.
#[derive(Clone, Copy)]
pub(super) enum Origin<'a> {
    Context,
    Stage(&'a Image),
    /// An image from a registry, whose files are not available.
    External,
}

/// A `COPY` or `ADD` instruction, with its variables substituted.
pub(super) struct Copy<'a> {
    instruction: &'a Instruction,
    context: &'a Path,
    sources: Vec<String>,
    /// The names and contents of the here-documents.
    documents: Vec<(&'a str, String)>,
    destination: String,
}

impl<'a> Copy<'a> {
    pub(super) fn parse(instruction: &'a Instruction, context: &'a Path, scope: Scope<'_>) -> Result<Copy<'a>, String> {
        let mut sources: Vec<String> = serde_json::from_str(&instruction.arguments).unwrap_or_else(|_| {
            words::split(&instruction.arguments, scope.escape).into_iter().map(str::to_owned).collect()
        });
        let destination = sources.pop().filter(|_| !sources.is_empty()).ok_or("add a source and a destination")?;
        sources.retain(|source| !source.starts_with("<<"));
        let mut documents = Vec::new();
        for heredoc in &instruction.heredocs {
            let text = &heredoc.content;
            let text = if heredoc.expands_variables { scope.expand_heredoc(text)? } else { text.clone() };
            documents.push((heredoc.name.as_str(), text));
        }
        let sources = sources.iter().map(|source| scope.expand(source)).collect::<Result<_, _>>()?;
        Ok(Copy { instruction, context, sources, documents, destination: scope.expand(&destination)? })
    }

    /// Adds the copied files to `image`.
    pub(super) fn apply(&self, origin: Origin<'_>, image: &mut Image) -> Result<(), String> {
        for (name, content) in &self.documents {
            let target = self.file_target(name, image);
            image.files.insert(target, content.clone());
        }
        for source in &self.sources {
            let path = join_in_container("/", source);
            match origin {
                Origin::Context if is_remote(source) => self.add_missing(source, None, image),
                Origin::Context => self.copy_local(source, &join(self.context, &path[1..]), image),
                Origin::Stage(stage) => self.copy_from_stage(&path, stage, image),
                Origin::External => self.add_missing(source, None, image),
            }
            if image.mounts.iter().count() + image.files.len() + image.missing_outputs.len() > MAX_FILES {
                return Err(format!("the image has more than {MAX_FILES} separately copied files; copy directories"));
            }
        }
        Ok(())
    }

    fn directory_target(&self, image: &Image) -> String {
        join_in_container(&image.working_dir, &self.destination)
    }

    /// Returns the path in the image of the file that is copied from `source`.
    fn file_target(&self, source: &str, image: &Image) -> String {
        let target = self.directory_target(image);
        let is_directory = self.destination.ends_with('/')
            || [".", ".."].contains(&file_name(&self.destination))
            || self.sources.len() + self.documents.len() > 1
            || is_system_directory(&target)
            || image.directories.contains(&target)
            || image.created_directories.contains(&target)
            || image.mounts.iter().any(|(path, _)| strip_directory(path, &target).is_some_and(|rest| !rest.is_empty()))
            || image.mounts.resolve(&target).is_some_and(|path| path.is_dir());
        if is_directory { join_in_container(&target, file_name(source)) } else { target }
    }

    /// Copies the local files that match `pattern`. `source` is the pattern as it is written in the instruction.
    fn copy_local(&self, source: &str, pattern: &Path, image: &mut Image) {
        let paths = expand_wildcards(pattern);
        // A wildcard in the build context often denotes an optional file, such as `yarn.lock*`.
        if paths.is_empty() && (!has_wildcard(source) || self.instruction.option("from").is_some()) {
            self.add_missing(source, Some(pattern.to_owned()), image);
        }
        for path in paths {
            let relative_path = crate::compose::paths::relative_to(self.context, &path);
            let target = if self.instruction.option("parents") == Some("true") {
                join_in_container(&self.directory_target(image), &relative_path)
            } else if path.is_dir() {
                self.directory_target(image)
            } else {
                self.file_target(&relative_path, image)
            };
            image.files.remove(&target);
            image.mounts.copy(&target, &path);
        }
    }

    /// Copies `path` from an earlier stage. A file that the stage builds is available only if it was built locally.
    fn copy_from_stage(&self, path: &str, stage: &Image, image: &mut Image) {
        let directory = self.directory_target(image);
        let nested_target = |nested: &str| {
            strip_directory(nested, path)
                .filter(|rest| !rest.is_empty())
                .map(|rest| join_in_container(&directory, rest))
        };
        let local_path = stage.mounts.resolve(path);
        let missing_programs = || stage.missing_outputs.iter().filter(|(_, output)| output.go_package.is_some());
        let nested_programs: Vec<_> =
            missing_programs().filter_map(|(nested, output)| Some((nested_target(nested)?, output.clone()))).collect();
        if let Some((_, output)) = missing_programs().find(|(program, _)| *program == path) {
            let target = self.file_target(path, image);
            image.missing_outputs.insert(target, output.clone());
        } else if let Some(content) = stage.files.get(path) {
            let target = self.file_target(path, image);
            image.files.insert(target, content.clone());
        } else if let Some(local_path) = local_path.as_ref().filter(|path| !expand_wildcards(path).is_empty()) {
            self.copy_local(path, local_path, image);
        } else if let Some(program) = find_local_program(self.context, file_name(path)) {
            let target = self.file_target(path, image);
            image.mounts.copy(&target, &program);
        } else if nested_programs.is_empty() && !stage.mounts.iter().any(|(nested, _)| nested_target(nested).is_some())
        {
            // A compiled program is usually written to a directory outside the sources, and has no extension.
            let is_program = !file_name(path).contains('.') && !is_package_directory(path);
            let program_path = is_program.then(|| self.context.join(file_name(path)));
            self.add_missing(path, local_path.or(program_path), image);
        }
        for (nested, source) in stage.mounts.iter() {
            if let Some(target) = nested_target(nested) {
                image.mounts.copy(&target, source);
            }
        }
        let nested_files = stage.files.iter().filter_map(|(nested, text)| Some((nested_target(nested)?, text.clone())));
        image.files.extend(nested_files);
        image.missing_outputs.extend(nested_programs);
    }

    fn add_missing(&self, source: &str, local_path: Option<PathBuf>, image: &mut Image) {
        let output = BuildOutput { local_path, go_package: None, location: self.instruction.location.clone() };
        let target = self.file_target(source, image);
        image.missing_outputs.insert(target, output);
    }
}

/// Returns a locally built program that can replace the program `name` of a build stage.
pub(super) fn find_local_program(context: &Path, name: &str) -> Option<PathBuf> {
    PROGRAM_DIRECTORIES.iter().map(|directory| join(&context.join(directory), name)).find(|path| path.is_file())
}

/// Returns whether `path` is a directory into which package managers install, such as `/usr/local` or `/opt/venv`. The
/// locally installed packages replace its contents.
fn is_package_directory(path: &str) -> bool {
    const NAMES: &str = "bundle certs env install node_modules site-packages venv wheels zoneinfo";
    is_system_directory(path) || path.starts_with("/etc/") || NAMES.split(' ').any(|name| name == file_name(path))
}

fn has_wildcard(text: &str) -> bool {
    text.contains(['*', '?', '['])
}

/// Returns the existing paths that match `pattern`.
fn expand_wildcards(pattern: &Path) -> Vec<PathBuf> {
    let mut paths = vec![PathBuf::new()];
    for component in pattern.components() {
        let name = component.as_os_str().to_string_lossy();
        let expand = |directory: &PathBuf| {
            if !has_wildcard(&name) || directory.join(component).exists() {
                return vec![directory.join(component)];
            }
            let entries = list_directory(directory).into_iter().filter(|entry| matches_pattern(&name, entry));
            entries.map(|entry| directory.join(entry)).collect()
        };
        paths = paths.iter().flat_map(expand).take(MAX_FILES).collect();
    }
    paths.retain(|path| path.exists());
    paths
}
