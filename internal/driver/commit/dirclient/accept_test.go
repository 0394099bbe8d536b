package dirclient_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/driver/commit/dirclient"
)

var mounts = flag.String("mounts", "", "run the tests on a mounted file system: its directory, "+
	"or two that show the same files, separated by a colon")

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// places returns two paths of one empty directory. They differ if -mounts stands for two machines.
func places(t *testing.T) [2]string {
	dirs := filepath.SplitList(*mounts)
	if len(dirs) == 0 {
		dir := t.TempDir()
		return [2]string{dir, dir}
	}
	dir, err := os.MkdirTemp(dirs[0], "") //nolint:usetesting // it must be on that mount
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return [2]string{dir, filepath.Join(dirs[len(dirs)-1], filepath.Base(dir))}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestClient(t *testing.T) {
	dir := places(t)[0]
	objecttest.Test(t, dirclient.New(filepath.Join(dir, "bucket")))
	if left, err := os.ReadDir(filepath.Join(dir, "bucket")); len(left) > 0 {
		t.Errorf("an empty bucket has %v, %v", left, err)
	}
}

func TestOutputs(t *testing.T) {
	storagetest.Test(t, func(t *testing.T) string { return filepath.Join(places(t)[0], storagetest.ByManifest, "out") })
}
