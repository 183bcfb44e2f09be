#!/usr/bin/env bash
# Usage: arena-packages.sh PATTERN...
# Prints the packages that the arenadebug stage tests: those under core and engine whose tests link core/arena, and those
# that leave some work out of the race build, through core/racing or a build constraint.
set -euo pipefail
module=$(go list -m)
{
  go list -pgo=off -tags=arenadebug -test -f '{{.ImportPath}} {{join .Deps " "}} ' "$@" |
    grep -E "^$module/(core|engine)[/.].* $module/core/arena | $module/core/racing " | cut -d ' ' -f 1 | sed -n 's/\.test$//p'
  go list -pgo=off -tags=arenadebug -f '{{$p := .}}{{range .TestGoFiles}}{{$p.ImportPath}} {{$p.Dir}}/{{.}}
{{end}}{{range .XTestGoFiles}}{{$p.ImportPath}} {{$p.Dir}}/{{.}}
{{end}}' "$@" | while read -r package file; do
    if [ -n "$file" ] && grep -qE '^//go:build.*!race' "$file"; then echo "$package"; fi
  done
} | sort -u
