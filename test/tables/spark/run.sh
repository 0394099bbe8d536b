#!/usr/bin/env bash
# Runs a script of this directory with a version of Spark: run.sh 3.5|4.1 SCRIPT ARGUMENT...
# The first run installs the pinned versions of the engines in the user's cache.
set -euo pipefail
cd "$(dirname "$0")"

spark=$1
sum=$(cat requirements.txt "$spark/requirements.txt" "$spark/pom.xml" | sha256sum | cut -c1-16)
tools=${XDG_CACHE_HOME:-$HOME/.cache}/fletch-tests/spark-$sum
mkdir -p "$tools"
(
	flock 9
	[[ ! -e $tools/installed ]] || exit 0
	python3 -m venv "$tools/python"
	"$tools/python/bin/pip" install --quiet --disable-pip-version-check \
		--requirement requirements.txt --requirement "$spark/requirements.txt"
	# Spark has its own versions of the other dependencies.
	mvn --quiet --batch-mode --file "$spark/pom.xml" \
		org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies \
		-DoutputDirectory="$tools/jars" -DincludeGroupIds=org.apache.iceberg,io.delta,io.unitycatalog
	touch "$tools/installed"
) 9>"$tools/lock"

exec "$tools/python/bin/python" "$2" "$tools/jars" "${@:3}"
