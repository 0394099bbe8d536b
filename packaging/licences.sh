#!/usr/bin/env bash
# Prints the licences of Go and of the modules that fletch links. They require their text to accompany the program.
set -euo pipefail
cd "$(dirname "$0")/.."

printf 'Go\n\n' && cat "$(go env GOROOT)/LICENSE"
go list -deps -f '{{with .Module}}{{.Path}} {{.Dir}}{{end}}' ./cmd/fletch | sort -u | while read -r module dir; do
	for file in "$dir"/{LICENSE,LICENCE,COPYING,NOTICE}*; do
		[[ ! -f $file ]] || { printf '\n\n%s: %s\n\n' "$module" "${file##*/}" && cat "$file"; }
	done
done
