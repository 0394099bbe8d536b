//go:build integration

package cluster

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fletch/internal/cluster/plugins"
	"fletch/test/harness"
)

// TestPluginRefused submits plugins that can't be opened.
func TestPluginRefused(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	good, err := os.ReadFile(pluginAlone(t, "wordcount"))
	harness.Must(t, err)
	manifest, shared := split(t, good)
	plain := plainBuild(t)

	cut := shared[:len(shared)/2]
	other := strings.Replace(string(good), `"fletch/fault":"`+manifest.Sources["fletch/fault"][:8], `"fletch/fault":"00000000`, 1)
	damaged := append([]byte(nil), good...)
	damaged[len(shared)/3] ^= 1
	packed, err := os.ReadFile(plugin(t, "wordcount"))
	harness.Must(t, err)
	packed[len(shared)/3] ^= 1
	for name, test := range map[string]struct {
		file []byte
		want string
	}{
		"plain":     {plain, `it was not made by fletch build`},
		"text":      {[]byte("no plugin"), `it is not a shared object`},
		"truncated": {cut, `it is truncated after \d+ of at least \d+ bytes`},
		"damaged":   {damaged, `the plugin is damaged`},
		"packed":    {packed, regexp.QuoteMeta(dir) + `/packed.so: the plugin is damaged`},
		"other":     {[]byte(other), `the sources of fletch/fault differ`}, // and there is no program behind it that could open it
		"nojob":     {stamp(t, manifest, plain), `has no function Job: declare func Job`},
	} {
		path := filepath.Join(dir, name+".so")
		harness.Must(t, os.WriteFile(path, test.file, 0o600))
		c.Complains(t, 1, test.want, "submit", "--quiet", path, "--input", texts(t), "--output", dir+"/none")
	}
}

// plainBuild builds a package without a function Job with Go, and the flags of fletch build.
func plainBuild(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "plain.so")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-buildmode=plugin", "-ldflags=-s -w", "-o", path, "./testdata/jobs/nojob").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text, err := os.ReadFile(path)
	harness.Must(t, err)
	return text
}

// split removes a plugin's manifest: its text, its length in 8 bytes, and the 16 bytes that end every plugin.
func split(t *testing.T, file []byte) (m plugins.Manifest, object []byte) {
	t.Helper()
	end := len(file) - 24
	at := end - int(binary.LittleEndian.Uint64(file[end:]))
	harness.Must(t, json.Unmarshal(file[at:end], &m))
	return m, file[:at]
}

// stamp adds a manifest.
func stamp(t *testing.T, m plugins.Manifest, object []byte) []byte {
	t.Helper()
	sum := sha256.Sum256(object)
	m.Size, m.SHA256 = int64(len(object)), hex.EncodeToString(sum[:])
	file, err := m.Append(append([]byte(nil), object...))
	harness.Must(t, err)
	return file
}
