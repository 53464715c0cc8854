//! Finds the local equivalent of a program that a `RUN` instruction compiles with `go build -o`.
//!
//! One Dockerfile often builds a different package for each service and gives every program the same name. The local
//! program is therefore identified by its package as well as by its name.

use std::path::{Path, PathBuf};

use super::copy::find_local_program;
use super::instructions::Instruction;
use super::words::{self, Scope};
use super::{BuildOutput, Image};
use crate::compose::mounts::list_directory;
use crate::compose::paths::{file_name, join, join_in_container};

/// The flags of `go build` whose value can be a separate word.
const FLAGS_WITH_VALUE: &str =
    "C asmflags buildmode compiler gccgoflags gcflags installsuffix ldflags mod modfile o overlay p pgo pkgdir tags";

/// The names that do not show which package a program was built from.
const GENERIC_NAMES: [&str; 9] = ["app", "bin", "binary", "cmd", "main", "out", "server", "service", "src"];

/// The maximum number of builds that are evaluated in one instruction.
const MAX_BUILDS: usize = 32;

/// A `go build` command with one package.
pub(super) struct GoBuild {
    /// The path of the program in the image.
    output: String,
    /// The directory of the package in the image.
    package: String,
    /// Whether a variable, such as a build argument, selects the package.
    has_variable_package: bool,
}

impl GoBuild {
    /// Returns the builds of a `RUN` instruction that starts in `working_dir`.
    pub(super) fn find_all(instruction: &Instruction, working_dir: &str, scope: Scope<'_>) -> Vec<GoBuild> {
        let documents = instruction.heredocs.iter().map(|heredoc| heredoc.content.replace("\\\n", " "));
        let script = documents.fold(instruction.arguments.clone(), |script, document| script + "\n" + &document);
        let expand = |word: &str| scope.expand(word.trim_end_matches(';')).unwrap_or_default();
        let (mut builds, mut directory, mut is_variable_dir) = (Vec::new(), join_in_container("/", working_dir), false);
        for line in script.lines() {
            let words = words::split(line, scope.escape);
            for command in words.split_inclusive(|word| *word == "&&" || word.ends_with(';')) {
                let command = command.strip_suffix(&["&&"]).or(command.strip_suffix(&[";"])).unwrap_or(command);
                if let ["cd", path] = command {
                    directory = join_in_container(&directory, &expand(path));
                    is_variable_dir |= path.contains('$');
                } else if let Some(start) = command.windows(2).position(|pair| pair == ["go", "build"]) {
                    let build = GoBuild::parse(&command[start + 2..], &directory, &expand);
                    builds.extend(build.map(|build| GoBuild {
                        has_variable_package: build.has_variable_package || is_variable_dir,
                        ..build
                    }));
                }
            }
        }
        builds.truncate(MAX_BUILDS);
        builds
    }

    /// Returns `None` unless the arguments name an output file and at most one package.
    fn parse(arguments: &[&str], directory: &str, expand: &dyn Fn(&str) -> String) -> Option<GoBuild> {
        let (mut directory, mut output, mut sources) = (directory.to_owned(), None, Vec::new());
        let mut arguments = arguments.iter().copied();
        while let Some(argument) = arguments.next() {
            let Some(flag) = argument.strip_prefix("--").or(argument.strip_prefix('-')) else {
                sources.push(argument);
                continue;
            };
            let has_value = FLAGS_WITH_VALUE.split(' ').any(|name| name == flag);
            match if has_value { Some((flag, arguments.next()?)) } else { flag.split_once('=') } {
                Some(("o", path)) => output = Some(expand(path)),
                Some(("C", path)) => directory = join_in_container(&directory, &expand(path)),
                _ => {}
            }
        }
        let source = sources.first().map_or_default(|source| expand(source));
        let is_file = Path::new(&source).extension().is_some_and(|extension| extension == "go");
        if source.ends_with("...") || sources.len() > 1 && !is_file {
            return None;
        }
        let output = output.filter(|path| !path.is_empty() && !path.ends_with('/'))?;
        Some(GoBuild {
            output: join_in_container(&directory, &output),
            package: join_in_container(&directory, &if is_file { format!("{source}/..") } else { source }),
            has_variable_package: sources.iter().any(|source| source.contains('$')),
        })
    }

    /// Adds the local program to `image`, or records where the user has to build it.
    pub(super) fn apply(&self, instruction: &Instruction, context: &Path, image: &mut Image) {
        let mounted_output = image.mounts.resolve(&self.output);
        let is_directory = image.directories.contains(&self.output) || image.created_directories.contains(&self.output);
        if is_directory || mounted_output.as_ref().is_some_and(|path| path.is_dir()) {
            return;
        }
        // The sources are not among the image's files if the instruction mounts them with `--mount`.
        let in_context = || {
            let working_dir = Path::new(&image.working_dir);
            let package = Path::new(&self.package);
            join(context, package.strip_prefix(working_dir).unwrap_or(package).to_string_lossy().trim_matches('/'))
        };
        let package_dir = image.mounts.resolve(&self.package).unwrap_or_else(in_context);
        // An import path, such as `example.com/shop/cmd/api`, is not a directory.
        if !package_dir.is_dir() {
            return;
        }
        let (name, package_name) = (file_name(&self.output), file_name(&self.package));
        let has_package_name = package_dir != context && !["cmd", "src"].contains(&package_name);
        let is_ambiguous = package_dir != context
            && (self.has_variable_package || GENERIC_NAMES.contains(&name) && has_sibling_programs(&package_dir));
        let existing = |path: PathBuf| path.is_file().then_some(path);
        let by_package = || existing(package_dir.join(package_name)).or(find_local_program(context, package_name));
        let by_name = || mounted_output.and_then(existing).or(find_local_program(context, name));
        let program = existing(package_dir.join(name))
            .or_else(|| has_package_name.then(by_package)?)
            .or_else(|| (!is_ambiguous).then(by_name)?);
        if let Some(program) = program {
            image.missing_outputs.remove(&self.output);
            image.mounts.copy(&self.output, &program);
        } else {
            let path = if has_package_name { context.join("bin").join(package_name) } else { package_dir.join(name) };
            let location = instruction.location.clone();
            let output = BuildOutput { local_path: Some(path), go_package: Some(package_dir), location };
            image.missing_outputs.insert(self.output.clone(), output);
        }
    }
}

/// Returns whether another directory next to `package_dir` has a file `main.go`.
fn has_sibling_programs(package_dir: &Path) -> bool {
    let Some(parent) = package_dir.parent() else { return false };
    let mut siblings = list_directory(parent).into_iter().map(|name| parent.join(name));
    siblings.any(|sibling| sibling != package_dir && sibling.join("main.go").is_file())
}
