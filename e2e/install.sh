#!/usr/bin/env bash
# Installs the servers and clients that the tests compare with: Debian packages when this is root, npm packages always.
# What cannot be installed is not an error here: the tests name it as skipped, and CI fails on that.
set -u
here=$(cd "$(dirname "$0")" && pwd)

# try runs a command up to four times: a mirror may fail once, and whoever holds a lock lets it go.
try() {
  "$@" && return
  for pause in 5 15 45; do
    echo "failed, and is tried again in $pause s: $*"
    sleep "$pause"
    "$@" && return
  done
  return 1
}

# The name of each package's program or module tells whether it is there.
missing=()
command -v redis-server >/dev/null || missing+=(redis-server)
command -v redis-cli >/dev/null || missing+=(redis-tools)
command -v memcached >/dev/null || missing+=(memcached)
command -v memccapable >/dev/null || missing+=(libmemcached-tools)
/usr/bin/python3 -c 'import redis' 2>/dev/null || missing+=(python3-redis)
/usr/bin/python3 -c 'import rq' 2>/dev/null || missing+=(python3-rq)
/usr/bin/python3 -c 'import pymemcache' 2>/dev/null || missing+=(python3-pymemcache)
ruby -e 'require "dalli"' 2>/dev/null || missing+=(ruby ruby-dalli)
/usr/bin/python3 -c 'import pylibmc' 2>/dev/null || missing+=(python3-pylibmc)
/usr/bin/python3 -c 'import boto3' 2>/dev/null || missing+=(python3-boto3)
/usr/bin/python3 -c 'import awscli' 2>/dev/null || missing+=(awscli)
command -v prometheus >/dev/null || missing+=(prometheus)
command -v npm >/dev/null || missing+=(nodejs npm)
command -v ip >/dev/null || missing+=(iproute2)
command -v dnsmasq >/dev/null || missing+=(dnsmasq-base)
command -v rpm >/dev/null || missing+=(rpm)
command -v logrotate >/dev/null || missing+=(logrotate)
command -v chromium-headless-shell >/dev/null || missing+=(chromium-headless-shell)
# Debian 12 does not have this one, and conda-forge does.
command -v valkey-server >/dev/null || command -v micromamba >/dev/null || missing+=(valkey-server)

apt() { # Another apt may be at work: it is waited for. A list that did not come is an error.
  DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=180 -o Acquire::Retries=3 -o Acquire::http::Timeout=30 -o APT::Update::Error-Mode=any "$@" >/dev/null
}

if [ ${#missing[@]} -gt 0 ]; then
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    echo "installing: ${missing[*]}"
    # Packages of servers start them at once; a policy that says no keeps the machine's ports free.
    policy=/usr/sbin/policy-rc.d
    if [ ! -e "$policy" ]; then
      trap 'rm -f "$policy"' EXIT
      printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod +x "$policy"
    fi
    try apt update || echo "the lists of packages are not up to date"
    known=()
    for p in "${missing[@]}"; do
      if apt-cache show "$p" >/dev/null 2>&1; then known+=("$p"); else echo "could not install $p: apt does not know it"; fi
    done
    if [ ${#known[@]} -gt 0 ] && ! try apt install -y --no-install-recommends "${known[@]}"; then
      for p in "${known[@]}"; do # one that cannot be installed must not keep the others away
        apt install -y --no-install-recommends "$p" || echo "could not install $p"
      done
    fi
  else
    echo "not installed, and this is not root on Debian: ${missing[*]}"
  fi
fi

create() { # leaves nothing behind that would be in the way of the next attempt
  micromamba create -y -q -p "$1" -c conda-forge "$2" >/dev/null || { rm -rf "$1"; return 1; }
}

# conda PROGRAM DIRECTORY PACKAGE: from conda-forge, if there is micromamba.
conda() {
  [ -x "$2/bin/$1" ] && return
  if ! command -v micromamba >/dev/null || [ "$(id -u)" != 0 ]; then
    return 1
  elif [ -e "$2" ]; then
    echo "could not install $1: $2 is there without it, and has to be removed first"
    return 1
  fi
  echo "installing: $1"
  try create "$2" "$3" || { echo "could not install $1"; return 1; }
}

command -v valkey-server >/dev/null || { conda valkey-server /opt/valkey valkey-server && ln -sf /opt/valkey/bin/valkey-server /usr/local/bin/; }
conda redis-server /opt/redis8 redis-server=8.8
conda helm /opt/helm kubernetes-helm=3.19.0
conda golangci-lint /opt/golangci-lint golangci-lint=2.12.2 || echo "golangci-lint will be compiled when it is needed, which takes minutes"

# npm writes the second file when it is done.
if command -v npm >/dev/null && [ ! "$here/node/node_modules/.package-lock.json" -nt "$here/node/package-lock.json" ]; then
  cd "$here/node" && try npm ci --no-audit --no-fund --silent || echo "could not install the npm clients"
fi
exit 0
