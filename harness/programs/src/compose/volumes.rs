//! Parses the settings that add files to a container: `volumes`, `tmpfs`, `secrets` and `configs`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use self::VolumeSource::{Anonymous, Bind, Content, External, Named, Tmpfs};
use crate::compose::diagnostic::did_you_mean;
use crate::compose::node::Node;
use crate::compose::paths::join_in_container;
use crate::compose::session::Session;
use crate::compose::{Location, Result, keys};

/// A file or a directory that is mounted in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Volume {
    /// The origin of the data.
    pub source: VolumeSource,
    /// The location of the setting.
    pub location: Location,
}

/// The origin of a volume's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VolumeSource {
    /// A file or a directory on this machine, given by its absolute path.
    Bind(PathBuf),
    /// A named volume, which several services can share.
    Named(String),
    /// A directory in memory, which is empty after a restart.
    Tmpfs,
    /// An anonymous volume.
    Anonymous,
    /// A file with the given content.
    Content(String),
    /// A source that only Docker can provide, such as an image or an external secret.
    External,
}

/// Returns the volumes of a service, keyed by their absolute path in the container.
pub(crate) fn parse_all(service: &Node, project: &Node, session: &mut Session) -> Result<BTreeMap<String, Volume>> {
    let mut volumes = BTreeMap::new();
    let mut add = |item: &Node, (target, source): (String, VolumeSource)| {
        volumes.insert(join_in_container("/", &target), Volume { source, location: item.location() });
    };
    for item in service.get_list("tmpfs")? {
        let target = item.text()?.split(':').next().unwrap_or_default();
        add(item, (target.to_owned(), Tmpfs));
    }
    for item in service.get_list("volumes")? {
        add(
            item,
            if item.as_text().is_some() { parse_short_form(item, project) } else { parse_long_form(item, project) }?,
        );
    }
    for (section, directory) in [("configs", "/"), ("secrets", "/run/secrets")] {
        for item in service.get_list(section)? {
            let (target, source) = parse_file_reference(item, section, project)?;
            if let Content(content) = &source {
                session.charge(content.len()).map_err(|message| item.error(message))?;
            }
            add(item, (join_in_container(directory, &target), source));
        }
    }
    Ok(volumes)
}

/// Parses `[SOURCE:]TARGET[:OPTIONS]`.
fn parse_short_form(item: &Node, project: &Node) -> Result<(String, VolumeSource)> {
    let text = item.text()?;
    let has_drive_letter = matches!(text.as_bytes(), [letter, b':', b'/' | b'\\', ..] if letter.is_ascii_alphabetic());
    let (drive, rest) = text.split_at(if has_drive_letter { 2 } else { 0 });
    let parts: Vec<&str> = rest.split(':').collect();
    if parts.len() > 3 || parts.contains(&"") {
        return Err(item.expected("a volume such as `./data:/data` or `name:/data:ro`"));
    }
    let [source, target, ..] = parts[..] else { return Ok((text.to_owned(), Anonymous)) };
    let source = if source.starts_with(['.', '/', '~', '\\']) {
        Bind(item.resolve_path(&format!("{drive}{source}")))
    } else {
        named_volume(item, source, project)?
    };
    Ok((target.to_owned(), source))
}

fn parse_long_form(item: &Node, project: &Node) -> Result<(String, VolumeSource)> {
    keys::check(item, "type source target read_only consistency bind volume tmpfs image")?;
    let kind = item.require("type")?;
    let name = item.get_text("source")?.filter(|name| !name.is_empty());
    let source = match (kind.text()?, name) {
        ("bind", _) => Bind(item.require("source")?.path()?),
        ("volume", Some(name)) => named_volume(item, &name, project)?,
        ("tmpfs", _) => Tmpfs,
        ("volume", None) => Anonymous,
        ("image" | "npipe" | "cluster", _) => External,
        _ => return Err(kind.expected("`bind`, `volume` or `tmpfs`")),
    };
    Ok((item.require("target")?.text()?.to_owned(), source))
}

/// Resolves a named volume. A volume with the driver option `o: bind` is a bind mount.
fn named_volume(item: &Node, name: &str, project: &Node) -> Result<VolumeSource> {
    if let Some(options) = find_definition(item, "volumes", name, project)?.get("driver_opts")
        && options.get_text("o")?.is_some_and(|flags| flags.split(',').any(|flag| flag == "bind"))
    {
        return Ok(Bind(options.require("device")?.path()?));
    }
    Ok(Named(name.to_owned()))
}

/// Parses an item of a service's `secrets` or `configs`.
fn parse_file_reference(item: &Node, section: &str, project: &Node) -> Result<(String, VolumeSource)> {
    let name = if let Some(name) = item.as_text() {
        name
    } else {
        keys::check(item, "source target uid gid mode")?;
        item.require("source")?.text()?
    };
    let definition = find_definition(item, section, name, project)?;
    let source = if let Some(file) = definition.get("file") {
        Bind(file.path()?)
    } else if let Some(content) = definition.get_text("content")? {
        Content(content)
    } else if let Some(variable) = definition.get("environment") {
        let variable_name = variable.text()?;
        Content(variable.source.variables.get(variable_name).cloned().ok_or_else(|| {
            variable.error(format!("the variable `{variable_name}` is not set; set it in `.env` or in your shell"))
        })?)
    } else {
        External
    };
    Ok((item.get_text("target")?.unwrap_or_else(|| name.to_owned()), source))
}

/// Returns the definition of `name` in a top-level section of the project. An error points to `reference`.
pub(crate) fn find_definition<'p>(reference: &Node, section: &str, name: &str, project: &'p Node) -> Result<&'p Node> {
    let definitions = project.get_entries(section)?;
    definitions.iter().find(|(key, _)| *key == name).map(|(_, definition)| *definition).ok_or_else(|| {
        let suggestion = did_you_mean(name, &mut definitions.iter().map(|(key, _)| *key));
        reference.error(format!("`{name}` is not defined{suggestion}; add it to the top-level key `{section}`"))
    })
}
