services:
  web:
    build: .
    expose: [8000]
    deploy: { replicas: 2 }
    depends_on: [db, cache]
    environment:
      CHECK_CACHE: ${CHECK_CACHE:-on}
      ATOMIC_CLAIMS: ${ATOMIC_CLAIMS:-on}
  db:
    image: postgres
    command: -c synchronous_commit=${SYNCHRONOUS_COMMIT:-on}
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql"]
    environment:
      POSTGRES_HOST_AUTH_METHOD: trust
  cache:
    image: redis
