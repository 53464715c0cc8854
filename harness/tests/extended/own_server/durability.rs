//! Every supported image restarts promptly, and keeps its acknowledged writes if it is configured for durability.

use netsplit_programs::application::images::supported_names;

use super::Project;
use crate::program::run_expecting_exit;

const SQL: &str = "setup.sql = 'CREATE TABLE items (id varchar(40))'
actions.add.sql = 'INSERT INTO items VALUES ({unique})'
eventually.kept = { sql = 'SELECT id FROM items', contains = 'add', within = '10s' }";
const REDIS: &str = "actions.add.redis = 'SADD items {unique}'
eventually.kept = { redis = 'SMEMBERS items', contains = 'add', within = '10s' }";
const GATEWAY: &str = "setup.get = 'http://gateway/'
actions.add.post = 'http://gateway/{unique}'
eventually.kept = { get = 'http://gateway/', contains = 'add', within = '10s' }";

/// Returns the Compose settings of an image, and the config that uses the server.
fn settings(image: &str) -> (&'static str, &'static str) {
    match image {
        "postgres" => ("environment: [POSTGRES_PASSWORD=test]", SQL),
        "mysql" | "mariadb" => ("environment: [MYSQL_ROOT_PASSWORD=test, MYSQL_DATABASE=shop]", SQL),
        "redis" | "valkey" => ("command: --appendonly yes --appendfsync always", REDIS),
        "mongo" | "rabbitmq" => ("", GATEWAY),
        "nats" => ("command: --jetstream --store_dir /data", GATEWAY),
        "nginx" => ("volumes: ['.:/usr/share/nginx/html']", "actions.add.get = 'http://db/main.py'"),
        _ => panic!("add the image `{image}` to this table"),
    }
}

#[test]
fn every_image_survives_a_kill_a_stop_and_a_power_loss() {
    // RabbitMQ's new files are durable only after the minute in which Linux writes them back.
    let faults = "fault = [
        { at = '82s', for = '1s', power-loss = 'db' },
        { at = '94s', for = '1s', crash = 'db' },
        { at = '106s', for = '1s', stop = 'db' },
    ]";
    for image in supported_names() {
        let (keys, config) = settings(image);
        let gateway = format!(
            "gateway: {{ image: python, command: /usr/bin/python3 -I /app/main.py {image}, volumes: ['.:/app'] }}"
        );
        let compose = format!(
            "services:\n  db: {{ image: {image}, {keys} }}\n  {}",
            if config == GATEWAY { &gateway } else { "" }
        );
        let project = Project::new(&format!(
            "compose = '.'\nstartup_timeout = '80s'\ntimeouts = []\nlocal_network = true\n{config}"
        ))
        .with_file("compose.yaml", &compose)
        .with_file("main.py", include_str!("durability.py"))
        // Debian's NATS 2.9 has no setting that syncs a message before its acknowledgment.
        .with_file("faults.toml", &faults.replace("power-loss", if image == "nats" { "crash" } else { "power-loss" }));
        let arguments = "run netsplit.toml --schedule faults.toml --duration 46s --rate 2 --clients 4 --no-shrink";
        run_expecting_exit(0, &mut project.netsplit(arguments));
        let history =
            netsplit_checker::formats::read(project.read("results/runs/latest/history.jsonl").as_bytes(), None);
        let history = history.unwrap().history;
        let writes = history.events().filter(|event| event.f == "add" && event.kind == netsplit_checker::Kind::Ok);
        for seconds in [80..82, 83..94, 95..106, 107..126] {
            assert!(writes.clone().any(|write| seconds.contains(&write.time.as_secs())), "{image} in {seconds:?}");
        }
    }
}
