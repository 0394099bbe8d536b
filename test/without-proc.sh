#!/usr/bin/env bash
# Runs a command in a mount namespace whose /proc is empty, as macOS has none. make test-posix passes it to go test -exec.
set -euo pipefail

GOROOT=$(go env GOROOT) # the go command would look for it in /proc
export GOROOT
unset GOGC # it is meant for the compiler
user=(--map-root-user)
if [[ $EUID = 0 ]]; then user=(); fi
exec unshare "${user[@]}" --mount sh -c 'mount -t tmpfs -o ro none /proc && exec "$@"' sh "$@"
