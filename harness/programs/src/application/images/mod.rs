//! Replaces well-known container images with locally installed programs.
//!
//! [`apply`] completes a [`Service`] so that it behaves like the documented image: it reads the same environment
//! variables, runs the same initialization scripts and accepts the same commands. The result contains no path of this
//! machine. [`program_dirs`] locates the programs when a run starts.
//!
//! To add an image, describe it in a new file and list it in `IMAGES`.

mod command_line;
pub(crate) mod config_tables;
mod installed;
mod mongo;
mod mysql;
mod nats;
mod nginx;
mod postgres;
mod rabbitmq;
mod redis;
mod reference;
mod setup;
#[cfg(test)]
mod tests;

use std::path::Path;

pub use self::installed::{NotInstalledError, describe_installed, program_dirs, require_installed};
use self::reference::Reference;
use self::setup::Setup;
use crate::config_types::Service;

/// The supported images.
const IMAGES: &[&Image] = &[
    &postgres::POSTGRES,
    &redis::REDIS,
    &redis::VALKEY,
    &mysql::MYSQL,
    &mysql::MARIADB,
    &mongo::MONGO,
    &rabbitmq::RABBITMQ,
    &nats::NATS,
    &nginx::NGINX,
];

/// The directory on a node that contains the entry script and the wrappers of the installed programs.
const SCRIPT_DIR: &str = "/opt/netsplit/bin";

/// A container image and the programs that replace it.
#[derive(Debug)]
struct Image {
    /// The name of the official image.
    name: &'static str,
    /// The last path components of compatible images, such as `postgis`.
    variants: &'static [&'static str],
    /// The names of the server program. The first name is the image's default command, and the first installed program
    /// is used.
    servers: &'static [&'static str],
    /// Other programs that may be installed in different directories than the server.
    tools: &'static [&'static str],
    /// The directory to search first, where `{major}` is the major version in the image's tag.
    preferred_dir: Option<&'static str>,
    /// The product names that the version command may print. The last name is the default.
    products: &'static [&'static str],
    /// The program that prints the version, if it is not the server, and its argument.
    version_command: (Option<&'static str>, &'static str),
    /// The commands that install the server, in Markdown.
    install: &'static str,
    /// The package of Debian and Ubuntu that contains the server, if there is one.
    package: Option<&'static str>,
    /// The shell code that defines `set_up`, which the entry script calls before it starts the server.
    script: Option<&'static str>,
    /// The directories in which the image stores its data.
    data_dirs: &'static [&'static str],
    /// The variables of Bitnami's image, each with the equivalent variable of the official image.
    bitnami_variables: &'static [(&'static str, &'static str)],
    /// Fills in the settings that are specific to this image.
    configure: fn(&mut Setup<'_>) -> Result<(), ImageError>,
}

/// The reason why an image cannot be replaced with an installed program.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ImageError {
    /// netsplit has no replacement for the image.
    #[error("the image `{0}` is not supported; use one of {names}, or give a `command`", names = supported_names().join(", "))]
    Unsupported(String),
    /// The image refuses to start without a password.
    #[error("the image needs a password; set `{variable}` in `environment`, or set `{}={}`", alternative.0, alternative.1)]
    MissingPassword {
        /// The variable that holds the password.
        variable: &'static str,
        /// The variable and the value that allow logins without a password.
        alternative: (&'static str, &'static str),
    },
    /// Only one of two variables that belong together is set.
    #[error("`{0}` and `{1}` must be set together; set the missing variable")]
    IncompleteLogin(&'static str, &'static str),
    /// A variable and its `_FILE` form are both set.
    #[error("both `{0}` and `{0}_FILE` are set; remove one of them")]
    ConflictingVariables(String),
    /// The file that a `_FILE` variable names is not available to the service.
    #[error("`{variable}_FILE` names {path}, which the service cannot read; mount the file or add a secret")]
    UnreadableSecret {
        /// The variable, without the `_FILE` suffix.
        variable: String,
        /// The path of the file on the node.
        path: String,
    },
    /// The server's port is not a number in the valid range.
    #[error("`{0}` is not a valid port; use a number from 1 to 65535")]
    InvalidPort(String),
}

/// Returns whether an installed program can replace the image `reference`, such as `docker.io/library/postgres:16`.
pub fn is_supported(reference: &str) -> bool {
    Reference::parse(reference).is_some()
}

/// Returns the package of Debian and Ubuntu for an image, or for the program that replaces an image.
pub fn system_package(name: &str) -> Option<&'static str> {
    let by_program = || IMAGES.iter().copied().find(|image| image.servers[0] == name);
    Reference::parse(name).map(|reference| reference.image).or_else(by_program)?.package
}

/// Returns the directory in which a service stores what its image stores in `path`.
pub(crate) fn storage_path<'p>(service: &Service, path: &'p str) -> &'p str {
    match (&service.image, path) {
        (Some(_), "/var/lib/mysql") => "/node/mysql",
        (Some(_), "/var/lib/rabbitmq" | "/var/lib/rabbitmq/mnesia") => "/node/rabbitmq",
        _ => path,
    }
}

/// Returns the names of the supported official images.
pub fn supported_names() -> Vec<&'static str> {
    IMAGES.iter().map(|image| image.name).collect()
}

/// Returns the secrets that [`apply`] has copied from files into the settings of a service, each with its source.
pub(crate) fn secrets_from_files(service: &Service, project_dir: &Path) -> Vec<(String, String)> {
    let file_variables =
        service.environment.iter().filter(|(name, _)| name.ends_with("_FILE") && service.image.is_some());
    let mut secrets: Vec<(String, String)> = file_variables
        .filter_map(|(name, path)| {
            Some((name.clone(), setup::read_file(service, project_dir, path)?.trim_end_matches('\n').to_owned()))
        })
        .collect();
    // Any other password comes from the server's own config file.
    if let Some(password) = service.database.as_ref().and_then(|database| database.password.as_ref()) {
        let mut known_texts =
            service.environment.values().chain(&service.command).chain(secrets.iter().map(|(_, value)| value));
        if !known_texts.any(|text| text.contains(password)) {
            secrets.push(("the password in the server's config".to_owned(), password.clone()));
        }
    }
    secrets
}

/// Completes a service that has an `image`, and returns warnings about the settings that have no effect.
///
/// `service.command` holds the arguments of the image's entrypoint: nothing, the server's flags or a whole command.
/// `entrypoint` replaces the image's entrypoint. The sources of `service.mounts` are relative to `project_dir`.
pub fn apply(
    service: &mut Service,
    entrypoint: Option<&[String]>,
    project_dir: &Path,
) -> Result<Vec<String>, ImageError> {
    let name = service.image.clone().unwrap_or_default();
    let reference = Reference::parse(&name).ok_or_else(|| ImageError::Unsupported(name.clone()))?;
    let mut setup = Setup::new(service, reference, entrypoint, project_dir);
    (reference.image.configure)(&mut setup)?;
    Ok(setup.finish(entrypoint))
}
