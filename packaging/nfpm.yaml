# The .deb and the .rpm, for nfpm, which make dist runs in the directory that becomes the archive. Sources are relative to it.
name: fletch
version: ${VERSION}
release: "1"
arch: ${ARCH}
section: science
maintainer: The maintainers of Fletch <maintainers@fletch.invalid>
license: Apache-2.0
description: |
  MapReduce on Apache Arrow
  Jobs are ordinary typed Go. They run on all cores of one machine, or on a
  cluster of masters and workers. Machines that build jobs also need Go and
  gcc.

umask: 0o022
contents:
  - { src: bin/fletch, dst: /usr/bin/fletch }
  - { src: etc/fletch/config.toml, dst: /etc/fletch/config.toml, type: config|noreplace }
  - { src: lib/systemd/system/*, dst: /usr/lib/systemd/system/ }
  - { src: lib/systemd/system-preset/*, dst: /usr/lib/systemd/system-preset/ }
  - { src: share/man/man1/*, dst: /usr/share/man/man1/ }
  - { src: share/doc/fletch/copyright, dst: /usr/share/doc/fletch/ }
  - { src: share/doc/fletch/grafana.json, dst: /usr/share/doc/fletch/ }
  - { src: share/doc/fletch/wordcount/main.go, dst: /usr/share/doc/fletch/wordcount/ }
  - { src: share/doc/fletch/wordcount/texts/*, dst: /usr/share/doc/fletch/wordcount/texts/ }
  - { src: share/bash-completion/completions/fletch, dst: /usr/share/bash-completion/completions/fletch }
  - { src: share/fish/vendor_completions.d/fletch.fish, dst: /usr/share/fish/vendor_completions.d/fletch.fish }
  - { src: share/zsh/site-functions/_fletch, dst: /usr/share/zsh/vendor-completions/_fletch, packager: deb }
  - { src: share/zsh/site-functions/_fletch, dst: /usr/share/zsh/site-functions/_fletch, packager: rpm }

scripts:
  postinstall: ../../packaging/postinstall.sh
  preremove: ../../packaging/preremove.sh
  postremove: ../../packaging/postremove.sh

overrides:
  deb:
    depends: ["libc6 (>= ${GLIBC})", passwd]
  rpm:
    depends: ["libc.so.6(GLIBC_${GLIBC})(64bit)", shadow-utils]

rpm:
  summary: MapReduce on Apache Arrow
  buildhost: localhost
