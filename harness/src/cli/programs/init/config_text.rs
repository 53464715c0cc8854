//! Generates the text of a starting config: one action that works as it is, and commented examples.

use std::path::Path;

use netsplit_programs::application::compose::{ComposeServices, LikelyFix, override_header};
use netsplit_programs::config_types::application::service::{DatabaseProtocol, Service};

/// Returns the first action and the examples for a Compose project.
pub(super) fn for_compose(project: &ComposeServices) -> String {
    let find_database = |is_redis: bool| {
        let matches = |service: &Service| {
            service.database.as_ref().is_some_and(|access| (access.protocol == DatabaseProtocol::Redis) == is_redis)
        };
        project.services.iter().find(|(_, service)| matches(service)).map(|(name, _)| name.as_str())
    };
    let (sql_service, redis_service) = (find_database(false), find_database(true));
    let web_server = find_web_server(project);
    let first_request = match (&web_server, sql_service, redis_service) {
        (Some((origin, path)), ..) => format!("get = \"{origin}{path}\""),
        (None, Some(name), _) => format!("service = \"{name}\"\nsql = \"SELECT 1\""),
        (None, None, Some(name)) => format!("service = \"{name}\"\nredis = \"SET key:{{unique}} 1\""),
        (None, None, None) => "run = \"true\"".to_owned(),
    };
    let origin = web_server.map_or_else(|| "http://SERVICE:PORT".to_owned(), |(origin, _)| origin);
    actions_and_checks(&first_request, &origin, sql_service, redis_service)
}

/// Returns the settings that follow the key `compose`, including an override for each service that cannot run.
pub(super) fn compose_settings(project: &ComposeServices) -> String {
    let mut text = "# never_crash = [\"SERVICE\"]  # Services that faults must not stop, such as mocks.\n".to_owned();
    if !project.profiles.is_empty() {
        let profiles = toml::Value::from(project.profiles.iter().cloned().collect::<Vec<_>>());
        text.extend(format!("profiles = {profiles}").lines().map(|line| format!("# {line}\n")));
    }
    for (name, failure) in &project.failures {
        let header = override_header(name);
        let table = match failure.likely_fix {
            Some(LikelyFix::Skip) => format!("# No local program replaces this tool.\n{header}\nskip = true"),
            Some(LikelyFix::UseImage(image)) => {
                format!("# This is the closest supported image.\n{header}\nimage = \"{image}\"")
            }
            None => format!(
                "# This service cannot run here yet.\n# {header}\n# command = \"LOCAL COMMAND\"  # Or: skip = true"
            ),
        };
        text.extend(["\n", &table, "\n"]);
    }
    text
}

/// Returns a config for a project without a Compose file.
pub(super) fn without_compose(directory: &Path) -> String {
    let (command, port) = if directory.join("package.json").is_file() {
        ("npm start --prefix {here}", 3000)
    } else if directory.join("manage.py").is_file() {
        ("python3 manage.py runserver --noreload 0.0.0.0:{port}", 8000)
    } else {
        ("python3 -m http.server {port}", 8000)
    };
    let services = format!(
        "nodes = 1
command = \"{command}\"  # The command that starts your application.
port = {port}
# environment = {{ DATABASE_URL = \"postgres://postgres:secret@db/postgres\" }}

# [services.db]
# image = \"postgres\"
# environment = {{ POSTGRES_PASSWORD = \"secret\" }}
"
    );
    services + &actions_and_checks("get = \"/\"", "", Some("db"), None)
}

fn actions_and_checks(
    first_request: &str,
    origin: &str,
    sql_service: Option<&str>,
    redis_service: Option<&str>,
) -> String {
    let (always, eventually) = match (sql_service, redis_service) {
        (Some(name), _) => (
            format!("{{ service = \"{name}\", no_rows = \"SELECT * FROM orders WHERE amount < 0\" }}"),
            format!("{{ service = \"{name}\", sql = \"SELECT key FROM orders\", contains = \"create\" }}"),
        ),
        (None, Some(name)) => (
            "{ run = \"./check-amounts.sh\" }".to_owned(),
            format!("{{ service = \"{name}\", redis = \"SMEMBERS orders\", contains = \"create\" }}"),
        ),
        (None, None) => (
            "{ run = \"./check-amounts.sh\" }".to_owned(),
            format!("{{ get = \"{origin}/orders\", contains = \"create\" }}"),
        ),
    };
    format!(
        "
# Actions are the requests that clients send while netsplit injects faults.
[actions.first]
{first_request}

# [actions.create]
# post = \"{origin}/orders\"
# json = {{ key = \"{{unique}}\", amount = \"{{1..100}}\" }}

# These checks must hold throughout the run.
# [always]
# \"no amount is negative\" = {always}

# These checks must hold after the faults have ended.
# [eventually]
# \"accepted orders are stored\" = {eventually}
"
    )
}

/// Returns the origin of the service that most likely receives the users' requests, and a path that it serves.
fn find_web_server(project: &ComposeServices) -> Option<(String, &str)> {
    let (origin, name) = project.entry_point.as_ref()?;
    Some((origin.clone(), project.services.get(name).and_then(health_check_path).unwrap_or("/")))
}

/// Returns the path of the URL that the service's health check requests.
fn health_check_path(service: &Service) -> Option<&str> {
    let words = &service.health_check.as_ref()?.command;
    let address = words.iter().find_map(|word| Some(word.split_once("http://")?.1))?;
    let is_plain = |character: char| character.is_ascii_alphanumeric() || ":/._-".contains(character);
    let address = address.split(|character| !is_plain(character)).next()?;
    address.find('/').map(|start| &address[start..])
}
