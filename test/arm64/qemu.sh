#!/usr/bin/env bash
# Runs an arm64 program under qemu-user: qemu.sh PROGRAM ARGUMENT..., as go test -exec calls it.
#
# Without binfmt_misc, the kernel refuses to start the program when a test runs os.Args[0]. So os.Args[0] is the name of a script that
# starts it under qemu again.
set -euo pipefail

dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
self=$dir/${1##*/}
printf '#!/usr/bin/env bash\nexec qemu-aarch64-static -0 "$0" %q "$@"\n' "$(realpath "$1")" > "$self"
chmod +x "$self"
"$self" "${@:2}"
