package main

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

// TestSiblingMasterDir finds the data of the packages' master, which jobs must not see. Other directories may be those of jobs.
func TestSiblingMasterDir(t *testing.T) {
	for dir, want := range map[string]string{
		"/var/lib/fletch/worker": "/var/lib/fletch/master",
		"/srv/worker":            "",
	} {
		if got := strings.Join(siblingMasterDir(dir), ","); got != want {
			t.Errorf("%s: %q, want %q", dir, got, want)
		}
	}
}

// TestReadMasterSection shares the configuration file with a master.
func TestReadMasterSection(t *testing.T) {
	for _, test := range []struct {
		file, secret, hidden string
		insecure             bool
	}{
		{`dir = "/srv/m"`, "", "/srv/m/raft", false},
		{`secret = "/srv/key"`, "", "/srv/key", false},
		{`secret = "/etc/fletch/link"`, "", "/etc/fletch/link", false}, // not only its directory
		{`insecure = true`, "", "", true},
		{`insecure = true`, "/srv/key", "", false},
		{"insecure = true\nsecret = '/srv/key'", "", "", false},
	} {
		path := filepath.Join(t.TempDir(), "config.toml")
		if err := os.WriteFile(path, []byte("[master]\n"+test.file), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("FLETCH_CONFIG", path)
		s := workerSettings{secret: test.secret}
		err := s.readMasterSection(cli.NewContext(nil, flag.NewFlagSet("", flag.ContinueOnError), nil))
		if err != nil || s.Insecure != test.insecure || test.hidden != "" && !slices.Contains(s.Hide, test.hidden) {
			t.Errorf("%s: insecure %v, hides %q, %v", test.file, s.Insecure, s.Hide, err)
		}
		s = workerSettings{Listen: "0.0.0.0:7401"}
		if err := s.readMasterSection(cli.NewContext(nil, flag.NewFlagSet("", flag.ContinueOnError), nil)); err != nil || s.Insecure {
			t.Errorf("%s: a worker that other machines reach is open, %v", test.file, err)
		}
	}
}

// A new key is written beside the file that a link leads to.
func TestLinkedSecret(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = errors.Join(os.Mkdir(dir+"/fletch", 0o700), os.WriteFile(dir+"/fletch/secret", nil, 0o600), os.Symlink("fletch/secret", dir+"/link"))
	}
	if places := secretPaths(dir + "/link"); err != nil || !slices.Contains(places, dir+"/fletch") || slices.Contains(places, dir) {
		t.Errorf("hides %q, %v", places, err)
	}
}
