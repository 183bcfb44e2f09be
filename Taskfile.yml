# What can be done with this repository by name: `go run github.com/go-task/task/v3/cmd/task@v3.40.1 --list`.
version: "3"

vars:
  BIN: '{{.ROOT_DIR}}/bin/cachesrv'
  # Named so that a plain go build or go run leaves it out and is quick.
  PROFILE: '{{.ROOT_DIR}}/cmd/cachesrv/release.pgo'
  # What more than one goroutine meets in. The other packages are data structures and codecs, which these tests run through too.
  CONCURRENT: ./config/... ./core ./core/arena ./engine ./engine/certs ./engine/changelog ./engine/console/... ./engine/delivery ./engine/group/member ./engine/insight ./engine/monitoring ./engine/psync ./engine/sealed ./engine/sockets ./engine/uring ./engine/memcached/... ./engine/redis/acl ./engine/redis/aof ./engine/redis/persistence ./service ./service/metrics ./service/process ./service/subscriber
  # Likewise; its tests take the longest, and wait for half of that.
  REDIS: ./engine/redis
  # All others. Where the race detector looks, it runs the very tests of the plain build, which are not run twice.
  ALONE:
    sh: (go list ./cmd/... ./config/... ./core/... ./engine/... ./service/...; go list {{.CONCURRENT}} {{.REDIS}}) | sort | uniq -u | tr '\n' ' '
  # Whose tests keep data in the arena, or have one goroutine and leave the race detector out: for all others the tag changes nothing.
  ARENA: ./core ./core/arena ./core/deque ./core/dict ./core/rank ./core/sorted ./core/stream ./core/table ./engine ./engine/changelog ./engine/insight ./engine/memcached ./engine/redis ./engine/redis/aof ./engine/redis/persistence ./engine/redis/value
  # golangci-lint looks at what has been written since.
  RELEASED: 948d8e5

