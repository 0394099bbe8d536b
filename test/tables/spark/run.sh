#!/usr/bin/env bash
# Runs a script of this directory with a version of Spark: run.sh 3.5|4.1 SCRIPT ARGUMENT...
# The first run installs the pinned versions of the engines in the user's cache. Neither Spark runs on Java 25, and Spark 3.5 needs
# an older Python too, so each gets the JDK and the Python of its runtime.txt from conda-forge.
set -euo pipefail
cd "$(dirname "$0")"

spark=$1
sum=$(cat requirements.txt "$spark"/{requirements.txt,runtime.txt,pom.xml} | sha256sum | cut -c1-16)
tools=${XDG_CACHE_HOME:-$HOME/.cache}/fletch-tests/spark-$sum
mkdir -p "$tools"
(
	flock 9
	[[ ! -e $tools/installed ]] || exit 0
	command -v micromamba >/dev/null || { echo "install micromamba, which fetches a JDK and a Python for Spark $spark" >&2; exit 1; }
	rm -rf "$tools/runtime"
	micromamba create --quiet --yes --prefix "$tools/runtime" --channel conda-forge --file "$spark/runtime.txt" pip
	"$tools/runtime/bin/python" -m pip install --quiet --disable-pip-version-check --root-user-action=ignore \
		--requirement requirements.txt --requirement "$spark/requirements.txt"
	# Spark has its own versions of the other dependencies.
	mvn --quiet --batch-mode --file "$spark/pom.xml" \
		org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
		-DoutputDirectory="$tools/jars" -DincludeGroupIds=org.apache.iceberg,io.delta,io.unitycatalog
	touch "$tools/installed"
) 9>"$tools/lock"

export JAVA_HOME=$tools/runtime/lib/jvm PATH=$tools/runtime/bin:$PATH
exec python "$2" "$tools/jars" "${@:3}"
