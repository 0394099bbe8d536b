#!/usr/bin/env bash
# Runs the tests of internal/base/sys/confine on a machine of its own, which QEMU emulates: with Debian's kernel, whose control groups nobody else uses.
# Needs Debian with qemu-system-x86, busybox-static and cpio.
set -euo pipefail
cd "$(dirname "$0")/../.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
mkdir -p "$dir"/root/{bin,proc,sys,dev,tmp}

CGO_ENABLED=0 go test -tags=kernel -c -o "$dir/root/confine.test" ./internal/base/sys/confine
install /bin/busybox "$dir/root/bin/busybox"
for name in sh mount unshare sleep true cat chmod; do ln -s busybox "$dir/root/bin/$name"; done
cat >"$dir/root/init" <<'END'
#!/bin/sh
mount -t proc proc /proc && mount -t sysfs sys /sys && mount -t devtmpfs dev /dev && mount -t tmpfs tmp /tmp && chmod 1777 /tmp
mount -t cgroup2 none /sys/fs/cgroup
cd /tmp && PATH=/bin /confine.test -test.v -test.timeout=10m && echo "all tests passed"
busybox poweroff -f
END
chmod +x "$dir/root/init"
(cd "$dir/root" && find . | cpio --quiet -o -H newc | gzip -1 >"$dir/initrd")

cd "$dir"
kernel=$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2; exit }')
apt-get download --quiet "$kernel"
dpkg-deb --extract "$kernel"*.deb kernel
qemu-system-x86_64 -m 2048 -smp 2 -nographic -no-reboot -kernel kernel/boot/vmlinuz-* -initrd initrd -append "console=ttyS0 panic=-1 quiet" </dev/null |
	tr -d '\r' | tee output
grep -q "^all tests passed" output
