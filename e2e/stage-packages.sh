#!/usr/bin/env bash
# Usage: stage-packages.sh race|arenadebug PATTERN...
# Prints the packages that a stage of the unit tests runs. Every package with tests is in at least one of them.
set -euo pipefail
stage=$1
shift
module=$(go list -m)

# Packages of the store and the Redis engine that have no lock and start no goroutine, store or server, not even in a test.
# The race detector would only slow them down; it sees their code in the tests of the packages that use them.
sequential() {
  go list -pgo=off -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.Dir}}{{end}}' "$@" | while read -r package dir; do
    if [[ $package =~ ^$module/(core|engine/redis)/ ]] &&
      ! grep -qE '^\s*go \w|\.Go\(|AfterFunc|\.Parallel\(|sync\.(RW)?Mutex|core\.New\(|/(typetest|httptest|engine/redis)"' "$dir"/*.go; then
      echo "$package"
    fi
  done
}

# Packages under core and engine whose tests link core/arena, and those that leave some work out of the race build,
# through core/racing or a build constraint.
guarded() {
  go list -pgo=off -tags=arenadebug -test -f '{{.ImportPath}} {{join .Deps " "}} ' "$@" |
    grep -E "^$module/(core|engine)[/.].* $module/core/arena | $module/core/racing " | cut -d ' ' -f 1 | sed -n 's/\.test$//p'
  go list -pgo=off -tags=arenadebug -f '{{$p := .}}{{range .TestGoFiles}}{{$p.ImportPath}} {{$p.Dir}}/{{.}}
{{end}}{{range .XTestGoFiles}}{{$p.ImportPath}} {{$p.Dir}}/{{.}}
{{end}}' "$@" | while read -r package file; do
    if [ -n "$file" ] && grep -qE '^//go:build.*!race' "$file"; then echo "$package"; fi
  done
}

case $stage in
race) comm -23 <(go list -pgo=off "$@" | sort) <(sequential "$@" | sort) ;;
arenadebug) { guarded "$@" && sequential "$@"; } | sort -u ;;
*) echo "unknown stage: $stage" >&2 && exit 2 ;;
esac
