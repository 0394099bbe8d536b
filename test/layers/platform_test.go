package layers

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// mayUseLinux has the code that may rely on Linux: package platform, measurements that are zero elsewhere, what only
// masters and workers run, and what only tests run.
const mayUseLinux = `internal/base/sys/platform internal/base/sys/machine internal/base/sys/confine
	master worker -worker/attempt -worker/internal -worker/executor cmd/fletch/internal/cluster
	test bench internal/base/sys/disktest internal/base/sys/kerneltest internal/base/sys/flock/flocktest`

// reliesOnLinux matches what would compile for macOS but not work there, and code that only one system compiles. The
// cross-compilation of make test-posix finds the rest.
var reliesOnLinux = regexp.MustCompile(
	`(?m)^//go:build .*\b(linux|darwin|fletch_posix)\b|"/(proc|sys|dev/shm)\b.*|\b(unix|syscall)\.(Raw)?Syscall.*`)

func TestPortableCode(t *testing.T) {
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "testdata" || d.Name() == "vendor" || isHidden(d.Name())):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go"), matches(mayUseLinux, name):
			return nil
		case strings.HasSuffix(name, "_linux.go"), strings.HasSuffix(name, "_darwin.go"):
			t.Errorf("%s is for one system: move what differs to internal/base/sys/platform", name)
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if found := reliesOnLinux.Find(text); found != nil {
			t.Errorf("%s relies on one system: move this to internal/base/sys/platform:\n%s", name, found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
