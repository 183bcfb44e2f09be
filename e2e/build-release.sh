#!/usr/bin/env bash
# Usage: build-release.sh COMMIT FILE
# Builds the program of a release, for the tests of upgrades.
set -euo pipefail
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git archive "$1" | tar -x -C "$source"
CGO_ENABLED=0 go build -C "$source" -pgo=off -o "$2" ./cmd/cachesrv
