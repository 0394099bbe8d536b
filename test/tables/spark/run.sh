#!/usr/bin/env bash
# Runs a script of this directory: run.sh SCRIPT ARGUMENT... The first run installs the pinned versions of the engines in the user's cache.
set -euo pipefail
cd "$(dirname "$0")"

tools=${XDG_CACHE_HOME:-$HOME/.cache}/fletch-tests/spark-$(cat requirements.txt pom.xml | sha256sum | cut -c1-16)
mkdir -p "$tools"
(
	flock 9
	[[ ! -e $tools/installed ]] || exit 0
	python3 -m venv "$tools/python"
	"$tools/python/bin/pip" install --quiet --disable-pip-version-check --requirement requirements.txt
	# Spark has its own versions of the other dependencies.
	mvn --quiet --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory="$tools/jars" \
		-DincludeGroupIds=org.apache.iceberg,io.delta,io.unitycatalog
	touch "$tools/installed"
) 9>"$tools/lock"

exec "$tools/python/bin/python" "$1" "$tools/jars" "${@:2}"
