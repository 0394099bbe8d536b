#!/usr/bin/env bash
# Runs the tests of the Helm chart. Everything is downloaded first, because the node has no network.
set -euo pipefail
cd "$(dirname "$0")"
tools=${XDG_CACHE_HOME:-$HOME/.cache}/fletch-kubernetes-1.34

../install-tools.sh kubernetes
if [[ ! -f $tools/complete ]]; then
	command -v micromamba > /dev/null || { echo 'install micromamba: Kubernetes and Helm come from conda-forge' >&2 && exit 1; }
	micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge \
		kubernetes-{server,node,client}=1.34 kubernetes-helm=4.2 etcd=3.4 coredns=1.8 prometheus=2.34
	touch "$tools/complete"
fi
go mod download
go tool -modfile=../../tools/versitygw/go.mod -n versitygw > /dev/null

PATH=$tools/bin:$PATH GOPROXY=off go test -tags=machines -count=1 -vet=off -v -timeout=1h -exec './isolate.sh ./node.sh' . "$@"
