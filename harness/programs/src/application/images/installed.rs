//! Finds the installed programs that replace an image, and their versions.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use netsplit_runtime::platform::between_runs;

use super::{Image, Reference, SCRIPT_DIR};
use crate::config_types::{Service, find_installed_program};
use crate::untrusted::sanitize;

/// The maximum length of an image reference in a message.
const MAX_REFERENCE_CHARS: usize = 200;

/// The server that replaces an image is not installed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the image `{reference}` needs `{program}`, which is not installed; install it with {install}")]
pub struct NotInstalledError {
    reference: String,
    program: &'static str,
    install: &'static str,
}

/// Returns the directories that must come first on the `PATH` of a service with an image. They contain the image's
/// scripts, the server and its client tools.
pub fn program_dirs(service: &Service) -> Vec<PathBuf> {
    let Some(reference) = service.image.as_deref().and_then(Reference::parse) else { return Vec::new() };
    let server = find_server(reference);
    // A symbolic link to the server often leads to a directory with the other programs of the same version.
    let linked_server = server.as_ref().and_then(|path| path.canonicalize().ok());
    let tools = reference.image.tools.iter().filter_map(|tool| find_installed_program(tool));
    let mut dirs = vec![PathBuf::from(SCRIPT_DIR)];
    for program in linked_server.into_iter().chain(server).chain(tools) {
        dirs.extend(program.parent().map(Path::to_owned).filter(|dir| !dirs.contains(dir)));
    }
    dirs
}

/// Returns the name, version and path of the server that replaces the image `reference`, such as
/// `PostgreSQL 15.4 (/usr/bin/postgres)`. Returns `None` if the image is not supported.
pub fn describe_installed(reference: &str) -> Result<Option<String>, NotInstalledError> {
    let Some(parsed_reference) = Reference::parse(reference) else { return Ok(None) };
    let Image { products, version_command: (version_program, argument), .. } = parsed_reference.image;
    let server = require_server(reference, parsed_reference)?;
    let mut command = Command::new(version_program.map_or_else(|| server.clone(), |name| server.with_file_name(name)));
    let output = between_runs(|| command.arg(argument).stdin(Stdio::null()).output());
    let output = output.map_or_default(|output| [output.stdout, output.stderr].concat());
    let output = String::from_utf8_lossy(&output);
    let product = products.iter().find(|product| output.contains(**product)).or(products.last()).unwrap_or(&"");
    let version = find_version(&output).unwrap_or("of an unknown version");
    Ok(Some(format!("{product} {version} ({})", server.display())))
}

/// Fails if the image `reference` is supported but its server is not installed.
pub fn require_installed(reference: &str) -> Result<(), NotInstalledError> {
    Reference::parse(reference).map_or(Ok(()), |parsed_reference| require_server(reference, parsed_reference).map(drop))
}

fn require_server(text: &str, reference: Reference<'_>) -> Result<PathBuf, NotInstalledError> {
    find_server(reference).ok_or_else(|| NotInstalledError {
        reference: sanitize(text, MAX_REFERENCE_CHARS),
        program: reference.image.servers[0],
        install: reference.image.install,
    })
}

/// Returns the path of the server. Prefers the version that the tag names, if several versions are installed.
fn find_server(reference: Reference<'_>) -> Option<PathBuf> {
    let Image { servers, preferred_dir, .. } = reference.image;
    let preferred_dir = preferred_dir.map(|dir| dir.replace("{major}", reference.major_version().unwrap_or("none")));
    let preferred_server = preferred_dir.map(|dir| Path::new(&dir).join(servers[0])).filter(|path| path.is_file());
    preferred_server.or_else(|| servers.iter().find_map(|name| find_installed_program(name)))
}

/// Returns the first version number in the output of a version command.
pub(super) fn find_version(output: &str) -> Option<&str> {
    // The path of the program can contain a version too.
    let words = output.split_whitespace().filter(|word| !word.starts_with('/'));
    let numbers = words.flat_map(|word| word.split(|character: char| !character.is_ascii_digit() && character != '.'));
    numbers.map(|number| number.trim_matches('.')).find(|number| number.contains('.'))
}
