//! Replaces `/bin/sh` with Bash for scripts that were written for the shell of Alpine Linux.
//!
//! Alpine's `/bin/sh` supports several extensions of Bash. The `/bin/sh` of Debian and Ubuntu does not.

use crate::compose::Container;
use crate::compose::paths::join_in_container;

use crate::config_types::find_installed_program;
use crate::untrusted;

/// Syntax that works in Alpine's shell but not in Debian's.
const EXTENSIONS: [&str; 7] = ["pipefail", "[[ ", " == ", "&>", "source ", "function ", "echo -e "];

const MAX_SCRIPT_BYTES: u64 = 256 << 10;

/// The maximum number of arguments that are checked for being a script.
const MAX_ARGUMENTS: usize = 64;

/// Mounts Bash as `/bin/sh` if the container is based on Alpine and its commands or their scripts use an extension.
pub(super) fn provide_extended_shell(container: &mut Container) {
    if ["alpine", "busybox"].iter().any(|name| container.base_image.contains(*name))
        && uses_extension(container)
        && let Some(bash) = find_installed_program("bash")
    {
        container.mounts.bind("/bin/sh", &bash);
    }
}

fn uses_extension(container: &Container) -> bool {
    let has_extension = |script: &str| EXTENSIONS.iter().any(|syntax| script.contains(*syntax));
    let commands = [&container.entrypoint, &container.command, &container.health_check.command];
    let arguments: Vec<&str> = commands.into_iter().flatten().flatten().map(String::as_str).collect();
    let directories = [container.working_dir.as_deref().unwrap_or("/"), "/usr/local/bin"];
    let names = arguments.iter().flat_map(|argument| argument.split_whitespace()).take(MAX_ARGUMENTS);
    let mut scripts = names
        .flat_map(|name| directories.map(|directory| join_in_container(directory, name)))
        .filter_map(|path| Some((read_script(container, &path)?, path)))
        .filter(|(text, path)| text.starts_with("#!/bin/sh") || path.rsplit('.').next() == Some("sh"));
    arguments.iter().copied().any(has_extension) || scripts.any(|(text, _)| has_extension(&text))
}

/// Returns the text of a small file in the container.
fn read_script(container: &Container, path: &str) -> Option<String> {
    let inline_text = container.files.get(path).cloned();
    let local_file = container.mounts.resolve(path).filter(|local_path| local_path.is_file());
    inline_text.or_else(|| untrusted::read_text(&local_file?, MAX_SCRIPT_BYTES).ok())
}
