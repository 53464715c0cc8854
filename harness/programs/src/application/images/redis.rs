//! The `redis` and `valkey` images. Either server can replace either image.

use std::path::Path;

use super::{Image, ImageError, Setup};
use crate::config_types::{DatabaseAccess, DatabaseProtocol};

pub(super) const REDIS: Image = Image {
    name: "redis",
    variants: &["redis-stack", "redis-stack-server"],
    servers: &["redis-server", "valkey-server"],
    tools: &["redis-cli", "valkey-cli"],
    preferred_dir: None,
    products: &["Valkey", "Redis"],
    version_command: (None, "--version"),
    install: "`apt-get install redis-server` or `micromamba install -c conda-forge redis-server`",
    package: Some("redis-server"),
    script: None,
    data_dirs: &[DATA_DIR],
    // `add_bitnami_arguments` reads these variables.
    bitnami_variables: &[
        ("REDIS_PASSWORD", "REDIS_PASSWORD"),
        ("REDIS_PORT_NUMBER", "REDIS_PORT_NUMBER"),
        ("REDIS_AOF_ENABLED", "REDIS_AOF_ENABLED"),
        ("REDIS_EXTRA_FLAGS", "REDIS_EXTRA_FLAGS"),
        ("VALKEY_PASSWORD", "REDIS_PASSWORD"),
        ("VALKEY_PORT_NUMBER", "REDIS_PORT_NUMBER"),
        ("VALKEY_AOF_ENABLED", "REDIS_AOF_ENABLED"),
        ("VALKEY_EXTRA_FLAGS", "VALKEY_EXTRA_FLAGS"),
    ],
    configure,
};

pub(super) const VALKEY: Image = Image {
    name: "valkey",
    variants: &[],
    servers: &["valkey-server", "redis-server"],
    install: "`apt-get install valkey-server` or `micromamba install -c conda-forge valkey-server`",
    package: Some("valkey-server"),
    ..REDIS
};

const DATA_DIR: &str = "/data";

/// Turns off protected mode, unless the config file or a later argument sets it.
const DISABLE_PROTECTED_MODE: &str = r#"case $1 in
- | -v | --version | -h | --help) ;;
'' | -*) set -- --protected-mode no "$@" ;;
*) grep -qi '^ *protected-mode' "$1" || { config=$1; shift; set -- "$config" --protected-mode no "$@"; } ;;
esac"#;

fn configure(setup: &mut Setup<'_>) -> Result<(), ImageError> {
    let servers = setup.reference.image.servers;
    for name in servers {
        setup.wrap(name, servers, DISABLE_PROTECTED_MODE);
    }
    setup.wrap("redis-cli", &["redis-cli", "valkey-cli"], "");
    setup.wrap("valkey-cli", &["valkey-cli", "redis-cli"], "");
    let working_dir = setup.service.working_dir.get_or_insert_with(|| DATA_DIR.to_owned()).clone();
    if !setup.is_server() {
        return Ok(());
    }
    if setup.reference.is_bitnami {
        add_bitnami_arguments(setup)?;
    }
    let extra_flags_variable = match setup.reference.repository {
        "valkey" => Some("VALKEY_EXTRA_FLAGS"),
        "redis-stack" | "redis-stack-server" => {
            setup.warn("the modules of Redis Stack are not loaded; use the image `redis` if you need none".to_owned());
            Some("REDIS_ARGS")
        }
        _ => setup.reference.is_bitnami.then_some("REDIS_EXTRA_FLAGS"),
    };
    let extra_flags = extra_flags_variable.and_then(|name| setup.variable(name)).unwrap_or_default();
    setup.add_arguments(&extra_flags.split_whitespace().collect::<Vec<_>>());
    let config_path = setup.arguments().first().map(|path| Path::new(&working_dir).join(path));
    let config = config_path.and_then(|path| setup.read_file(path.to_str()?)).unwrap_or_default();
    let setting = |name: &str| setup.option(&[&format!("--{name}")]).or_else(|| find_directive(&config, name));
    let (port, password) = (setting("port"), setting("requirepass").filter(|password| !password.is_empty()));
    let is_sentinel = setup.arguments().iter().any(|argument| argument == "--sentinel");
    // Port 0 turns off the listener without TLS, which is the only listener that netsplit can query.
    if port.as_deref() != Some("0") {
        let port = setup.listen_on(port, if is_sentinel { 26379 } else { 6379 })?;
        let protocol = DatabaseProtocol::Redis;
        setup.service.database = Some(DatabaseAccess { protocol, port, user: None, password, name: None });
    }
    Ok(())
}

/// Turns the variables of Bitnami's image into arguments.
fn add_bitnami_arguments(setup: &mut Setup<'_>) -> Result<(), ImageError> {
    let append_only = setup.variable("REDIS_AOF_ENABLED").unwrap_or_else(|| "yes".to_owned());
    let settings = [
        ("--appendonly", Some(append_only)),
        ("--requirepass", setup.secret("REDIS_PASSWORD")?),
        ("--port", setup.variable("REDIS_PORT_NUMBER")),
    ];
    for (option, value) in settings {
        if let Some(value) = value.filter(|_| setup.option(&[option]).is_none()) {
            setup.add_arguments(&[option, &value]);
        }
    }
    Ok(())
}

/// Returns the value of the last directive called `name` in a Redis config file.
fn find_directive(config: &str, name: &str) -> Option<String> {
    let mut directives = config.lines().rev().filter_map(|line| line.trim().split_once(char::is_whitespace));
    let (_, value) = directives.find(|(directive, _)| directive.eq_ignore_ascii_case(name))?;
    Some(value.trim().trim_matches(['"', '\'']).to_owned())
}
