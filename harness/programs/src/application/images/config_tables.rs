//! Reads the `[services.NAME]` tables that name an image, which provide a dependency without a Compose file.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue, ValueDeserializer};

use super::{ImageError, apply};
use crate::config_types::{Service, StartCondition, UserCommand};
use crate::suggestions::explain_toml_error;

/// The byte offset of a key in the config file, and a message.
type KeyError = (usize, String);

/// A `[services.NAME]` table with the key `image`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ImageTable {
    image: String,
    command: Option<UserCommand>,
    #[serde(default)]
    environment: BTreeMap<String, String>,
    /// The paths in the project, keyed by the paths at which the service sees them.
    #[serde(default)]
    mounts: BTreeMap<String, String>,
    #[serde(default)]
    depends_on: Vec<String>,
}

/// Removes the tables that name an image from `document`, and adds them to `services`.
pub(crate) fn take_services(
    document: &mut DeTable<'_>,
    services: &mut BTreeMap<String, Service>,
    project_dir: &Path,
) -> Result<(), KeyError> {
    // `also` is the old name of `services`.
    for key in ["services", "also"] {
        let Some(DeValue::Table(tables)) = document.get_mut(key).map(Spanned::get_mut) else { continue };
        let has_image = |table: &Spanned<DeValue<'_>>| table.get_ref().get("image").is_some();
        let names: Vec<String> =
            tables.iter().filter(|(_, table)| has_image(table)).map(|(name, _)| name.get_ref().to_string()).collect();
        for name in names {
            let Some((key, table)) = tables.remove_entry(name.as_str()) else { continue };
            let offset = key.span().start;
            let locate = |reason: String| (offset, format!("service `{name}`: {reason}"));
            let table = ImageTable::deserialize(ValueDeserializer::from(table)).map_err(|error| {
                (error.span().map_or(offset, |span| span.start), explain_toml_error(error.message()))
            })?;
            let service = build_service(table, project_dir).map_err(locate)?;
            if services.insert(name.clone(), service).is_some() {
                return Err(locate(format!("the Compose file has this service too; use `[override.{name}]`")));
            }
        }
    }
    Ok(())
}

fn build_service(table: ImageTable, project_dir: &Path) -> Result<Service, String> {
    let ImageTable { image, command, environment, mounts, depends_on } = table;
    if let Some(source) = mounts.values().find(|source| !project_dir.join(source).exists()) {
        return Err(format!("`{source}` does not exist; write `mounts` as {{ \"/path/in/service\" = \"file\" }}"));
    }
    let command = match command {
        Some(UserCommand::Shell(text)) if text.contains(['"', '\'', '\\', '$', '|', '>', '<', ';', '&']) => {
            return Err("`command` does not run in a shell; use a list such as [\"--save\", \"60 1\"]".to_owned());
        }
        Some(UserCommand::Shell(text)) => text.split_whitespace().map(str::to_owned).collect(),
        Some(UserCommand::Argv(arguments)) => arguments,
        None => Vec::new(),
    };
    let depends_on = depends_on.into_iter().map(|name| (name, StartCondition::Healthy)).collect();
    let mut template = Service { image: Some(image), command, environment, mounts, depends_on, ..Service::default() };
    let complete = |mut service: Service| apply(&mut service, None, project_dir).map(|warnings| (service, warnings));
    let result = match complete(template.clone()) {
        // A Compose file is also used outside of tests, but this service exists only in the simulation.
        Err(ImageError::MissingPassword { alternative: (name, value), .. }) => {
            template.environment.insert(name.to_owned(), value.to_owned());
            complete(template)
        }
        result => result,
    };
    let (service, warnings) = result.map_err(|error| error.to_string())?;
    // A setting that has no effect is a mistake in a file that only netsplit reads.
    warnings.into_iter().next().map_or(Ok(service), Err)
}
