services:
  root:
    build: .
    env_file: job.env
    volumes: ["./data:/data"]
  job:
    extends: root
    command: work
