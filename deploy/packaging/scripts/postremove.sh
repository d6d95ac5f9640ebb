#!/bin/sh
# Leaves /var/lib/rainsql and the user that owns it, also when the package is
# purged: it may be the only copy of the data.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
if [ "${1#abort-}" != "$1" ] && [ -f "$settings.before-package" ]; then
	mv "$settings.before-package" "$settings"
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
