//go:build machines

package packages

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/test/harness"
)

// timeout is for commands that compile everything, on a busy machine.
const timeout = 20 * time.Minute

// work is what a user does in the directory of a job.
const work = `
go test ./...
fletch run . --input data --output ~/counts
fletch cluster up
fletch submit . --input data --output ~/counts-cluster
fletch cluster down
cmp ~/counts/part-00000.csv ~/counts-cluster/part-00000.csv
`

// made returns the file that make dist has made with this ending.
func made(t *testing.T, ending string) string {
	t.Helper()
	files, err := filepath.Glob("../../dist/*" + ending)
	harness.Must(t, err)
	if len(files) != 1 {
		t.Fatalf("dist has %d files *%s: run make packages", len(files), ending)
	}
	return files[0]
}

// add copies a file into the root's /tmp.
func (r *root) add(file string) (path string) {
	r.t.Helper()
	text, err := os.ReadFile(file)
	harness.Must(r.t, err)
	path = "/tmp/" + filepath.Base(file)
	harness.Must(r.t, os.WriteFile(r.path(path), text, 0o644))
	return path
}

// useBy lets one user make a job and run it, and another one run a copy of it.
func useBy(ann, bob user) {
	admin := ann.admin()
	admin.run(time.Minute, "chown -R ann "+goCache)
	ann.run(timeout, "fletch version && fletch init traffic && cd traffic"+work)
	admin.run(time.Minute, "mkdir ~bob/jobs && cp -r ~ann/traffic ~bob/jobs/copy && chown -R bob ~bob/jobs "+goCache)
	bob.run(timeout, "cd jobs/copy"+work)
}

// systemd stands for the real one, and records what the package asks of it.
const systemd = `
mkdir -p /run/systemd/system
printf '#!/bin/sh\necho "$*" >> /run/asked\n' > /usr/bin/systemctl.new
chmod 755 /usr/bin/systemctl.new
mv /usr/bin/systemctl.new /usr/bin/systemctl`

// asked returns what the package has asked of systemd since the last call, apart from reading the units.
func (r *root) asked() string {
	r.t.Helper()
	text, err := os.ReadFile(r.path("run/asked"))
	harness.Must(r.t, err)
	harness.Must(r.t, os.Remove(r.path("run/asked")))
	return strings.ReplaceAll(string(text), "daemon-reload\n", "")
}

func TestDeb(t *testing.T) {
	r := newRoot(t)
	admin := r.admin()
	deb := r.add(made(t, ".deb"))
	admin.run(time.Minute, systemd)
	admin.run(time.Minute, "dpkg --install "+deb)
	if asked := r.asked(); asked != "" {
		t.Errorf("the installation asks systemd for %s", asked)
	}
	home := admin.run(time.Minute, "stat --format='%U %a' $(getent passwd fletch | cut -d : -f 6)")
	if !strings.HasSuffix(home, "\nfletch 750\n") {
		t.Errorf("the home of the user fletch: %s", home)
	}

	useBy(r.newUser("ann", 4001), r.newUser("bob", 4002))
	admin.run(timeout, daemons)

	admin.run(time.Minute, "dpkg --install "+deb)
	if asked := r.asked(); asked != "" {
		t.Errorf("the upgrade asks systemd for %s", asked)
	}
	admin.run(time.Minute, `
dpkg --remove fletch
test ! -e /usr/bin/fletch
grep 'peers = \["m1=127.0.0.1:7400"\]' /etc/fletch/config.toml
test -d /var/lib/fletch/worker
getent passwd fletch`)
	if asked := r.asked(); asked != "--no-reload disable --now fletch-master.service fletch-worker.service\n" {
		t.Errorf("the removal asks systemd for %q", asked)
	}
}

// daemons starts a master and a worker as their units do, with a secret, and lets bob submit a job to them with a token.
const daemons = `
fletch secret create /etc/fletch/secret
(umask 077; fletch secret worker /etc/fletch/secret > /etc/fletch/worker.secret)
chgrp fletch /etc/fletch/*secret
chmod 640 /etc/fletch/*secret
sed -i 's/^#secret = "\/etc/secret = "\/etc/' /etc/fletch/config.toml
sed -i 's/^#id = "m1"/id = "m1"/; s/^#peers = .*/peers = ["m1=127.0.0.1:7400"]/' /etc/fletch/config.toml
trap 'cat /run/*.log' EXIT
running=
for daemon in master worker; do
	start=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/fletch-$daemon.service)
	setpriv --reuid=fletch --regid=fletch --clear-groups env HOME=/var/lib/fletch $start > /run/$daemon.log 2>&1 &
	running="$running $!"
done
cp -r ~bob/jobs/copy/data /srv/data
cd ~bob/jobs/copy
export HOME=/home/bob PATH=` + goDir + `/bin:$PATH FLETCH_CONFIG=/etc/fletch/config.toml FLETCH_MASTER=127.0.0.1:7400
fletch token create bob --secret /etc/fletch/secret > ~/token
chown bob ~/token
chmod 600 ~/token
export FLETCH_SECRET=$HOME/token
setpriv --reuid=bob --regid=bob --clear-groups fletch submit . --input /srv/data --output /srv/counts
setpriv --reuid=bob --regid=bob --clear-groups cmp ~/counts/part-00000.csv /srv/counts/part-00000.csv
kill $running
wait`

// TestArchive has no user who could install something for others: each unpacks the archive at home.
func TestArchive(t *testing.T) {
	r := newRoot(t)
	archive := r.add(made(t, ".tar.gz"))
	ann, bob := r.newUser("ann", 4001), r.newUser("bob", 4002)
	for _, u := range []*user{&ann, &bob} {
		u.run(time.Minute, "mkdir "+u.name+"s && tar -C "+u.name+"s -xf "+archive)
		u.path = filepath.Join(u.home, u.name+"s", strings.TrimSuffix(filepath.Base(archive), ".tar.gz"), "bin") + ":" + u.path
	}
	useBy(ann, bob)
}

// TestInstall sees that make uninstall removes what make install has installed.
func TestInstall(t *testing.T) {
	dir := t.TempDir()
	files := func() (names []string) {
		harness.Must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				names = append(names, strings.TrimPrefix(path, dir))
			}
			return err
		}))
		return names
	}
	for _, target := range []string{"install", "uninstall"} {
		if out, err := exec.Command("make", "-C", "../..", target, "DESTDIR="+dir, "PREFIX=/usr").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		have := files()
		if target == "install" && (len(have) < 30 || !slices.Contains(have, "/usr/bin/fletch")) || target == "uninstall" && len(have) > 0 {
			t.Errorf("after make %s there is %v", target, have)
		}
	}
}

// TestSameBytes sees that the same sources give the same packages, wherever and whenever they are built.
func TestSameBytes(t *testing.T) {
	sums := func() string {
		const build = `
git -C ../.. ls-files -z --cached --others --exclude-standard | tar -C ../.. --null -T - -c | tar -C "$1" -x
make -C "$1" dist >&2
cd "$1/dist" && sha256sum *`
		cmd := exec.Command("/bin/bash", "-euo", "pipefail", "-c", build, "build", t.TempDir())
		cmd.Env = append(os.Environ(), "SOURCE_DATE_EPOCH=1700000000")
		out, err := cmd.Output()
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			t.Fatalf("%v\n%s", err, exit.Stderr)
		}
		harness.Must(t, err)
		return string(out)
	}
	if one, other := sums(), sums(); one != other || strings.Count(one, "\n") != 3 {
		t.Errorf("the packages differ:\n%s%s", one, other)
	}
}
