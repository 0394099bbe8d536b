#!/bin/bash
# Writes testdata/VERSION: copies these tests into the sources of a release, and runs them there with -record. So the
# release also has to continue its own fixtures. It needs PostgreSQL, and a clone with its history.
#
#   test/stored/record.sh 1.9 d64a6445
#   test/stored/record.sh 1.9 d64a6445 -run TestFinishedRuns/objects-to-store   # only this fixture
set -euo pipefail

if (($# < 2)); then
	echo "usage: $0 VERSION COMMIT [flags of go test]" >&2
	exit 2
fi
version=$1 commit=$2
shift 2
cd "$(dirname "$0")"

sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT
git -C ../.. archive "$commit" | tar -x -C "$sources" --exclude=test/stored
mkdir -p "$sources/test/stored/testdata/$version"
cp ./*.go "$sources/test/stored"
if [[ ! -d $sources/internal/sys ]]; then # up to 1.9, internal/ is flat
	sed -i -E 's#"fletch/internal/(sys|diag)/#"fletch/internal/#' "$sources"/test/stored/*.go
fi

go test -C "$sources/test/stored" -tags=integration -count=1 . "$@" -record
cp -r "$sources/test/stored/testdata" .
