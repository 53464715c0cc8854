name: Shop-${FROM_SHELL}
services:
  interpolation:
    image: redis:${TAG}
    ports: ["${PORT:-6379}:6379"]
    environment:
      PLAIN: $PORT/${DERIVED}
      DEFAULTS: ${EMPTY:-a} ${EMPTY-b} ${UNSET-c} ${UNSET:-${ALSO_UNSET:-$PORT}}
      ALTERNATIVES: ${EMPTY:+a} ${EMPTY+b} ${UNSET+c} ${PORT:+d}
      REQUIRED: ${EMPTY?a}${PORT:?b}
      DOLLARS: $$PORT $$$PORT $ $1 a$
      BRACES: '${UNSET:-{"a":{"b":1}}} ${UNSET:-a}}'
      PROJECT: $COMPOSE_PROJECT_NAME
      $PORT: keys are not interpolated
  files:
    image: app
    env_file:
      - app.env
      - { path: raw.env, format: raw }
      - { path: absent.env, required: false }
    environment: [EXPLICIT=service, REMOVED, DERIVED, KEY_$PORT=a=b, BLANK=]
  scalars:
    image: app
    profiles: [tools]
    depends_on:
      inactive: { condition: service_started, required: false }
    environment:
      FLOAT: 1.10
      WHOLE: 2.0
      LARGE: 12345678.5
      EXPONENT: 1e30
      OCTAL: 0755
      NOT_OCTAL: 089
      HEX: 0x1F
      UNDERSCORE: 1_000
      VERSION: 1.2.3
      BOOLEAN: True
      WORD: yes
      QUOTED: "1.10"
      TAGGED: !!str 1.10
      NOTHING: ~
  inactive:
    image: app
    profiles: [other]
    env_file: absent.env