tasks:
  default:
    cmds: [task --list]
    silent: true

  test:
    desc: Install what the tests need and run all of them (the command in the README, and what CI runs)
    deps: [install]
    cmds:
      - task: lint
      - task: lint:new
      - task: build
        vars: {PGO: 'off'}
      # e2e/suite ends a single test that takes five minutes; a whole package may take as long as a busy machine needs.
      - >-
        go run ./e2e/suite
        'race=-vet=off -race -count=1 -timeout=60m {{.REDIS}}'
        --
        'race=-vet=off -race -count=1 -timeout=60m {{.CONCURRENT}}'
        'arenadebug=CGO_ENABLED=0 -vet=off -tags=arenadebug -count=1 -timeout=60m {{.ARENA}}'
        --
        'e2e=CGO_ENABLED=0 CACHESRV_BIN={{.BIN}} -vet=off -count=1 -p 2 -timeout=60m ./e2e/...'
        'unit=CGO_ENABLED=0 -vet=off -count=1 -timeout=60m {{.ALONE}}'

  install:
    desc: Install the servers and clients that the tests compare with
    cmds: [e2e/install.sh]

  build:
    desc: Build bin/cachesrv as it is released, by the profile in release.pgo; two minutes of a core the first time, a quarter of it with PGO=off
    vars:
      COMMIT: {sh: 'git describe --always --dirty --abbrev=12 --exclude="*" 2>/dev/null || true'}
    cmds: # a static program, as it is packed
      - 'CGO_ENABLED=0 go build -pgo={{.PGO | default .PROFILE}} -ldflags "-X github.com/cachesrv/cachesrv/config.Commit={{.COMMIT}}" -o {{.BIN}} ./cmd/cachesrv'

  package:
    desc: Write a .deb, an .rpm and a tarball for amd64 and arm64 to bin/packages; some minutes of a core, fewer with PGO=off
    cmds: ['go run ./cmd/package -pgo={{.PGO | default .PROFILE}}']

  package:test:
    desc: Install, upgrade, remove and purge the packages, and run the image, in directories of their own (part of e2e; needs root)
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -count=1 -v ./e2e/packages']

  chart:test:
    desc: The Helm chart against Helm's libraries and Kubernetes' types, which take two minutes to compile the first time
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=chart -count=1 -v -run Chart ./e2e/manual']

  unit:
    desc: Unit tests
    cmds: ['go run ./e2e/suite "unit=-pgo=off ./cmd/... ./config/... ./core/... ./engine/... ./service/..."']

  race:
    desc: Unit tests with the race detector
    cmds: ['go run ./e2e/suite "race=-pgo=off -race {{.CONCURRENT}} {{.REDIS}}"']

  arenadebug:
    desc: Tests of core and engine with poisoned and guarded memory blocks
    cmds: ['go run ./e2e/suite "arenadebug=-tags=arenadebug {{.ARENA}}"']

  e2e:
    desc: The real binary against real clients and real peers
    deps: [build]
    cmds: ['go run ./e2e/suite "e2e=CACHESRV_BIN={{.BIN}} -count=1 -p 1 ./e2e/..."']

  diff:
    desc: Random commands to our server and the originals (another run each time; CACHESRV_SEED repeats one, CACHESRV_DIFF_COMMANDS sets how many)
    deps: [build]
    cmds: ['CACHESRV_SEED=${CACHESRV_SEED:-random} CACHESRV_BIN={{.BIN}} go test -count=1 -v -run Differential ./e2e/diff']

  soak:
    desc: Five hundred clients of every kind for ten minutes; afterwards everything is given back
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} CACHESRV_SOAK=10m go test -count=1 -v -timeout 15m ./e2e/soak']

  terraform:test:
    desc: Terraform with Amazon's provider against the service, for some minutes; both have to be installed, as e2e/service/terraform_test.go says
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=terraform -count=1 -v -timeout 30m -run Terraform ./e2e/service']

  campaign:terraform:
    desc: Terraform with Amazon's provider against the service, for some minutes; installs both from conda-forge into TERRAFORM_DIR (1.3 GB)
    deps: [build]
    vars: {TERRAFORM_DIR: '{{.TERRAFORM_DIR | default "/opt/terraform"}}'}
    cmds:
      - e2e/install-terraform.sh {{.TERRAFORM_DIR}}
      - PATH={{.TERRAFORM_DIR}}/bin:$PATH TF_CLI_CONFIG_FILE={{.TERRAFORM_DIR}}/terraformrc CACHESRV_BIN={{.BIN}} go test -tags=terraform -count=1 -v -timeout 30m -run Terraform ./e2e/service

  campaign:simulation:
    desc: 20,000 schedules of faults against groups and clusters in virtual time, in one process for each CPU; about 75 CPU-minutes (CACHESRV_SEED begins elsewhere)
    cmds:
      - CGO_ENABLED=0 go test -c -o bin/simulation.test ./e2e/internal/simulation
      - >-
        seq "${CACHESRV_SEED:-1}" 500 $((${CACHESRV_SEED:-1} + 19999)) |
        xargs -P "$(nproc)" -I % env CACHESRV_SEED=% CACHESRV_SCHEDULES=500 bin/simulation.test -test.v

  campaign:upgrade:
    desc: Rolling upgrades of a group and a cluster from release 6d62e048 under writes, in async and sync mode, followed by a failover
    deps: [build]
    cmds:
      - |
        released=$(mktemp -d) && trap 'rm -rf "$released"' EXIT
        git archive 6d62e048 | tar -x -C "$released"
        (cd "$released" && CGO_ENABLED=0 go build -pgo=off -o cachesrv-released ./cmd/cachesrv)
        CACHESRV_RELEASED_BIN="$released/cachesrv-released" CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -p 1 -v -timeout 30m -run TestRollingUpgrade ./e2e/group ./e2e/cluster

  campaign:powercut:
    desc: A hundred thousand power cuts of the append-only file, a thousand restarts of the whole engine, every change of the disk failing once (CACHESRV_SEED begins elsewhere)
    cmds:
      - CACHESRV_CUTS=100000 go test -count=1 -v -timeout 30m -run PowerCuts ./engine/redis/aof
      - CACHESRV_CUTS=100000 go test -count=1 -v -timeout 30m -run 'TestF2Engine|TestF3' ./engine/redis

  campaign:kill:
    desc: A thousand kills each with appendfsync always, everysec and encrypted, and a thousand orderly ends, in load, rewrites and snapshots
    deps: [build]
    cmds: ["CACHESRV_KILLS=1000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestF1Kill$|TestF1KillEncrypted|TestF16Storm' ./e2e/faults"]

  campaign:replication:
    desc: A link cut every 200 ms a thousand times under 30,000 writes a second, roles changed a thousand times, a hundred kills in full copies and in the stream, and how long Sentinels take to replace a killed primary
    deps: [build]
    cmds:
      - 'CACHESRV_BREAKS=1000 CACHESRV_WRITES=30000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run TestF13Flap ./e2e/replication'
      - 'CACHESRV_BREAKS=1000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run TestF13 -skip TestF13Flap ./e2e/replication'
      - "CACHESRV_BREAKS=100 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestF4|TestF16Storm|TestMemcachedReplica$' ./e2e/replication"
      - 'CACHESRV_FAILOVERS=20 CACHESRV_BIN={{.BIN}} go test -tags=measure -count=1 -v -timeout 30m -run TestFailoverTime ./e2e/replication'

  campaign:cluster:
    desc: Slots that move while nodes are killed, at each of the thirty steps and nodes that there are
    deps: [build]
    cmds: ["CACHESRV_KILLS=60 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 30m -run TestF5 ./e2e/cluster"]

  campaign:failover:
    desc: Two hundred histories of clients through faults of every kind, checked, and a hundred killed primaries, some with the Raft leader, and how long there was none (part of it needs root; CACHESRV_HISTORY=30 has a history last half a minute)
    deps: [build]
    cmds: ["CACHESRV_SEED=${CACHESRV_SEED:-random} CACHESRV_HISTORIES=200 CACHESRV_FAILOVERS=100 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestHistories|TestKilledPrimaries' ./e2e/group"]

  campaign:scripts:
    desc: A million random Lua programs, and as many scripts of a line, compared with redis-server (CACHESRV_SEED draws others)
    deps: [build]
    cmds: ["CACHESRV_SCRIPTS=1000000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestLuaPrograms|TestScriptsAtRandom' ./e2e/diff"]

  campaign:hosts:
    desc: A service on several hosts, each with a network of its own; hosts come, are lost, stay away and come back, also in the middle of everything that takes a while, as often as CACHESRV_LOSSES says (part of it belongs to e2e; needs root)
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -timeout 60m ./e2e/hosts']

  fuzz:
    desc: Every fuzz target for ten seconds
    cmds: [e2e/fuzz.sh 10s]

  profile:
    desc: Write cmd/cachesrv/release.pgo anew, the profile by which the program is compiled
    cmds: [cmd/cachesrv/profile.sh]

  lint:
    desc: Formatting, and vet; lint:new looks at new code with more rules
    env: {CGO_ENABLED: 0} # as most tests and the program, so that everything is compiled once
    cmds:
      - test -z "$(gofmt -l .)" || { gofmt -l .; exit 1; }
      - go vet -pgo=off ./... # once for all tests, each stage of which would look at every dependency again
      - go vet -pgo=off -tags=arenadebug ./core/arena
      - go vet -pgo=off -tags=measure,campaign ./e2e/replication ./e2e/hosts ./e2e/group ./e2e/cluster
      - go vet -pgo=off -tags=terraform ./e2e/service

  lint:new:
    desc: golangci-lint on the lines written since the release; where e2e/install.sh could not install it, the first run compiles it, for some minutes
    env: {GOFLAGS: -pgo=off, CGO_ENABLED: 0}
    cmds:
      - |
        if ! git cat-file -e {{.RELEASED}}^{commit} 2>/dev/null; then
          echo "golangci-lint: commit {{.RELEASED}} is not here (a shallow clone, or no clone at all), so new code cannot be told from old: nothing is looked at"
          exit 0
        fi
        lint=/opt/golangci-lint/bin/golangci-lint
        [ -x "$lint" ] || lint="go run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2"
        $lint run --new-from-rev={{.RELEASED}} ./...

  bench:hitratio:
    desc: Replay the recorded traces at 5 to 50 % of their keys, and hold the adaptive policy to its promise (CACHESRV_TRACES names their folder)
    cmds: ["go test ./core/evict/sim -run '^$' -bench Table -benchtime 1x -timeout 60m"]

  bench:speed:
    desc: Operations per second and per server-CPU-second beside redis-server and memcached
    deps: [build]
    cmds:
      - '{{.BIN}} bench --spawn redis,/usr/bin/redis-server --connections 50 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn redis,/usr/bin/redis-server --connections 50 --pipeline 16 --ratio 1:10 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn memcached,/usr/bin/memcached --connections 50 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn memcached,/usr/bin/memcached --connections 50 --pipeline 16 --ratio 1:10 --duration 5s --rounds 3'

  bench:protocols:
    desc: The meta and binary protocols beside memcached, and reads of a hundred keys over all three
    deps: [build]
    cmds:
      - for: [meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --connections 50 --duration 3s --rounds 3'
      - for: [meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --connections 50 --pipeline 16 --ratio 1:10 --duration 3s --rounds 3'
      - for: [text, meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --multi 100 --ratio 0:1 --connections 50 --duration 3s --rounds 3'

  bench:types:
    desc: Every workload on the Redis data types, beside redis-server
    deps: [build]
    cmds: ['{{.BIN}} bench --spawn /usr/bin/redis-server,redis --pipeline 16 --workload all --duration 1s --rounds 5']

  bench:types-memory:
    desc: Memory that big and small collections of a million items add, beside redis-server
    deps: [build]
    cmds: ['{{.BIN}} bench memory --spawn /usr/bin/redis-server,redis --shape all']

  bench:memory:
    desc: Memory that a million keys add, and what is left of it after overwriting them
    deps: [build]
    cmds: ['{{.BIN}} bench memory --spawn redis,/usr/bin/redis-server']

  bench:expire:
    desc: A million keys due in the same second
    deps: [build]
    cmds: ['{{.BIN}} bench expire --spawn redis,/usr/bin/redis-server']

  bench:maxmemory:
    desc: A write flood at the memory limit
    deps: [build]
    cmds: ['{{.BIN}} bench maxmemory --spawn redis,/usr/bin/redis-server']

  bench:hitratio-servers:
    desc: Hit ratio beside memcached on traces that go over the network, with memory for 10 and 50 % of the data
    deps: [build]
    cmds: ['{{.BIN}} bench --spawn /usr/bin/memcached,memcached --workload hitratio']

  bench:churn:
    desc: How much of a full cache holds live data when the values change their sizes
    deps: [build]
    cmds: ['{{.BIN}} bench churn --spawn memcached,/usr/bin/memcached']

  bench:restart:
    desc: Starting with a snapshot and with an append-only file of a million keys
    deps: [build]
    cmds: ['{{.BIN}} bench restart --spawn /usr/bin/redis-server,redis --data strings,hashes']

  bench:saving:
    desc: What a snapshot in the background costs, and what clients see of it
    deps: [build]
    cmds: ['{{.BIN}} bench saving --spawn /usr/bin/redis-server,redis']

  bench:idle:
    desc: What ten thousand idle connections cost
    deps: [build]
    cmds: ['{{.BIN}} bench idle --spawn redis,/usr/bin/redis-server']

  docs:
    desc: Write the generated parts of docs anew
    cmds:
      - go test ./config -run Reference -update
      - go test ./engine/redis -run Reference -update
      - go test ./engine/memcached -run Docs -update
