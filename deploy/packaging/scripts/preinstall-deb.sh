#!/bin/sh
# A configuration file that predates the packaged one belongs to the user. dpkg would ask which
# version to keep, and fail if it is not interactive. So move the file aside; postinstall.sh
# restores it.
set -e
settings="$DPKG_ROOT/etc/rainsql/server.toml"
case "$1" in
install | upgrade)
	if [ -f "$settings" ] && ! dpkg-query --showformat='${Conffiles}' --show rainsql 2>/dev/null | grep -q /etc/rainsql/server.toml; then
		mv "$settings" "$settings.before-package"
	fi
	;;
esac
