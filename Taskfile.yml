# What can be done with this repository by name: `go run github.com/go-task/task/v3/cmd/task@v3.40.1 --list`.
version: "3"

vars:
  BIN: '{{.ROOT_DIR}}/bin/cachesrv'
  # Named so that a plain go build or go run leaves it out and is quick.
  PROFILE: '{{.ROOT_DIR}}/cmd/cachesrv/release.pgo'
  # Every package with unit tests. Those of ./engine/redis take the longest and often wait, so CI runs them in parallel with the rest.
  UNIT: ./cmd/... ./config/... ./core/... ./engine/... ./internal/... ./service/...
  # Every build tag in the module; lint:platforms fails on a file whose tag is missing here.
  TAGS: arenadebug,campaign,chart,measure,profile,terraform
  # A command that prints the directories with files that TAGS exclude, which the linters check again without tags.
  UNTAGGED: >-
    grep -rlE --include='*.go' --exclude-dir=node_modules '^//go:build.*!({{.TAGS | replace "," "|"}})' . | xargs -n 1 dirname | sort -u
  # golangci-lint looks at what has been written since.
  RELEASED: 948d8e5
  # The releases whose Go API must keep working, and from which a rolling upgrade must work.
  RELEASES: 6d62e048 bdc31c0f
  LAST_RELEASE: '{{splitList " " .RELEASES | last}}'
  # One short case each of four campaigns, which CI runs too.
  SHORT_CAMPAIGNS: ^TestRollingUpgrade$/^async--save|^TestLostQuorum$|^TestServerlessSharding$|^TestGlobalForcedFailover$/one-shard

