# The contents of the .deb and .rpm packages. `make packages` creates the files under out/package
# and sets the variables.
name: rainsql
arch: ${PACKAGE_ARCH}
platform: linux
version: ${PACKAGE_VERSION}
version_schema: none
release: "1"
section: database
priority: optional
maintainer: The rainsql authors <rainsql@users.noreply.github.com>
description: |
  SQL over files, logs and live streams, from a laptop to a cluster
  rainsql reads CSV, JSON, Parquet, Arrow and plain text, compressed or not,
  on all cores, and keeps files in a store that survives crashes. It is one
  static binary and needs no server. The package includes a systemd unit for
  running a cluster node, but does not start it.
homepage: https://github.com/rainsql/rainsql
license: Apache-2.0
scripts:
  postinstall: deploy/packaging/scripts/postinstall.sh
  preremove: deploy/packaging/scripts/preremove.sh
  postremove: deploy/packaging/scripts/postremove.sh
overrides:
  deb:
    scripts:
      preinstall: deploy/packaging/scripts/preinstall-deb.sh
contents:
  - src: out/package/rainsql
    dst: /usr/bin/rainsql
    file_info: {mode: 0755}
  - src: out/package/rainsql.1.gz
    dst: /usr/share/man/man1/rainsql.1.gz
    file_info: {mode: 0644}
  - src: out/package/rainsql.bash
    dst: /usr/share/bash-completion/completions/rainsql
    file_info: {mode: 0644}
  - src: out/package/rainsql.zsh
    dst: /usr/share/zsh/vendor-completions/_rainsql
    packager: deb
    file_info: {mode: 0644}
  - src: out/package/rainsql.zsh
    dst: /usr/share/zsh/site-functions/_rainsql
    packager: rpm
    file_info: {mode: 0644}
  - src: out/package/rainsql.fish
    dst: /usr/share/fish/vendor_completions.d/rainsql.fish
    file_info: {mode: 0644}
  - src: out/package/rainsql.service
    dst: /usr/lib/systemd/system/rainsql.service
    file_info: {mode: 0644}
  - src: deploy/packaging/sysusers.conf
    dst: /usr/lib/sysusers.d/rainsql.conf
    file_info: {mode: 0644}
  - src: deploy/server.toml
    dst: /etc/rainsql/server.toml
    type: config|noreplace
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/doc/rainsql/copyright
    packager: deb
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/licenses/rainsql/LICENSE
    packager: rpm
    type: license
    file_info: {mode: 0644}
