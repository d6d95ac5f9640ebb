#!/bin/sh
# Creates the server's user. This does not start or restart the server, because a cluster must be
# upgraded one drained server at a time.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
if [ -f "$settings.before-package" ]; then
	mv "$settings.before-package" "$settings"
fi
if command -v systemd-sysusers >/dev/null; then
	systemd-sysusers ${DPKG_ROOT:+--root="$DPKG_ROOT"} rainsql.conf
elif ! grep -q '^rainsql:' "$DPKG_ROOT/etc/passwd"; then
	useradd ${DPKG_ROOT:+--root "$DPKG_ROOT"} --system --user-group --home-dir /var/lib/rainsql --shell /usr/sbin/nologin rainsql ||
		echo 'rainsql: could not create the server user; local queries still work' >&2
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
