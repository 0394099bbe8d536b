#!/bin/bash
# Replaces testdata/manual.tar.gz by what a release shows its users: its manual, its examples, and the job that fletch
# init writes. It needs a clone with its history. Then empty the upgrade steps in upgrade_test.go.
#
#   test/released/record.sh 436aba26
set -euo pipefail

commit=${1:?usage: $0 COMMIT}
cd "$(dirname "$0")/../.."
git archive --format=tar "$commit" -- \
	README.md docs/tutorial.md docs/cookbook.md docs/guide docs/reference \
	'examples/*.go' 'examples/*.md' '*/example*_test.go' 'cmd/fletch/internal/scaffold/job/*.go.tmpl' |
	gzip -9 --no-name >test/released/testdata/manual.tar.gz
