#!/bin/sh
# Creates the user of the masters and workers, with its home, if they are not there. It starts and enables nothing, and running daemons keep running.
set -e
home=/var/lib/fletch
if ! getent passwd fletch >/dev/null; then
	useradd --system --user-group --home-dir "$home" --no-create-home --shell /usr/sbin/nologin fletch
fi
if [ ! -d "$home" ]; then
	install -d -o fletch -g "$(id -g fletch)" -m 0750 "$home"
fi
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
