#!/bin/sh
# Stops the daemons before the package is removed, but not before an upgrade. On removal, a .deb passes "remove" and an .rpm passes 0.
set -e
if [ -d /run/systemd/system ] && { [ "$1" = remove ] || [ "$1" = 0 ]; }; then
	systemctl --no-reload disable --now fletch-master.service fletch-worker.service || true
fi
