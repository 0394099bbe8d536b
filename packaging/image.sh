#!/usr/bin/env bash
# Usage: image.sh PROGRAM FILE
# Makes the container image of the program fletch. There is no base image: the other files come from this machine's packages, so the C library
# is the one that the program was linked with. The same program, commit and packages give the same bytes.
set -euo pipefail
umask 022
program=$1 output=$2 here=$(dirname "$0")
export LC_ALL=C SOURCE_DATE_EPOCH
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct)} # without git, set it
version=$(sed -n 's/^const Version = "\(.*\)"$/\1/p' "$here/../version.go")
user=65532

if ! command -v dpkg-query > /dev/null || [[ ! -d /usr/share/zoneinfo || ! -d /usr/share/ca-certificates/mozilla ]]; then
	echo 'make the image on Debian or Ubuntu, with the packages ca-certificates and tzdata' >&2
	exit 1
fi
libc=libc6:$(dpkg --print-architecture)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root"/{etc/ssl/certs,usr/share/doc/fletch,var/lib/dpkg/status.d,usr/{bin,lib,lib64}}
ln -s usr/{bin,lib,lib64} "$root"
mkdir -m 1777 "$root"/{tmp,var/lib/fletch} # a platform may choose another user

install "$program" "$root/usr/bin/fletch"
install /bin/dash "$root/usr/bin/sh" # engine.Pipe's guard

# A job brings its program, which may have been linked with a glibc that still had separate libraries for threads and dlopen.
dpkg-query -L "$libc" | grep -E '/(ld-linux[^/]*|lib(c|m|dl|pthread|resolv|rt|nss_dns|nss_files))\.so\.[0-9]$' | while read -r library; do
	install -D "$library" "$root$library"
done

# This machine's own bundle may have private authorities too.
awk 1 /usr/share/ca-certificates/mozilla/*.crt > "$root/etc/ssl/certs/ca-certificates.crt"
cp -r /usr/share/zoneinfo "$root/usr/share"
rm -rf "$root"/usr/share/zoneinfo/{posix,right,localtime}

printf '%s\n' root:x:0:0::/:/bin/sh "fletch:x:$user:$user::/var/lib/fletch:/bin/sh" > "$root/etc/passwd"
printf '%s\n' root:x:0: "fletch:x:$user:" > "$root/etc/group"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"

# The licences, and the exact versions: they identify the packages' sources, and vulnerability scanners read them.
"$here/licences.sh" > "$root/usr/share/doc/fletch/copyright"
cp -r /usr/share/common-licenses "$root/usr/share"
cp /etc/{os-release,debian_version} "$root/etc"
for package in "$libc" dash ca-certificates tzdata; do
	name=${package%:*}
	install -D -m 644 {,"$root"}"/usr/share/doc/$name/copyright"
	dpkg-query -s "$package" > "$root/var/lib/dpkg/status.d/$name"
done

mkdir -p "$(dirname "$output")"
"$here/oci.sh" "$root" "localhost/fletch:$version" '{
	"User": "'$user:$user'", "Entrypoint": ["/usr/bin/fletch"], "WorkingDir": "/var/lib/fletch",
	"Env": ["PATH=/usr/local/bin:/usr/bin", "HOME=/var/lib/fletch", "XDG_STATE_HOME=/var/lib"],
	"Labels": {"org.opencontainers.image.title": "Fletch", "org.opencontainers.image.version": "'"$version"'"}
}' > "$output.new"
mv "$output.new" "$output"
