//! The `mongo` image.

use std::fmt::Write;

use super::{Image, ImageError, Setup};
use crate::config_types::find_installed_program;

pub(super) const MONGO: Image = Image {
    name: "mongo",
    variants: &["mongodb", "mongodb-community-server"],
    servers: &["mongod"],
    tools: &["mongosh", "mongo", "node"],
    preferred_dir: None,
    products: &["MongoDB"],
    version_command: (None, "--version"),
    install: "`micromamba install -c conda-forge mongodb`",
    package: None,
    script: Some(include_str!("mongo.sh")),
    data_dirs: &[DATA_DIR],
    bitnami_variables: &[
        ("MONGODB_ROOT_USER", USER_VARIABLE),
        ("MONGODB_ROOT_PASSWORD", PASSWORD_VARIABLE),
        ("MONGODB_DATABASE", "MONGO_INITDB_DATABASE"),
    ],
    configure,
};

const DATA_DIR: &str = "/data/db";
const USER_VARIABLE: &str = "MONGO_INITDB_ROOT_USERNAME";
const PASSWORD_VARIABLE: &str = "MONGO_INITDB_ROOT_PASSWORD";

/// The names of the shell, which is not part of the server's package.
const SHELLS: [&str; 2] = ["mongosh", "mongo"];

fn configure(setup: &mut Setup<'_>) -> Result<(), ImageError> {
    setup.wrap("mongo", &["mongo", "mongosh"], "");
    if !setup.is_server() {
        return Ok(());
    }
    let password = setup.secret(PASSWORD_VARIABLE)?;
    let default_user = (setup.reference.is_bitnami && password.is_some()).then(|| "root".to_owned());
    let request = match (setup.secret(USER_VARIABLE)?.or(default_user), password) {
        (Some(user), Some(password)) => {
            setup.define(&format!("export {USER_VARIABLE}"), Some(&user));
            setup.define(&format!("export {PASSWORD_VARIABLE}"), Some(&password));
            Some(create_root_request(&user, &password))
        }
        (None, None) => None,
        _ => return Err(ImageError::IncompleteLogin(USER_VARIABLE, PASSWORD_VARIABLE)),
    };
    let config = setup.option(&["--config", "-f"]).and_then(|path| setup.read_file(&path)).unwrap_or_default();
    let has_flag = |prefix: &str| setup.arguments().iter().any(|argument| argument.starts_with(prefix));
    let defaults = [
        ("--auth", request.is_some() && !has_flag("--auth")),
        ("--bind_ip_all", !has_flag("--bind_ip") && !config.contains("bindIp")),
        // Collecting diagnostic data every second costs more CPU time than a typical workload.
        ("--setParameter=diagnosticDataCollectionEnabled=false", true),
    ];
    for (flag, _) in defaults.into_iter().filter(|&(_, is_needed)| is_needed) {
        setup.add_arguments(&[flag]);
    }
    let data_dir = setup.option(&["--dbpath"]).or_else(|| find_setting(&config, "dbPath"));
    let data_dir = data_dir.unwrap_or_else(|| DATA_DIR.to_owned());
    setup.define("data_dir", Some(&data_dir));
    setup.service.directories.push(data_dir);
    setup.define("create_root_request", request.map(|request| printf_format(&request)).as_deref());
    let shell_arguments = r#"set -- --quiet --host 127.0.0.1 --port 27017 "${MONGO_INITDB_DATABASE:-test}" "$@""#;
    setup.wrap("docker_process_js", &SHELLS, shell_arguments);
    setup.listen_on(setup.option(&["--port"]).or_else(|| find_setting(&config, "port")), 27017)?;
    remove_health_check_without_shell(setup);
    Ok(())
}

/// Removes a health check that needs the shell if no shell is installed.
fn remove_health_check_without_shell(setup: &mut Setup<'_>) {
    let words = setup.service.health_check.iter().flat_map(|check| &check.command);
    let uses_shell = words.flat_map(|word| word.split([' ', '(', '|'])).any(|word| SHELLS.contains(&word));
    if uses_shell && SHELLS.iter().all(|shell| find_installed_program(shell).is_none()) {
        setup.service.health_check = None;
        let warning = "the health check does not run, because `mongosh` is not installed; the service is healthy as \
                       soon as it listens; install the shell with `npm install -g mongosh`";
        setup.warn(warning.to_owned());
    }
}

/// Returns the value of the key `name` in the server's YAML config file.
fn find_setting(config: &str, name: &str) -> Option<String> {
    let value = config.lines().find_map(|line| line.trim().strip_prefix(name)?.strip_prefix(':'))?;
    Some(value.split_whitespace().next()?.trim_matches(['"', '\'']).to_owned())
}

/// Returns the `OP_MSG` that creates the root user. Sending the message directly needs no shell.
fn create_root_request(user: &str, password: &str) -> Vec<u8> {
    const STRING: u8 = 2;
    const ARRAY: u8 = 4;
    const OP_MSG: u32 = 2013;
    // A length includes its own four bytes, except for the length of a string.
    let with_length = |bytes: &[u8], extra: usize| {
        [&u32::try_from(bytes.len() + extra).unwrap_or(u32::MAX).to_le_bytes(), bytes].concat()
    };
    let element = |kind: u8, name: &str, value: &[u8]| [&[kind], name.as_bytes(), &[0], value].concat();
    let string = |name: &str, text: &str| element(STRING, name, &with_length(&[text.as_bytes(), &[0]].concat(), 0));
    let document = |elements: &[Vec<u8>]| with_length(&[elements.concat(), vec![0]].concat(), 4);
    let command = document(&[
        string("createUser", user),
        string("pwd", password),
        element(ARRAY, "roles", &document(&[string("0", "root")])),
        string("$db", "admin"),
    ]);
    // The request ID, the ID of the request that this message responds to, the opcode and the flags.
    let header = [1, 0, OP_MSG, 0].map(u32::to_le_bytes).concat();
    with_length(&[header, vec![0], command].concat(), 4)
}

/// Returns the format with which `printf` prints `bytes`.
fn printf_format(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut format, byte| {
        write!(format, "\\{byte:03o}").expect("writing to a string succeeds");
        format
    })
}
