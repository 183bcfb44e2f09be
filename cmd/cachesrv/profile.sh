#!/usr/bin/env bash
# Makes release.pgo, by which the compiler decides what to inline in the released program: both personalities profile themselves under the bench's loads.
# Takes two minutes; the profile stays good for as long as the hot functions keep their names.
set -eu
cd "$(dirname "$0")/../.."
dir=$(mktemp -d)
trap 'kill -KILL "${pid:-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
go build -pgo=off -o "$dir/bench" ./cmd/cachesrv
go build -pgo=off -tags=profile -o "$dir/cachesrv" ./cmd/cachesrv

# serve ENGINE PORT PROFILE [FLAG...] starts one that writes PROFILE when it stops.
serve() {
  (cd "$dir" && CPUPROFILE="$3" exec ./cachesrv "--engine=$1" --port "$2" "${@:4}" >"$1.log" 2>&1) &
  pid=$!
  until "$dir/bench" ping "--engine=$1" "127.0.0.1:$2" >/dev/null 2>&1; do kill -0 "$pid"; sleep 0.1; done
}
stop() { kill "$pid"; wait "$pid"; }
load() { "$dir/bench" bench "$@" --rounds 1 >/dev/null; }
large() {
  load "$1" --keys 2000 --value-size 4000-128000 --ratio 1:1 --duration 2s
  load "$1" --keys 200 --value-size 128000-1000000 --ratio 1:1 --duration 1s
}

serve redis 23571 redis.prof
target=redis://127.0.0.1:23571
load $target --connections 50 --duration 4s
load $target --connections 50 --pipeline 16 --ratio 1:10 --duration 4s
load $target --pipeline 16 --workload all --keys 200000 --duration 700ms
load $target --pipeline 16 --workload lpush,sadd,hset,zadd,xadd,setbit,multi10,eval,fcall --keys 200000 --duration 700ms
load $target --multi 20 --ratio 0:1 --preload=false --duration 1s
large $target
stop
# Else nothing that only a cluster's node does is inlined, and it does 5 to 8 % fewer pipelined requests than another server.
serve redis 23574 cluster.prof --cluster-enabled=yes --cluster-port=23575 --bind=127.0.0.1 --dbfilename=cluster.rdb
"$dir/bench" cluster create 127.0.0.1:23574
load redis://127.0.0.1:23574 --connections 50 --pipeline 16 --ratio 1:10 --duration 4s
stop
serve memcached 23572 memcached.prof
target=memcache://127.0.0.1:23572
load $target --connections 50 --duration 4s
for protocol in text meta binary; do
  load $target --protocol "$protocol" --preload=false --connections 50 --pipeline 16 --ratio 1:10 --duration 6s
done
large $target
stop
# A start with two million writes to load, half of them of keys that are there.
aof=(--save '' --appendonly yes --auto-aof-rewrite-percentage 0)
serve redis 23573 none.prof "${aof[@]}"
load redis://127.0.0.1:23573 --keys 1000000 --pipeline 16 --ratio 1:0 --duration 1s
stop
serve redis 23573 loading.prof "${aof[@]}"
stop
go tool pprof -proto "$dir/redis.prof" "$dir/cluster.prof" "$dir/memcached.prof" "$dir/loading.prof" >cmd/cachesrv/release.pgo
ls -l cmd/cachesrv/release.pgo
