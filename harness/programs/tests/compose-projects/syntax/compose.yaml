version: "3.8"
services:
  comment:
    image: redis
    command: >
      redis-server --requirepass #x --save "" a\ b 'c "d"' "e\"f" $$(date +%s)
    entrypoint: ""
    container_name: store
    hostname: cache
    networks:
      back: { aliases: [primary], ipv4_address: 172.28.0.11 }
    scale: 1
    healthcheck: { disable: true }
  operator:
    image: app
    command: migrate 2>log && serve
    links: ["comment:database", flow]
    volumes_from: ["mounts:ro"]
    deploy: { replicas: 3 }
    stop_grace_period: 1m30.5s
  flow:
    image: app
    command: [
    "sh", "-c",
      "echo",
    ]
    entrypoint: "sh -c 'one
    two
    three'"
    healthcheck:
      test: ["CMD-SHELL", "true"]
      timeout: 500ms
      retries: "3"
    ports:
      - 3000-3002
      - 22:22
      - 127.0.0.1:8001:8001
      - 127.0.0.1::5000
      - "[::1]:6001:6001"
      - 9090-9091:8080-8081
      - 7000-7005:70
      - 53:53/udp
      - { target: 81, published: "8081" }
  mounts:
    build:
      dockerfile_inline: |
        FROM alpine
    tmpfs: /cache:size=1m
    volumes:
      - /anonymous
      - data:/data/:ro
      - .:/code
      - ../merging:/up:cached
      - ~/.config:/config
      - { type: bind, source: ./long, target: /long }
      - { type: tmpfs, target: /memory }
    secrets: [password, { source: token, target: renamed }]
    configs: [{ source: settings, target: /etc/app.conf }]
networks:
  back: { ipam: { config: [{ subnet: 172.28.0.0/24 }] } }
volumes:
  data:
secrets:
  password: { file: ./password.txt }
  token: { environment: FROM_SHELL }
configs:
  settings: { content: "mode=$FROM_SHELL" }
