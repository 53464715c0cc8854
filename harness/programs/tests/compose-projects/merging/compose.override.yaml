services:
  web:
    build: { target: dev, args: [MODE=dev, FROM_SHELL, UNSET] }
    command: serve --reload
    environment: [B=override, A]
    ports: ["80:80", "8080:80"]
    volumes: ["./c:/b"]
    depends_on: [billing, worker]
    healthcheck: { test: new }
    extra_hosts: { two: 10.1.0.2 }
  replaced:
    ports: !override [3]
    volumes: !reset []
    environment: { A: !reset null }
  removed: !reset null
  billing:
    environment: { OVERRIDDEN: "true" }
