#!/bin/sh
# Settings that were there before a package had some are the user's. dpkg would
# ask which ones to keep, and fail where nobody answers. So they are put aside
# until dpkg has put its own there: see postinstall.sh.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
case "$1" in
install | upgrade)
	if [ -f "$settings" ] && ! dpkg-query --showformat='${Conffiles}' --show rainsql 2>/dev/null | grep -q /etc/rainsql/server.toml; then
		mv "$settings" "$settings.before-package"
	fi
	;;
esac
