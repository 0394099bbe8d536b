package fletch

import (
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// linked is a package that go list names.
type linked struct {
	ImportPath string

	GoFiles, SFiles                                              []string
	CgoFiles, CFiles, CXXFiles, HFiles, SysoFiles, EmbedPatterns []string
}

// TestSources sees that Sources holds what runs jobs: what the examples link, all formats, and the program that opens a plugin.
func TestSources(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-json=ImportPath,GoFiles,SFiles,CgoFiles,CFiles,CXXFiles,HFiles,SysoFiles,EmbedPatterns", "./examples/...", "./format/...", "./engine/...", "./client", "./cmd/executor").Output()
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for d := json.NewDecoder(strings.NewReader(string(out))); ; found++ {
		var p linked
		if err := d.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		dir, ok := strings.CutPrefix(p.ImportPath, "fletch/")
		if !ok || strings.HasPrefix(dir, "examples/") || strings.HasSuffix(dir, "test") {
			continue // no job links what serves tests
		}
		if n := len(slices.Concat(p.CgoFiles, p.CFiles, p.CXXFiles, p.HFiles, p.SysoFiles, p.EmbedPatterns)); n > 0 {
			t.Errorf("%s has %d files that are neither Go nor assembly: package plugins must hash them too", p.ImportPath, n)
		}
		for _, name := range slices.Concat(p.GoFiles, p.SFiles) {
			if _, err := fs.Stat(Sources, path.Join(dir, name)); err != nil {
				t.Errorf("running a job needs %s: embed its package in Sources (%v)", p.ImportPath, err)
				break
			}
		}
	}
	if found < 100 {
		t.Errorf("go list names %d packages", found)
	}
}

func TestUnpackWritesOnlySources(t *testing.T) {
	dir := t.TempDir()
	if err := Unpack(dir); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"go.sum":                     true,
		"LICENSE":                    true,
		"engine/map.go":              true,
		"format/csvio/marks_amd64.s": true,
		"engine/example_test.go":     false,
		"cmd/internal/open/testdata": false,
		"internal/cluster/api/fletch/v1/graph.proto": false,
	} {
		if _, err := fs.Stat(Sources, name); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(path.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: %v, want it unpacked: %t", name, err, want)
		}
	}
}

// TestTablesAreOptional checks that only the jobs that use a format of tables link its code.
func TestTablesAreOptional(t *testing.T) {
	const avro, roaring, table = "github.com/twmb/avro", "github.com/RoaringBitmap/roaring/v2", "fletch/format/internal/table"
	for packages, want := range map[string][]string{
		"./cmd/executor ./local ./client ./engine/... ./connector/... ./format/...io ./format/sink ./format/source": nil,
		"./examples/lakehouse": {roaring, table},
		"./format/iceberg":     {avro, roaring, table},
	} {
		out, err := exec.Command("go", strings.Fields("list -deps "+packages)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		all := strings.Fields(string(out))
		if got := slices.DeleteFunc([]string{avro, roaring, table}, func(p string) bool { return !slices.Contains(all, p) }); !slices.Equal(got, want) {
			t.Errorf("%s: linked are %q, want %q", packages, got, want)
		}
	}
}

func TestDir(t *testing.T) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		t.Fatal(err)
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		t.Fatal("the test does not say how it was built")
	}
	trimmed := slices.Contains(info.Settings, debug.BuildSetting{Key: "-trimpath", Value: "true"})
	if dir, ok := Dir(); ok == trimmed || ok && dir != strings.TrimSpace(string(out)) {
		t.Errorf("Dir() = %q, %t, want %s; without the directory: %t", dir, ok, out, trimmed)
	}
}

// TestVersion sees that the modules which get the sources have the version too.
func TestVersion(t *testing.T) {
	text, err := Sources.ReadFile("version.go")
	if err != nil || !strings.Contains(string(text), strconv.Quote(Version)) {
		t.Errorf("%v: %s", err, text)
	}
}
