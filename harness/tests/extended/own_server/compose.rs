//! Runs an application from its Compose file, with the config that `netsplit init` writes.

use super::{Project, require_package};
use crate::program::run_expecting_exit;

const COMPOSE: &str = "
services:
  web:
    build: web
    ports: ['80:${PORT}']
    environment: [PORT]
    secrets: [password]
    depends_on: [store]
  store:
    image: redis:7
    networks: { default: { aliases: [primary] } }
  admin:
    image: adminer
secrets:
  password: { file: password.txt }
";

const OVERRIDE: &str = "services: { store: { command: 'redis-server --requirepass #x --port 7000' } }";

const DOCKERFILE: &str = r#"
FROM python:3-slim
WORKDIR /code
COPY . .
RUN mkdir -p /var/lib/web
ENV STORE=primary
CMD ["/usr/bin/python3", "-I", "-S", "server.py"]
"#;

/// Logs in to Redis and writes a file before it serves its working directory.
const SERVER: &str = r#"
import http.server, os, socket, socketserver
store = socket.create_connection((os.environ["STORE"], 7000))
store.sendall(b"AUTH %s\r\n" % open("/run/secrets/password", "rb").read())
assert store.recv(100) == b"+OK\r\n"
open("/var/lib/web/started", "w").close()
socketserver.TCPServer(("", int(os.environ["PORT"])), http.server.SimpleHTTPRequestHandler).serve_forever()
"#;

#[test]
fn the_config_of_init_runs_unmodified_and_replays_without_the_compose_file() {
    require_package("/usr/bin/python3", "python3");
    require_package("/usr/bin/redis-server", "redis-server");
    let project = Project(tempfile::tempdir().expect("a temporary directory can be created"))
        .with_file("compose.yaml", COMPOSE)
        .with_file("compose.override.yaml", OVERRIDE)
        .with_file(".env", "PORT=8123")
        .with_file("password.txt", "#x")
        .with_file("web/Dockerfile", DOCKERFILE)
        .with_file("web/server.py", SERVER);
    let output = run_expecting_exit(0, project.netsplit("init").env_remove("PORT")).stdout;
    assert!(output.contains("service store: Redis"), "{output}");
    run_expecting_exit(0, project.run_command("").env_remove("PORT"));
    assert!(project.read("runs/latest/history.jsonl").contains("\"ok\""));
    for name in ["compose.yaml", "compose.override.yaml", ".env"] {
        std::fs::remove_file(project.0.path().join(name)).expect("the file exists");
    }
    run_expecting_exit(0, &mut project.netsplit("replay runs/latest"));
}
