#!/bin/sh
# Creates the server's user. It neither starts nor restarts a server: those of a
# cluster are upgraded one after the other, when their work has moved.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
if [ -f "$settings.before-package" ]; then
	mv "$settings.before-package" "$settings"
fi
if command -v systemd-sysusers >/dev/null; then
	systemd-sysusers ${DPKG_ROOT:+--root="$DPKG_ROOT"} rainsql.conf
elif ! grep -q '^rainsql:' "$DPKG_ROOT/etc/passwd"; then
	useradd ${DPKG_ROOT:+--root "$DPKG_ROOT"} --system --user-group --home-dir /var/lib/rainsql --shell /usr/sbin/nologin rainsql ||
		echo 'rainsql: no user was created for the server; queries do without' >&2
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
