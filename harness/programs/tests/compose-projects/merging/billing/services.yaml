services:
  billing:
    build: { dockerfile: Dockerfile.billing }
    environment: [CURRENCY, SOURCE=$FROM_SHELL]
    volumes: ["./rates:/rates"]
