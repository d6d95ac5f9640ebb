#!/bin/sh
# Stops the packaged server before its program goes. dpkg says "remove", rpm 0;
# an upgrade stops nothing. A unit of the user's own is left alone.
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
