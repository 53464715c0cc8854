include:
  - billing/services.yaml
x-defaults: &defaults
  image: app
  stop_signal: SIGINT
  environment: &environment
    A: base
    B: base
x-other: &other
  image: other
  working_dir: /other
services:
  web:
    <<: [*defaults, *other]
    build: ./web
    command: [serve, --fast]
    ports: ["80:80", 443]
    volumes: ["./a:/a", "./b:/b"]
    depends_on:
      worker: { condition: service_healthy }
    healthcheck: { test: [CMD, old], interval: 5s }
    extra_hosts: ["one:10.1.0.1"]
  worker:
    extends: { file: base/common.yaml, service: job }
    environment:
      <<: *environment
      B: worker
  cron:
    extends: worker
    command: !reset null
    environment: [C=cron]
  replaced:
    <<: *defaults
    ports: [1, 2]
    volumes: ["./a:/a"]
  removed: *defaults