tasks:
  default:
    cmds: [task --list]
    silent: true

  test:
    desc: Install the test dependencies and run all tests (what CI runs)
    deps: [install, compile] # at the same time: installing mostly waits for the network
    cmds:
      # The linters get the CPU time that the tests leave while they wait.
      # e2e/suite ends a single test that takes five minutes; a whole package may take as long as a busy machine needs.
      - |
        set -euo pipefail
        others=$(e2e/stage-packages.sh race {{.UNIT}} | grep -v '/engine/redis$' | xargs)
        arena=$(e2e/stage-packages.sh arenadebug {{.UNIT}} | xargs)
        race='CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 -vet=off -race -count=1 -timeout=60m'
        lint=$(mktemp -d) && trap 'rm -rf "$lint"' EXIT
        { nice -n 19 {{shellQuote .TASK_EXE}} lint lint:new lint:api lint:platforms >"$lint/log" 2>&1 && touch "$lint/passed"; } &
        status=0
        CGO_ENABLED=0 go run ./e2e/suite \
          "race=$race ./engine/redis" \
          "arenadebug=-vet=off -tags=arenadebug -count=1 -timeout=60m $arena" \
          -- \
          "race=$race $others" \
          'campaigns=CACHESRV_BIN={{.BIN}} CACHESRV_RELEASED_BIN={{.BIN}}-{{.LAST_RELEASE}} -vet=off -tags=campaign -count=1 -p 1 -timeout=60m -run={{.SHORT_CAMPAIGNS}} ./e2e/group ./e2e/cluster ./e2e/hosts ./e2e/service' \
          -- \
          'e2e=CACHESRV_BIN={{.BIN}} -vet=off -tags=chart -count=1 -p 2 -timeout=60m ./e2e/...' || status=1
        wait || status=1
        cat "$lint/log"
        [ -e "$lint/passed" ] && exit $status

  compile:
    internal: true # the part of test that needs nothing installed; it must not walk e2e/node, where npm is writing
    env: {GOGC: 400}
    cmds:
      - task: build
        vars: {PGO: 'off'}
      - e2e/need-commit.sh {{.LAST_RELEASE}} e2e/build-release.sh {{.LAST_RELEASE}} {{.BIN}}-{{.LAST_RELEASE}}
      # With go-redis, which both race stages would otherwise compile at the same time.
      - CGO_ENABLED=1 go build -race {{.UNIT}} github.com/redis/go-redis/v9

  install:
    desc: Install the reference servers and clients that the tests use
    cmds: [e2e/install.sh]

  build:
    desc: Build bin/cachesrv as released, optimized with release.pgo (two CPU-minutes the first time, a quarter of that with PGO=off)
    vars:
      COMMIT: {sh: 'git describe --always --dirty --abbrev=12 --exclude="*" 2>/dev/null || true'}
    cmds: # a static program, as it is packed
      - 'CGO_ENABLED=0 go build -pgo={{.PGO | default .PROFILE}} -ldflags "-X github.com/cachesrv/cachesrv/config.Commit={{.COMMIT}}" -o {{.BIN}} ./cmd/cachesrv'

  package:
    desc: Build a .deb, an .rpm and a tarball for amd64 and arm64 in bin/packages (several CPU-minutes, less with PGO=off)
    cmds: ['go run ./cmd/package -pgo={{.PGO | default .PROFILE}}']

  package:test:
    desc: Install, upgrade, remove and purge the packages, and run the image, in isolated directories (part of e2e; needs root)
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -count=1 -v ./e2e/packages']

  chart:test:
    desc: Test the Helm chart with helm and the Kubernetes types (part of test)
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=chart -count=1 -v -run Chart ./e2e/manual']

  unit:
    desc: Unit tests
    cmds: ['go run ./e2e/suite "unit=-pgo=off {{.UNIT}}"']

  race:
    desc: Unit tests with the race detector
    cmds: ['go run ./e2e/suite "race=-pgo=off -race {{.UNIT}}"']

  arenadebug:
    desc: Unit tests with poisoned and guarded memory blocks
    cmds: ['go run ./e2e/suite "arenadebug=-tags=arenadebug $(e2e/stage-packages.sh arenadebug {{.UNIT}})"']

  e2e:
    desc: End-to-end tests of the binary with real clients and servers
    deps: [build]
    cmds: ['go run ./e2e/suite "e2e=CACHESRV_BIN={{.BIN}} -count=1 -p 1 ./e2e/..."']

  diff:
    desc: Compare replies to random commands with the reference servers (CACHESRV_SEED repeats a run, CACHESRV_DIFF_COMMANDS sets the count)
    deps: [build]
    cmds: ['CACHESRV_SEED=${CACHESRV_SEED:-random} CACHESRV_DIFF_COMMANDS=${CACHESRV_DIFF_COMMANDS:-200000} CACHESRV_BIN={{.BIN}} go test -count=1 -v -run Differential ./e2e/diff']

  soak:
    desc: Run 500 mixed clients for ten minutes, then check that all resources are released
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} CACHESRV_SOAK=10m go test -count=1 -v -timeout 15m ./e2e/soak']

  terraform:test:
    desc: Test the service with Terraform and the AWS provider (several minutes; install both as described in e2e/service/terraform_test.go)
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=terraform -count=1 -v -timeout 90m -run Terraform ./e2e/service']

  campaign:terraform:
    desc: Install Terraform and the AWS provider from conda-forge into TERRAFORM_DIR (1.3 GB), and test the service with them (up to an hour)
    deps: [build]
    vars: {TERRAFORM_DIR: '{{.TERRAFORM_DIR | default "/opt/terraform"}}'}
    cmds:
      - e2e/install-terraform.sh {{.TERRAFORM_DIR}}
      - PATH={{.TERRAFORM_DIR}}/bin:$PATH TF_CLI_CONFIG_FILE={{.TERRAFORM_DIR}}/terraformrc CACHESRV_BIN={{.BIN}} go test -tags=terraform -count=1 -v -timeout 30m -run Terraform ./e2e/service

  campaign:serverless:
    desc: Fill a serverless cache to 2 GB and empty it, shard it and move it under load, and crash the controller after each step (8 GB of memory and disk; moving needs root)
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -p 1 -count=1 -v -timeout 30m -run Serverless ./e2e/service ./e2e/hosts ./service/internal/controller']

  campaign:modules:
    desc: Test the service with terraform-aws-modules/elasticache, checked out in MODULE, and with a CloudWatch exporter that is built from source (several minutes)
    deps: [build]
    requires: {vars: [MODULE]}
    vars: {TERRAFORM_DIR: '{{.TERRAFORM_DIR | default "/opt/terraform"}}'}
    cmds:
      - e2e/install-terraform.sh {{.TERRAFORM_DIR}}
      - GOBIN={{.TERRAFORM_DIR}}/bin go install github.com/prometheus-community/yet-another-cloudwatch-exporter/cmd/yace@v0.64.0
      - PATH={{.TERRAFORM_DIR}}/bin:$PATH TF_CLI_CONFIG_FILE={{.TERRAFORM_DIR}}/terraformrc CACHESRV_BIN={{.BIN}} ELASTICACHE_MODULE={{.MODULE}} go test -tags=terraform -count=1 -v -timeout 30m -run 'TestModule|TestExporter' ./e2e/service

  campaign:simulation:
    desc: Simulate 20,000 fault schedules against groups and clusters in virtual time, one process per CPU (about 90 CPU-minutes; CACHESRV_SEED sets the first seed)
    cmds:
      - CGO_ENABLED=0 go test -c -o bin/simulation.test ./e2e/internal/simulation
      - >-
        seq "${CACHESRV_SEED:-1}" 500 $((${CACHESRV_SEED:-1} + 19999)) |
        xargs -P "$(nproc)" -I % env CACHESRV_SEED=% CACHESRV_SCHEDULES=500 bin/simulation.test -test.v

  campaign:memory:
    desc: Run every costly command from 16 clients against a nearly full server of 128 MB, and print the peak memory beside Valkey's (a short form is part of e2e)
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -timeout 30m ./e2e/memory']

  campaign:search:
    desc: Compare 10,000 random queries and aggregations with RediSearch 2.10, whose module is at MODULE
    deps: [install, build]
    requires: {vars: [MODULE]}
    cmds: ['REDISEARCH_MODULE={{.MODULE}} CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -timeout 30m ./e2e/search']

  campaign:global:
    desc: Simulate a crash at every step of each operation of a global datastore, and 2,000 random schedules of requests and faults in three regions
    cmds: ['CACHESRV_SCHEDULES=2000 go test -count=1 -timeout 30m ./service/internal/global']

  campaign:upgrade:
    desc: Rolling upgrades of a group and a cluster from each release under writes, in async and sync mode, followed by a failover
    deps: [build]
    cmds:
      - for: {var: RELEASES}
        cmd: |
          e2e/build-release.sh {{.ITEM}} {{.BIN}}-{{.ITEM}} &&
            CACHESRV_RELEASED_BIN={{.BIN}}-{{.ITEM}} CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -p 1 -v -timeout 30m -run TestRollingUpgrade ./e2e/group ./e2e/cluster

  campaign:powercut:
    desc: Simulate 100,000 power failures of the append-only file, 1,000 engine restarts, and a failure of each disk operation (CACHESRV_SEED sets the first seed)
    cmds:
      - CACHESRV_CUTS=100000 go test -count=1 -v -timeout 30m -run PowerCuts ./engine/redis/aof
      - CACHESRV_CUTS=100000 go test -count=1 -v -timeout 30m -run 'TestF2Engine|TestF3' ./engine/redis

  campaign:kill:
    desc: Kill the server 1,000 times each with appendfsync always, everysec and encryption, and shut it down cleanly 1,000 times, during load, rewrites and snapshots
    deps: [build]
    cmds: ["CACHESRV_KILLS=1000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestF1Kill$|TestF1KillEncrypted|TestF16Storm' ./e2e/faults"]

  campaign:events:
    desc: Expire 1,000,000 keys in a sync group whose primary is killed five times, and find each in the event stream exactly once
    deps: [build]
    cmds: ['CACHESRV_EXPIRIES=1000000 CACHESRV_FAILOVERS=5 CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -timeout 30m -run TestEventsExactlyOnce ./e2e/group']

  campaign:replication:
    desc: Cut the replication link 1,000 times (every 200 ms, at 30,000 writes per second), switch roles 1,000 times, kill servers 100 times during full syncs and streaming, and time Sentinel failovers
    deps: [build]
    cmds:
      - 'CACHESRV_BREAKS=1000 CACHESRV_WRITES=30000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run TestF13Flap ./e2e/replication'
      - 'CACHESRV_BREAKS=1000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run TestF13 -skip TestF13Flap ./e2e/replication'
      - "CACHESRV_BREAKS=100 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestF4|TestF16Storm|TestMemcachedReplica$' ./e2e/replication"
      - 'CACHESRV_FAILOVERS=20 CACHESRV_BIN={{.BIN}} go test -tags=measure -count=1 -v -timeout 30m -run TestFailoverTime ./e2e/replication'

  campaign:cluster:
    desc: Kill nodes during slot migration, in each of the 30 combinations of step and node
    deps: [build]
    cmds: ["CACHESRV_KILLS=60 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 30m -run TestF5 ./e2e/cluster"]

  campaign:failover:
    desc: Check 200 client histories under mixed faults, and time 100 failovers after killing the primary, some with the Raft leader (partly needs root; CACHESRV_HISTORY=30 runs each history for 30 seconds)
    deps: [build]
    cmds: ["CACHESRV_SEED=${CACHESRV_SEED:-random} CACHESRV_HISTORIES=200 CACHESRV_FAILOVERS=100 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestHistories|TestKilledPrimaries' ./e2e/group"]

  campaign:scripts:
    desc: Compare a million random Lua programs and a million one-line scripts with redis-server (CACHESRV_SEED selects others)
    deps: [build]
    cmds: ["CACHESRV_SCRIPTS=1000000 CACHESRV_BIN={{.BIN}} go test -count=1 -v -timeout 90m -run 'TestLuaPrograms|TestScriptsAtRandom' ./e2e/diff"]

  campaign:hosts:
    desc: Test a multi-host service, one network per host, while hosts join, fail and return, also during long operations (CACHESRV_LOSSES sets the count; partly in e2e; needs root)
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -timeout 60m ./e2e/hosts']

  campaign:regions:
    desc: Test global datastores at a round trip of 100 ms, measuring lag and failovers (20 minutes; CACHESRV_LOAD and CACHESRV_OUTAGE set durations of over a minute, such as 1h)
    deps: [build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -p 1 -v -timeout 3h -run TestGlobal ./e2e/service ./e2e/hosts']

  campaign:image:
    desc: Run the image with a shell as the Compose example does, in an isolated directory (needs root)
    deps: [install, build]
    cmds: ['CACHESRV_BIN={{.BIN}} go test -tags=campaign -count=1 -v -run ShellImage ./e2e/packages']

  fuzz:
    desc: Run every fuzz target for ten seconds
    cmds: [e2e/fuzz.sh 10s]

  profile:
    desc: Regenerate cmd/cachesrv/release.pgo, the profile for profile-guided optimization
    cmds: [cmd/cachesrv/profile.sh]

  lint:
    desc: Check formatting and run go vet; lint:new applies more rules to new code
    env: {CGO_ENABLED: 0, GOGC: 400} # as most tests and the program, so that everything is compiled once
    cmds:
      - test -z "$(gofmt -l .)" || { gofmt -l .; exit 1; }
      - go vet -pgo=off -tags={{.TAGS}} ./... # once for all tests, each stage of which would look at every dependency again
      - go vet -pgo=off $({{.UNTAGGED}})

  lint:new:
    desc: Run golangci-lint on lines changed since the release (if e2e/install.sh could not install it, the first run compiles it, which takes minutes)
    env: {CGO_ENABLED: 0, GOGC: 400}
    cmds:
      - |
        lint=/opt/golangci-lint/bin/golangci-lint
        [ -x "$lint" ] || lint="go run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2"
        e2e/need-commit.sh {{.RELEASED}} $lint run --new-from-rev={{.RELEASED}} --build-tags={{.TAGS}} ./... &&
          e2e/need-commit.sh {{.RELEASED}} $lint run --new-from-rev={{.RELEASED}} $({{.UNTAGGED}})

  lint:api:
    desc: Fail on incompatible changes to importable Go packages since the releases (apidiff)
    env: {CGO_ENABLED: 0}
    cmds:
      - for: {var: RELEASES}
        cmd: e2e/need-commit.sh {{.ITEM}} go run -C e2e/typecheck . api ../.. {{.ITEM}}

  lint:platforms:
    desc: Type-check and assemble every file, for arm64, macOS, Windows and other platforms
    env: {CGO_ENABLED: 0}
    cmds:
      - go test -C e2e/typecheck -vet=off .
      - go run -C e2e/typecheck . platforms ../.. {{.TAGS}}

  bench:hitratio:
    desc: Replay the recorded traces with room for 5 to 50 % of their keys, and check the adaptive policy's hit ratio (CACHESRV_TRACES sets their directory)
    cmds: ["go test ./core/evict/sim -run '^$' -bench Table -benchtime 1x -timeout 60m"]

  bench:speed:
    desc: Compare operations per second and per server CPU-second with redis-server and memcached
    deps: [build]
    cmds:
      - '{{.BIN}} bench --spawn redis,/usr/bin/redis-server --connections 50 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn redis,/usr/bin/redis-server --connections 50 --pipeline 16 --ratio 1:10 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn memcached,/usr/bin/memcached --connections 50 --duration 5s --rounds 3'
      - '{{.BIN}} bench --spawn memcached,/usr/bin/memcached --connections 50 --pipeline 16 --ratio 1:10 --duration 5s --rounds 3'

  bench:sweep:
    desc: Compare with the better of Redis 8 and Valkey 9 over value sizes and connection counts (TIME=3m shortens it; REDIS and VALKEY set the servers)
    deps: [build]
    cmds:
      - '{{.BIN}} bench sweep --spawn redis,{{.REDIS | default "/opt/redis8/bin/redis-server"}},{{.VALKEY | default "/opt/valkey/bin/valkey-server"}} --time {{.TIME | default "10m"}}'

  bench:sweep-memcached:
    desc: Compare the same loads with memcached (TIME=2m shortens it)
    deps: [build]
    cmds: ['{{.BIN}} bench sweep --spawn memcached,/usr/bin/memcached --time {{.TIME | default "7m"}}']

  bench:protocols:
    desc: Compare the meta and binary protocols, and 100-key reads in all three protocols, with memcached
    deps: [build]
    cmds:
      - for: [meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --connections 50 --duration 3s --rounds 3'
      - for: [meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --connections 50 --pipeline 16 --ratio 1:10 --duration 3s --rounds 3'
      - for: [text, meta, binary]
        cmd: '{{.BIN}} bench --spawn /usr/bin/memcached,memcached --protocol {{.ITEM}} --multi 100 --ratio 0:1 --connections 50 --duration 3s --rounds 3'

  bench:types:
    desc: Compare every workload on the Redis data types with redis-server
    deps: [build]
    cmds: ['{{.BIN}} bench --spawn /usr/bin/redis-server,redis --pipeline 16 --workload all --duration 1s --rounds 5']

  bench:costs:
    desc: Run every write command on a value of size N and 10 N, beside Valkey, Redis 8 and memcached
    deps: [install, build]
    cmds: ["CACHESRV_BIN={{.BIN}} go test ./e2e/costs -run '^$' -bench WriteCosts -benchtime 1x -timeout 60m"]

  bench:types-memory:
    desc: Compare the memory of a million items in large and small collections with redis-server
    deps: [build]
    cmds: ['{{.BIN}} bench memory --spawn /usr/bin/redis-server,redis --shape all']

  bench:memory:
    desc: Measure the memory of a million keys, fresh and after overwriting them
    deps: [build]
    cmds: ['{{.BIN}} bench memory --spawn redis,/usr/bin/redis-server']

  bench:expire:
    desc: Measure the expiry of a million keys in the same second
    deps: [build]
    cmds: ['{{.BIN}} bench expire --spawn redis,/usr/bin/redis-server']

  bench:maxmemory:
    desc: Measure a write flood at the memory limit
    deps: [build]
    cmds: ['{{.BIN}} bench maxmemory --spawn redis,/usr/bin/redis-server']

  bench:hitratio-servers:
    desc: Compare the hit ratio with memcached on traces replayed over the network, with memory for 10 and 50 % of the data
    deps: [build]
    cmds: ['{{.BIN}} bench --spawn /usr/bin/memcached,memcached --workload hitratio']

  bench:churn:
    desc: Measure the memory efficiency of a full cache as value sizes change
    deps: [build]
    cmds: ['{{.BIN}} bench churn --spawn memcached,/usr/bin/memcached']

  bench:vectors:
    desc: Measure the build cost, memory, recall and search throughput of a vector set
    deps: [build]
    cmds: ['{{.BIN}} bench vectors --spawn redis']

  bench:restart:
    desc: Measure startup from a snapshot and from an append-only file of a million keys
    deps: [build]
    cmds: ['{{.BIN}} bench restart --spawn /usr/bin/redis-server,redis --data strings,hashes']

  bench:saving:
    desc: Measure the cost of a background snapshot and its effect on client latency
    deps: [build]
    cmds: ['{{.BIN}} bench saving --spawn /usr/bin/redis-server,redis']

  bench:idle:
    desc: Measure the cost of 10,000 idle connections
    deps: [build]
    cmds: ['{{.BIN}} bench idle --spawn redis,/usr/bin/redis-server']

  docs:
    desc: Regenerate the generated pages in docs
    cmds:
      - go test ./config -run Reference -update
      - go test ./engine/redis -run Reference -update
      - go test ./engine/memcached -run Docs -update
      - go test ./service/internal/actions -run Reference -update
