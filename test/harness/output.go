package harness

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// attempt is what the names of parts in a store have in addition. It differs each time.
var attempt = regexp.MustCompile(`^(part-[0-9]+)-[^/]*_[0-9]+\.[0-9]+`)

// Parts returns the part files of an output, by name. An attempt in a name is left out.
func Parts(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "part-*"))
	Must(t, err)
	all := map[string][]byte{}
	for _, name := range names {
		all[attempt.ReplaceAllString(filepath.Base(name), "$1")], err = os.ReadFile(name)
		Must(t, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "_SUCCESS")); err != nil {
		t.Errorf("the output is not complete: %v", err)
	}
	return all
}

// Same checks that two outputs are identical.
func Same(t *testing.T, got, want string) {
	t.Helper()
	g, w := Parts(t, got), Parts(t, want)
	bytesOf := 0
	for name := range w {
		bytesOf += len(w[name])
		if !bytes.Equal(g[name], w[name]) {
			t.Errorf("%s of %s has %d bytes and differs from the %d bytes of %s", name, got, len(g[name]), len(w[name]), want)
		}
	}
	if len(g) != len(w) || bytesOf == 0 {
		t.Errorf("%s has %d parts, %s has %d with %d bytes", got, len(g), want, len(w), bytesOf)
	}
	// The only other file is the manifest. In a store, an attempt that has lost may still be removing what it staged, and the test server
	// may keep the empty directory. S3Server.Left waits for these files.
	entries, err := os.ReadDir(got)
	Must(t, err)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == "_temporary" })
	if len(entries) != len(g)+1 {
		t.Errorf("%s holds %v", got, entries)
	}
}
