#!/bin/bash
# Writes the fixtures that testdata/VERSION lacks: copies these tests into the sources of a release, and runs them there
# with -record. So the release also has to continue its own fixtures. It needs PostgreSQL, and a clone with its history.
# The tests don't compile with the releases before 1.8, so these run the program testdata/VERSION/record instead.
#
#   test/stored/record.sh 1.10 436aba26
#   test/stored/record.sh 1.10 436aba26 -run TestFinishedRuns/objects-to-store   # only this fixture
set -euo pipefail

if (($# < 2)); then
	echo "usage: $0 VERSION COMMIT [flags of go test]" >&2
	exit 2
fi
version=$1 commit=$2
shift 2
cd "$(dirname "$0")"

# predates succeeds if the release is older than the given one.
predates() { ! printf '%s\n' "$1" "$version" | sort --check=quiet --version-sort; }

move_object='s#"fletch/internal/base/files/object"#"fletch/storage/object"#' # where it is up to 1.10

sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT
git -C ../.. archive "$commit" | tar -x -C "$sources" --exclude=test/stored
tests=$sources/test/stored

if predates 1.8; then
	mkdir "$tests"
	cp "testdata/$version/record/main.go" "$tests"
	sed 's/^package stored/package main/' order_test.go >"$tests/order.go"
	if ! predates 1.7; then
		sed -e 's/^package stored/package main/; /object.Limits/d' -e "$move_object" bucket_test.go >"$tests/bucket.go"
	fi
	go build -C "$tests" -o record .
	for name in formats formats-killed; do
		archive=testdata/$version/$name.tar.gz
		if [[ ! -e $archive ]]; then
			mkdir "$sources/$name"
			TMPDIR=$sources env -C "$sources/$name" "$tests/record" "$name" || [[ $name == *-killed && $? == 137 ]]
			tar -C "$sources/$name" --hard-dereference --owner=0 --group=0 -czf "$archive" .
		fi
	done
	exit
fi

cp -r . "$tests"

for file in since_*_test.go; do
	since=${file#since_}
	since=${since%_test.go}
	if predates "${since/_/.}"; then
		rm "$tests/$file"
	fi
done
if predates 1.9; then
	# Each format has its own options there.
	sed -i -e '/"fletch\/format\/source"/d' -e 's/sourceopt\./jsonio./' "$tests/pipeline_test.go"
fi
if predates 1.11; then
	find "$tests" -name '*.go' -exec sed -i -E -e "$move_object" \
		-e 's#"fletch/internal/(base|driver)/#"fletch/internal/#' \
		-e 's#"fletch/internal/diag/faulttest"#"fletch/fault/faulttest"#' {} +
fi
rm "$tests/masters/earlier_test.go" # it records nothing
packages=(. masters)
if predates 1.9; then
	packages=(.)
fi
if predates 1.10; then
	# internal/ is flat there.
	find "$tests" -name '*.go' -exec sed -i -E 's#"fletch/internal/(sys|diag)/#"fletch/internal/#' {} +
fi

for package in "${packages[@]}"; do
	mkdir -p "$tests/$package/testdata/$version"
	go test -C "$tests/$package" -tags=integration -count=1 -vet=off . "$@" -record="$version"
	cp -r "$tests/$package/testdata" "$package"
done
