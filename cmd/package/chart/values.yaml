# redis or memcached
engine: redis

# How many servers. Several of redis are a group that chooses its primary by itself (three or more, an odd number), or with shards a cluster.
# Several of memcached are nodes that clients share their keys among.
servers: 1

# Among how many primaries a cluster of redis shares its keys: 3 or more. The other servers are their replicas, so servers is a multiple of it.
shards: 1

# Build the image with cmd/package/Containerfile, and push it to where the cluster finds it.
image:
  repository: cachesrv
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# Any setting of docs/configuration.md. Write sizes as text.
settings:
  maxmemory: 75% # of the container's limit

# Password of redis's clients; empty: everybody in the cluster is served. A group needs one.
password: ""
# A second password that stays valid during a rotation. When password changes, helm upgrade keeps the old one of a group
# or a cluster until the next upgrade; set this to keep it longer, or where the chart is rendered by helm template.
previousPassword: ""
# Secret of the control port of a group or a cluster. Empty: generated at the installation and kept by upgrades.
groupSecret: ""
# Instead of these three, a Secret with the keys "password", "previous-password" (optional) and "group-secret".
existingSecret: ""

# The value of servers before a scale-in. It confirms that the surplus nodes of a cluster have been removed, and tells
# helm template, which cannot look it up, which members leave a group.
previousServers: 0

# How long a rolling update of a group or a cluster waits after a pod is ready. It should cover the TTL of the DNS cache.
minReadySeconds: 30

# A group is founded by its first server. Set this to true after that: should that server ever lose its disk, it joins again instead of founding another group.
founded: false

resources:
  limits: {memory: 1Gi}
  requests: {memory: 1Gi, cpu: 100m}

# Where redis keeps its data. Without it the data is gone with the pod.
storage:
  enabled: true
  size: 4Gi
  className: ""

service:
  type: ClusterIP
  annotations: {}

# Metrics for Prometheus at /metrics of this port, and health.
httpPort: 9121

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
