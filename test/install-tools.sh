#!/usr/bin/env bash
# Installs the programs that make test-integration needs and this machine lacks. The tests themselves install Azurite, an Iceberg catalog
# and the Python packages, in pinned versions. With the argument postgres, kubernetes, stores, spark or qemu, it installs only what those tests need.
# It only checks for Python, Java, Maven and Node.js, whose packages in Debian are too old.
set -euo pipefail

missing=()
if [[ ${1:-} == kubernetes ]]; then
	for program in containerd runc iptables openssl; do
		command -v $program >/dev/null || missing+=("$program")
	done
	command -v ip >/dev/null || missing+=(iproute2)
	[[ -d /usr/lib/cni ]] || missing+=(containernetworking-plugins)
elif [[ ${1:-} == stores || ${1:-} == spark ]]; then
	command -v micromamba >/dev/null || { echo 'install micromamba, which fetches servers and their runtimes from conda-forge' >&2; exit 1; }
elif [[ ${1:-} == qemu ]]; then
	command -v qemu-aarch64-static >/dev/null || missing+=(qemu-user-static)
else
	compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || command -v initdb >/dev/null || missing+=(postgresql)
fi
if (($# == 0)); then
	[[ -d /usr/share/zoneinfo ]] || missing+=(tzdata)
	command -v chromium >/dev/null || missing+=(chromium)
	command -v g++ >/dev/null || missing+=(g++) # DuckDB links libstdc++
	command -v python3 >/dev/null || missing+=(python3) # for examples/pipe
fi

if ((${#missing[@]} > 0)); then
	if ! command -v apt-get >/dev/null; then
		echo "install these packages, or what your system has in their place: ${missing[*]}" >&2
		exit 1
	fi
	sudo=()
	((EUID == 0)) || sudo=(sudo)
	echo "installing ${missing[*]} with apt-get"
	"${sudo[@]}" apt-get update -qq
	"${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}"
fi

# Installing another version beside the system's is the user's decision.
status=0
lacks() {
	echo "put $1 first in PATH" >&2
	status=1
}
# Succeeds if the first number that a command prints is a version or a later one: at_least VERSION COMMAND...
at_least() {
	[[ $("${@:2}" 2>/dev/null) =~ [0-9]+(\.[0-9]+)* ]] && printf '%s\n' "$1" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet
}
if [[ ${1:-} =~ ^(|stores|spark)$ ]]; then
	at_least 3.10 mvn --batch-mode --version || lacks 'Maven 3.10 or later'
fi
if [[ ${1:-} =~ ^(|spark)$ ]]; then
	python=python$(<"$(dirname "$0")/../.python-version")
	"$python" -c 'import ensurepip, venv' 2>/dev/null || lacks "$python, with its module venv,"
	{ at_least 25 javac --version && at_least 25 java --version; } || lacks 'a JDK 25 or later'
fi
if (($# == 0)); then
	{ at_least 26 node --version && command -v npm >/dev/null; } || lacks 'Node.js 26 or later, with npm,'
fi
exit $status
