package listing

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/plan"
	"fletch/internal/sys/vfs/hookfs"
	"fletch/internal/sys/vfs/memfs"
)

// likeAPFS ignores case, and whether an accent is a character of its own.
func likeAPFS(name string) string { return strings.ReplaceAll(strings.ToLower(name), "e\u0301", "é") }

// onMemfs runs a test on a file system that compares names after fold, or exactly if that is nil.
func onMemfs(t *testing.T, fold func(string) string, test func(t *testing.T, disk *memfs.Disk)) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(time.Now)
		disk.Fold = fold
		hookfs.Use(t, disk.Process(nil))
		test(t, disk)
	})
}

func appending(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Append}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
