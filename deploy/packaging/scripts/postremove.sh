#!/bin/sh
# Keeps /var/lib/rainsql and its owner even when the package is purged, because it may hold the only
# copy of the data.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
if [ "${1#abort-}" != "$1" ] && [ -f "$settings.before-package" ]; then
	mv "$settings.before-package" "$settings"
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
