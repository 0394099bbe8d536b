#!/usr/bin/env bash
# Installs the programs that make test-integration needs and this machine lacks. The tests themselves install Azurite, an Iceberg catalog
# and the Python packages, in pinned versions. With the argument postgres, kubernetes, stores, spark or qemu, it installs only what those tests need.
set -euo pipefail

missing=()
if [[ ${1:-} == kubernetes ]]; then
	for program in containerd runc iptables openssl; do
		command -v $program >/dev/null || missing+=("$program")
	done
	command -v ip >/dev/null || missing+=(iproute2)
	[[ -d /usr/lib/cni ]] || missing+=(containernetworking-plugins)
elif [[ ${1:-} == stores ]]; then
	command -v micromamba >/dev/null || { echo 'install micromamba, which fetches the servers from conda-forge' >&2; exit 1; }
	command -v mvn >/dev/null || missing+=(maven)
elif [[ ${1:-} == qemu ]]; then
	command -v qemu-aarch64-static >/dev/null || missing+=(qemu-user-static)
elif [[ ${1:-} == spark ]]; then
	command -v javac >/dev/null || missing+=(default-jdk-headless)
	command -v mvn >/dev/null || missing+=(maven)
	python3 -c 'import ensurepip, venv' 2>/dev/null || missing+=(python3-venv)
else
	compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || command -v initdb >/dev/null || missing+=(postgresql)
fi
if (($# == 0)); then
	[[ -d /usr/share/zoneinfo ]] || missing+=(tzdata)
	command -v chromium >/dev/null || missing+=(chromium)
	command -v node >/dev/null || missing+=(nodejs)
	command -v npm >/dev/null || missing+=(npm)
	command -v javac >/dev/null || missing+=(default-jdk-headless)
	command -v mvn >/dev/null || missing+=(maven)
	command -v g++ >/dev/null || missing+=(g++) # DuckDB links libstdc++
	python3 -c 'import ensurepip, venv' 2>/dev/null || missing+=(python3-venv)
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

(($# == 0)) || exit 0

# Installing another version beside the system's is the user's decision.
python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' || { echo 'put Python 3.11 or later first in PATH' >&2; exit 1; }
javac --release 17 --version >/dev/null 2>&1 || { echo 'put a JDK 17 or later first in PATH' >&2; exit 1; }
node -e 'process.exit(+(parseInt(process.versions.node) < 18))' || { echo 'put Node.js 18 or later first in PATH' >&2; exit 1; }
