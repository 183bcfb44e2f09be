# One server, in place of a redis or valkey image:
#   REDIS_PASSWORD=secret docker compose -f docs/examples/compose/server.yaml up
services:
  cache:
    build: {context: ../../.., dockerfile: cmd/package/Containerfile, target: shell}
    command: [redis-server, --appendonly, "yes"]
    environment:
      REDIS_PASSWORD: ${REDIS_PASSWORD:?choose a password}
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["data:/data"]
    mem_limit: 1g
    healthcheck:
      test: [CMD-SHELL, 'REDISCLI_AUTH="$$REDIS_PASSWORD" redis-cli ping | grep PONG']
      interval: 5s

volumes:
  data:
