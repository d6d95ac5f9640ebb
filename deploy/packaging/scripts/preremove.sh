#!/bin/sh
# Stops the packaged service before its binary is removed. On removal, dpkg passes "remove" and rpm
# passes 0. Upgrades and custom units are not affected.
set -e
case "$1" in
remove | 0) ;;
*) exit 0 ;;
esac
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	case "$(systemctl show --property FragmentPath rainsql.service)" in
	FragmentPath=/etc/*) ;;
	*) systemctl disable --now rainsql.service || true ;;
	esac
fi
