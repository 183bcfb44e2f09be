# What lies where in the .deb and the .rpm. The program beside this file sets the variables: $TREE holds what is built.
name: cachesrv
arch: ${ARCH}
version: ${VERSION}
section: database
maintainer: The cachesrv authors
homepage: https://github.com/cachesrv/cachesrv
license: Apache-2.0
description: |
  Cache server that speaks redis or memcached
  One program with two personalities, over one store in memory. It takes the
  clients, arguments and configuration files of redis-server and memcached.
suggests: [logrotate]

contents:
  - {src: "${TREE}/bin/cachesrv", dst: /usr/bin/cachesrv, expand: true}
  - {src: "${TREE}/share/man/man1/*", dst: /usr/share/man/man1/, expand: true}
  - {src: "${TREE}/share/doc/cachesrv/copyright", dst: /usr/share/doc/cachesrv/copyright, expand: true}
  - {src: "${TREE}/share/bash-completion/completions/cachesrv", dst: /usr/share/bash-completion/completions/cachesrv, expand: true}
  - {src: "${TREE}/share/fish/vendor_completions.d/cachesrv.fish", dst: /usr/share/fish/vendor_completions.d/cachesrv.fish, expand: true}
  - {src: "${TREE}/share/zsh/site-functions/_cachesrv", dst: /usr/share/zsh/vendor-completions/_cachesrv, expand: true, packager: deb}
  - {src: "${TREE}/share/zsh/site-functions/_cachesrv", dst: /usr/share/zsh/site-functions/_cachesrv, expand: true, packager: rpm}
  - {src: cmd/package/files/cachesrv@.service, dst: /usr/lib/systemd/system/cachesrv@.service}
  - {src: cmd/package/files/cachesrv-service.service, dst: /usr/lib/systemd/system/cachesrv-service.service}
  - {src: cmd/package/files/cachesrv-caches.service, dst: /usr/lib/systemd/system/cachesrv-caches.service}
  - {src: cmd/package/files/logrotate, dst: /etc/logrotate.d/cachesrv, type: config|noreplace}
  # They may hold passwords.
  - {src: cmd/package/files/redis.yaml, dst: /etc/cachesrv/redis.yaml, type: config|noreplace, file_info: {mode: 0640, group: cachesrv}}
  - {src: cmd/package/files/memcached.yaml, dst: /etc/cachesrv/memcached.yaml, type: config|noreplace, file_info: {mode: 0640, group: cachesrv}}
  - {src: cmd/package/files/service.env, dst: /etc/cachesrv/service.env, type: config|noreplace, file_info: {mode: 0640, group: cachesrv}}

scripts:
  preinstall: cmd/package/files/preinstall.sh
  postinstall: cmd/package/files/postinstall.sh
  preremove: cmd/package/files/preremove.sh
  postremove: cmd/package/files/postremove.sh

# Quicker to make and to install than gzip. Debian 12, Ubuntu 18.04 and Red Hat 8 can read it, and later ones.
deb:
  compression: zstd
  predepends: [passwd]
rpm:
  compression: zstd
overrides:
  rpm:
    depends: [shadow-utils]
