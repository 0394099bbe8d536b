#!/usr/bin/env bash
# Usage: oci.sh DIR NAME:TAG CONFIG > FILE
# Prints an OCI image archive whose only layer is DIR. CONFIG is the JSON object that says how to run the image.
set -euo pipefail
shopt -s inherit_errexit
umask 022
root=$1 name=$2 run=$3 epoch=${SOURCE_DATE_EPOCH:-0} type=application/vnd.oci.image
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
blobs=$work/image/blobs/sha256
mkdir -p "$blobs"

archive() { (cd "$1" && LC_ALL=C && tar --sort=name --mtime="@$epoch" --owner=0 --group=0 --numeric-owner -c -- *); }
digest() { sha256sum < "$1" | cut -d ' ' -f 1; }

# store makes standard input a blob, and prints its digest.
store() {
	cat > "$work/blob"
	sum=$(digest "$work/blob")
	mv "$work/blob" "$blobs/$sum"
	echo "$sum"
}

# describe TYPE DIGEST prints the fields of a blob's descriptor.
describe() { printf '"mediaType": "%s", "digest": "sha256:%s", "size": %d' "$type.$1" "$2" "$(stat -c %s "$blobs/$2")"; }

archive "$root" > "$work/layer"
layer=$(gzip -n < "$work/layer" | store)
config=$(store <<-END
	{"os": "linux", "architecture": "$(go env GOARCH)", "created": "$(date -u -d "@$epoch" +%FT%TZ)", "config": $run,
	"rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest "$work/layer")"]}}
END
)
manifest=$(store <<-END
	{"schemaVersion": 2, "mediaType": "$type.manifest.v1+json",
	"config": {$(describe config.v1+json "$config")}, "layers": [{$(describe layer.v1.tar+gzip "$layer")}]}
END
)
cat > "$work/image/index.json" <<-END
	{"schemaVersion": 2, "mediaType": "$type.index.v1+json", "manifests": [{$(describe manifest.v1+json "$manifest"),
	"annotations": {"io.containerd.image.name": "$name", "org.opencontainers.image.ref.name": "${name##*:}"}}]}
END
echo '{"imageLayoutVersion": "1.0.0"}' > "$work/image/oci-layout"
# docker load reads this file instead of the index.
cat > "$work/image/manifest.json" <<-END
	[{"Config": "blobs/sha256/$config", "RepoTags": ["$name"], "Layers": ["blobs/sha256/$layer"]}]
END
archive "$work/image"
