//! The `postgres` image.

use super::{Image, ImageError, Setup};
use crate::config_types::{DatabaseAccess, DatabaseProtocol, HealthCheck};

pub(super) const POSTGRES: Image = Image {
    name: "postgres",
    variants: &["postgresql", "postgis", "pgvector", "timescaledb", "timescaledb-ha", "pgautoupgrade"],
    servers: &["postgres"],
    tools: &["psql"],
    preferred_dir: Some("/usr/lib/postgresql/{major}/bin"),
    products: &["PostgreSQL"],
    version_command: (None, "--version"),
    install: "`apt-get install postgresql` or `micromamba install -c conda-forge postgresql`",
    package: Some("postgresql"),
    script: Some(include_str!("postgres.sh")),
    data_dirs: &["/var/lib/postgresql", DATA_DIR, "/var/lib/postgresql/data/pgdata"],
    bitnami_variables: &[
        ("POSTGRESQL_USERNAME", "POSTGRES_USER"),
        ("POSTGRESQL_USER", "POSTGRES_USER"),
        ("POSTGRESQL_PASSWORD", "POSTGRES_PASSWORD"),
        ("POSTGRESQL_DATABASE", "POSTGRES_DB"),
        ("POSTGRESQL_INITDB_ARGS", "POSTGRES_INITDB_ARGS"),
        ("POSTGRESQL_PORT_NUMBER", "PGPORT"),
    ],
    configure,
};

const DATA_DIR: &str = "/var/lib/postgresql/data";

/// The signal for a fast shutdown, which does not wait for clients to disconnect.
const SIGINT: i32 = 2;

/// The arguments with which `docker_process_sql` runs `psql`.
const PSQL_ARGUMENTS: &str =
    r#"set -- -X -v ON_ERROR_STOP=1 --no-password --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" "$@""#;

fn configure(setup: &mut Setup<'_>) -> Result<(), ImageError> {
    if !setup.is_server() {
        return Ok(());
    }
    let user = setup.secret("POSTGRES_USER")?.unwrap_or_else(|| "postgres".to_owned());
    let password = setup.secret("POSTGRES_PASSWORD")?;
    let database = setup.secret("POSTGRES_DB")?.unwrap_or_else(|| user.clone());
    if password.is_none() && setup.variable("ALLOW_EMPTY_PASSWORD").is_some() {
        setup.default_variable("POSTGRES_HOST_AUTH_METHOD", "trust");
    }
    if setup.runs_entry_script()
        && password.is_none()
        && setup.variable("POSTGRES_HOST_AUTH_METHOD").is_none_or(|method| method != "trust")
    {
        let alternative = ("POSTGRES_HOST_AUTH_METHOD", "trust");
        return Err(ImageError::MissingPassword { variable: "POSTGRES_PASSWORD", alternative });
    }
    let initdb_arguments = setup.secret("POSTGRES_INITDB_ARGS")?;
    let extension = match setup.reference.repository {
        "postgis" => Some("postgis"),
        "timescaledb" | "timescaledb-ha" => Some("timescaledb"),
        _ => None,
    };
    setup.service.stop_signal.get_or_insert(SIGINT);
    setup.service.directories.push("/var/run/postgresql".to_owned());
    setup.default_variable("PGDATA", DATA_DIR);
    setup.define("POSTGRES_USER", Some(&user));
    setup.define("POSTGRES_PASSWORD", password.as_deref());
    setup.define("POSTGRES_DB", Some(&database));
    setup.define("initdb_arguments", initdb_arguments.as_deref());
    setup.define("extension", extension);
    setup.wrap("docker_process_sql", &["psql"], PSQL_ARGUMENTS);
    let port = setup.listen_on(setup.option(&["-p", "--port", "port"]).or_else(|| setup.variable("PGPORT")), 5432)?;
    // The server listens before it has finished its recovery.
    setup.service.health_check.get_or_insert_with(|| HealthCheck {
        command: ["pg_isready", "-q", "-h", "127.0.0.1", "-p", &port.to_string(), "-U", &user, "-d", "postgres"]
            .map(str::to_owned)
            .to_vec(),
        interval_ms: 250,
        timeout_ms: 5000,
    });
    let protocol = DatabaseProtocol::Postgres;
    setup.service.database = Some(DatabaseAccess { protocol, port, user: Some(user), password, name: Some(database) });
    Ok(())
}
