#!/usr/bin/env bash
# Usage: isolate.sh COMMAND...
# Runs a command where a kubelet can't change this machine: with its own processes, network, mounts, control groups and /var, and with read-only
# kernel settings. Removes all of that afterwards. Needs root.
set -euo pipefail

# hierarchies prints the mount point of each hierarchy of control groups, and the group below which the test makes its own.
hierarchies() {
	if [[ -f /sys/fs/cgroup/cgroup.controllers ]]; then
		echo /sys/fs/cgroup /sys/fs/cgroup # in version 2, the caller's group can't have both processes and children
		return
	fi
	while IFS=: read -r _ controllers path; do
		controllers=${controllers#name=}
		mount=/sys/fs/cgroup/${controllers:-unified}
		[[ ! -d $mount ]] || echo "$mount" "$mount$path"
	done < /proc/self/cgroup
}

outside() {
	((EUID == 0)) || { echo 'a Kubernetes node needs root' >&2 && exit 1; }
	work=$(mktemp -d /tmp/fletch-node-XXXXXX)
	hierarchies | sed "s|\$|/${work##*/}|" > "$work/groups"
	trap clean EXIT
	(
		while read -r _ group; do
			mkdir "$group"
			for file in cpuset.cpus cpuset.mems; do
				[[ ! -f $group/../$file ]] || cat "$group/../$file" > "$group/$file"
			done
			echo "$BASHPID" > "$group/cgroup.procs"
		done < "$work/groups"
		exec unshare --cgroup "$0" --enter "$work" "$@"
	) <&0 &
	wait $!
}

clean() {
	trap '' INT TERM
	jobs -pr | xargs -r kill -KILL # the kernel then ends all processes in the namespace
	while read -r _ group; do
		for _ in {1..300}; do # a group is busy until they have ended
			[[ -d $group ]] || continue 2
			find "$group" -type d -delete 2> /dev/null || sleep 0.1
		done
		echo "could not remove $group" >&2
	done < "$work/groups"
	rm -rf --one-file-system "$work"
}

enter() {
	while read -r _ group; do
		if [[ -f $group/cgroup.controllers ]]; then # the kubelet needs an empty root in version 2
			mkdir "$group/init"
			echo $$ > "$group/init/cgroup.procs"
		fi
	done < "$1/groups"
	exec setpriv --pdeathsig KILL unshare --ipc --mount --net --pid --uts --mount-proc --kill-child "$0" --inside "$@"
}

inside() {
	work=$1
	shift
	hostname node
	ip link set lo up
	while read -r mount group; do
		mkdir -p "$work/group"
		mount --no-mtab --bind "$group" "$work/group"
		umount --no-mtab --lazy "$mount"
		mount --no-mtab --move "$work/group" "$mount"
	done < "$work/groups"
	mount --no-mtab -t tmpfs tmpfs /run
	mkdir -p "$work"/var/{lib,log,tmp}
	ln -s /run "$work/var/run"
	mount --bind "$work/var" /var

	# Only the network's settings belong to a namespace. The kubelet insists on some others, so it gets files with its values.
	mount --bind /proc/sys/net /proc/sys/net
	mount --rbind /proc/sys /proc/sys
	mount -o remount,bind,ro /proc/sys
	mount -o remount,bind,ro /sys
	for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1,keys/root_max{keys=1000000,bytes=25000000}}; do
		echo "${setting#*=}" > "$work/${setting##*/}"
		mount --bind "$work/${setting##*/}" "/proc/sys/${setting%=*}"
	done
	mount --make-rshared / # only among the new mounts: unshare has made them private

	unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
	TMPDIR=/var/tmp "$@" # this shell stays, and reaps orphans
}

case $1 in
--enter) enter "${@:2}" ;;
--inside) inside "${@:2}" ;;
*) outside "$@" ;;
esac
