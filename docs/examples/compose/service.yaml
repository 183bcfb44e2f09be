# The ElastiCache-compatible service. Other containers reach its caches at the host "caches":
#   docker compose -f docs/examples/compose/service.yaml up --wait
#   docker compose -f docs/examples/compose/service.yaml exec caches cachesrv aws elasticache create-replication-group \
#     --replication-group-id shop --replication-group-description sessions --engine redis --cache-node-type cache.t4g.micro
# For clients outside Compose, advertise the name of this machine instead, and uncomment the ports.
services:
  caches:
    build: {context: ../../.., dockerfile: cmd/package/Containerfile, target: shell}
    # The nodes end with the container, so the service has to stop them cleanly first.
    command: [service, --dir=/data/service, --advertise=caches, --advertise-ports=20000-20049, --stop-caches]
    init: true
    stop_grace_period: 10m
    restart: unless-stopped
    # ports: ["20000-20049:20000-20049"]
    volumes: ["data:/data"]
    healthcheck:
      test: [CMD-SHELL, cachesrv aws elasticache describe-hosts]
      interval: 5s

volumes:
  data:
