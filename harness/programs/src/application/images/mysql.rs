//! The `mysql` and `mariadb` images. Either server can replace either image.

use std::fmt::Write;
use std::path::Path;

use super::{Image, ImageError, SCRIPT_DIR, Setup};
use crate::config_types::{DatabaseAccess, DatabaseProtocol};

pub(super) const MYSQL: Image = Image {
    name: "mysql",
    variants: &["mysql-server", "percona", "percona-server"],
    servers: &["mysqld", "mariadbd"],
    tools: &["mysql", "mariadb"],
    preferred_dir: None,
    products: &["MariaDB", "MySQL"],
    version_command: (None, "--version"),
    install: "`apt-get install default-mysql-server` or `micromamba install -c conda-forge mysql-server mysql-client`",
    package: Some("default-mysql-server"),
    script: Some(include_str!("mysql.sh")),
    data_dirs: &["/var/lib/mysql"],
    bitnami_variables: &[
        ("ALLOW_EMPTY_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD"),
        ("MYSQL_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"),
        ("MYSQL_USER", "MYSQL_USER"),
        ("MYSQL_PASSWORD", "MYSQL_PASSWORD"),
        ("MYSQL_DATABASE", "MYSQL_DATABASE"),
        ("MARIADB_ROOT_PASSWORD", "MARIADB_ROOT_PASSWORD"),
        ("MARIADB_USER", "MARIADB_USER"),
        ("MARIADB_PASSWORD", "MARIADB_PASSWORD"),
        ("MARIADB_DATABASE", "MARIADB_DATABASE"),
    ],
    configure,
};

pub(super) const MARIADB: Image = Image {
    name: "mariadb",
    variants: &[],
    servers: &["mariadbd", "mysqld"],
    install: "`apt-get install mariadb-server`",
    package: Some("mariadb-server"),
    ..MYSQL
};

/// The account that netsplit's own queries use. It has no password, so it works with every authentication plugin.
const QUERY_USER: &str = "netsplit";

const SOCKET: &str = "/run/mysqld/mysqld.sock";

/// The option file that replaces the option files of this machine.
const OPTION_FILE: &str = "/opt/netsplit/my.cnf";

/// The defaults in the option file. The engine has no asynchronous I/O, and a small redo log is quick to copy.
const DEFAULT_OPTIONS: &str = "[mysqld]\nskip-name-resolve\npid-file=/run/mysqld/mysqld.pid\n\
    character-set-server=utf8mb4\ninnodb-use-native-aio=0\nloose-innodb-log-file-size=16M\n";

/// Makes the server read only [`OPTION_FILE`] and keep its data in the node's directory, because this machine may have
/// data in /var/lib/mysql. The options that only some servers know become optional.
const SERVER_PROLOGUE: &str = r#"[ -d /run/mysqld ] || mkdir -p /run/mysqld
options=--defaults-file=/opt/netsplit/my.cnf
for argument; do
    shift
    case $argument in
    --defaults-file=* | --no-defaults) options=$argument ;;
    --default[-_]authentication[-_]plugin=* | --authentication[-_]policy=* | --mysql[-_]native[-_]password* | \
        --skip[-_]host[-_]cache) set -- "$@" "--loose-${argument#--}" ;;
    *) set -- "$@" "$argument" ;;
    esac
done
set -- "$options" "$@" --datadir=/node/mysql"#;

/// Makes `docker_process_sql` log in as root through the Unix socket.
const CLIENT_PROLOGUE: &str = r#"unset MYSQL_HOST
export MYSQL_PWD="$MYSQL_ROOT_PASSWORD"
set -- --no-defaults -uroot ${MYSQL_DATABASE:+"--database=$MYSQL_DATABASE"} --comments "$@""#;

/// The commands that have one name in MySQL and another name in `MariaDB`.
const CLIENTS: [[&str; 2]; 3] = [["mysql", "mariadb"], ["mysqladmin", "mariadb-admin"], ["mysqldump", "mariadb-dump"]];

fn configure(setup: &mut Setup<'_>) -> Result<(), ImageError> {
    let servers = setup.reference.image.servers;
    for name in servers {
        setup.wrap(name, servers, SERVER_PROLOGUE);
    }
    for [mysql_name, mariadb_name] in CLIENTS {
        setup.wrap(mysql_name, &[mysql_name, mariadb_name], "");
        setup.wrap(mariadb_name, &[mariadb_name, mysql_name], "");
    }
    if !setup.is_server() {
        return Ok(());
    }
    let database = define_settings(setup)?;
    setup.default_variable("MYSQL_UNIX_PORT", SOCKET);
    let options = format!("{DEFAULT_OPTIONS}{}", include_directives(setup));
    setup.service.files.insert(OPTION_FILE.to_owned(), options);
    setup.wrap("docker_process_sql", &CLIENTS[0], CLIENT_PROLOGUE);
    let port = setup.option(&["--port", "-P"]).or_else(|| setup.variable("MYSQL_TCP_PORT"));
    let port = setup.listen_on(port, 3306)?;
    let health_check = format!("#!/bin/sh\nexec mysql --no-defaults -h127.0.0.1 -P{port} -u{QUERY_USER} -e 'DO 1'\n");
    setup.service.files.insert(format!("{SCRIPT_DIR}/healthcheck.sh"), health_check.clone());
    setup.default_file("/usr/local/bin/healthcheck.sh", &health_check);
    let (protocol, user) = (DatabaseProtocol::Mysql, Some(QUERY_USER.to_owned()));
    setup.service.database = Some(DatabaseAccess { protocol, port, user, password: None, name: database });
    Ok(())
}

/// Passes the image's variables to the entry script, and returns the name of the database. A variable can start with
/// `MARIADB_` or `MYSQL_`.
fn define_settings(setup: &mut Setup<'_>) -> Result<Option<String>, ImageError> {
    let setting = |name: &str| match setup.secret(&format!("MARIADB_{name}"))? {
        Some(value) => Ok(Some(value)),
        None => setup.secret(&format!("MYSQL_{name}")),
    };
    // No service can know a random password, so a fixed value has the same effect.
    let random_password = setting("RANDOM_ROOT_PASSWORD")?.map(|_| "netsplit-random-password".to_owned());
    let root_password = random_password.or(setting("ROOT_PASSWORD")?);
    let allows_empty_password = setting("ALLOW_EMPTY_PASSWORD")?.or(setting("ALLOW_EMPTY_ROOT_PASSWORD")?).is_some();
    let root_password_hash = setting("ROOT_PASSWORD_HASH")?;
    if setup.runs_entry_script() && root_password.is_none() && root_password_hash.is_none() && !allows_empty_password {
        let alternative = ("MYSQL_ALLOW_EMPTY_PASSWORD", "yes");
        return Err(ImageError::MissingPassword { variable: "MYSQL_ROOT_PASSWORD", alternative });
    }
    let (database, user, password) = (setting("DATABASE")?, setting("USER")?, setting("PASSWORD")?);
    let root_host = setting("ROOT_HOST")?.unwrap_or_else(|| "%".to_owned());
    let (password_hash, skips_time_zones) = (setting("PASSWORD_HASH")?, setting("INITDB_SKIP_TZINFO")?);

    let mut sql = format!("CREATE USER {QUERY_USER}@'%';\nGRANT ALL ON *.* TO {QUERY_USER}@'%';\n");
    if let Some(database) = &database {
        writeln!(sql, "CREATE DATABASE IF NOT EXISTS {};", quote(database, '`')).expect("writing to a string succeeds");
    }
    match user.as_deref().filter(|&user| user != "root") {
        Some(user) if password.is_some() || password_hash.is_some() || setup.reference.is_bitnami => {
            // In a grant, `_` is a wildcard.
            let scope = database.as_ref().map(|database| format!("{}.*", quote(&database.replace('_', r"\_"), '`')));
            sql += &create_account(user, "%", &identification(password.as_deref(), password_hash), scope.as_deref());
        }
        Some(user) => setup.warn(format!("the user `{user}` is not created, because `MYSQL_PASSWORD` is not set")),
        None => {}
    }
    let root_identification = identification(root_password.as_deref(), root_password_hash);
    if root_host != "localhost" {
        sql += &create_account("root", &root_host, &root_identification, Some("*.*"));
    }
    // With only a hash, the initialization scripts could not log in, so the local password is set after them.
    let local_root_sql = format!("ALTER USER root@localhost {root_identification};\n");
    let final_sql = if root_password.is_some() { "" } else { &local_root_sql };
    if root_password.is_some() {
        sql += &local_root_sql;
    }
    setup.define("accounts_sql", Some(&sql));
    setup.define("final_sql", Some(final_sql));
    setup.define("skips_time_zones", skips_time_zones.as_deref());
    let exported =
        [("ROOT_PASSWORD", &root_password), ("DATABASE", &database), ("USER", &user), ("PASSWORD", &password)];
    for (name, value) in exported {
        setup.define(&format!("export MYSQL_{name}"), value.as_deref());
        setup.define(&format!("export MARIADB_{name}"), value.as_deref());
    }
    Ok(database)
}

/// Returns the statements that create an account and grant it all privileges on `scope`.
fn create_account(user: &str, host: &str, identification: &str, scope: Option<&str>) -> String {
    let account = format!("{}@{}", quote(user, '\''), quote(host, '\''));
    let grant_option = if user == "root" { " WITH GRANT OPTION" } else { "" };
    let grant = scope.map_or_default(|scope| format!("GRANT ALL ON {scope} TO {account}{grant_option};\n"));
    format!("CREATE USER IF NOT EXISTS {account} {identification};\n{grant}")
}

/// Returns the `IDENTIFIED BY` clause for a password or its hash.
fn identification(password: Option<&str>, hash: Option<String>) -> String {
    match hash {
        Some(hash) => format!("IDENTIFIED BY PASSWORD {}", quote(&hash, '\'')),
        None => format!("IDENTIFIED BY {}", quote(password.unwrap_or_default(), '\'')),
    }
}

/// Quotes a string or an identifier for a session in the mode `NO_BACKSLASH_ESCAPES`.
fn quote(text: &str, delimiter: char) -> String {
    format!("{delimiter}{}{delimiter}", text.replace(delimiter, &format!("{delimiter}{delimiter}")))
}

/// Returns the directives that include the option files that the service provides.
fn include_directives(setup: &Setup<'_>) -> String {
    let is_option_path = |path: &&String| {
        ["/etc/my.cnf", "/etc/my.cnf.d", "/etc/mysql"].iter().any(|prefix| Path::new(path).starts_with(prefix))
    };
    let to_directive = |path: &String| {
        if setup.host_path(path).is_some_and(|source| source.is_dir()) {
            return Some(format!("!includedir {path}\n"));
        }
        (Path::new(path).extension()? == "cnf").then(|| format!("!include {path}\n"))
    };
    setup
        .service
        .mounts
        .keys()
        .chain(setup.service.files.keys())
        .filter(is_option_path)
        .filter_map(to_directive)
        .collect()
}
