#!/usr/bin/env bash
# Makes an archive, a .deb and an .rpm in dist/, for machines of this architecture. The same commit gives the same bytes, if it is built with
# the same Go and gcc.
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C VERSION ARCH GLIBC SOURCE_DATE_EPOCH
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)} # without git, set it
VERSION=$(sed -n 's/^const Version = "\(.*\)"$/\1/p' version.go)
ARCH=$(go env GOARCH)
name=fletch-$VERSION-linux-$ARCH

rm -rf dist/fletch[-_][0-9]* # but not the image
make install DESTDIR=dist/ PREFIX="$name"
cd "dist/$name"
gzip -9n share/man/man1/*
install -D -m 644 -t etc/fletch ../../packaging/config.toml
install -D -m 644 -t lib/systemd/system ../../packaging/*.service
install -D -m 644 -t lib/systemd/system-preset ../../packaging/*.preset
install -D -m 644 -t share/doc/fletch ../../packaging/grafana.json
install -D -m 644 -t share/doc/fletch/wordcount ../../examples/wordcount/main.go
install -D -m 644 -t share/doc/fletch/wordcount/texts ../../examples/wordcount/texts/*
../../packaging/licences.sh > share/doc/fletch/copyright

# The oldest glibc that has what the program calls.
GLIBC=$(readelf --version-info bin/fletch | grep -o 'GLIBC_[0-9.]*' | sort -uV | tail -n 1 | cut -d _ -f 2)
for kind in deb rpm; do
	go tool -modfile=../../tools/nfpm/go.mod nfpm package --config ../../packaging/nfpm.yaml --packager "$kind" --target ..
done
cd ..
tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -c "$name" | gzip -9n > "$name.tar.gz"
rm -r "$name"
