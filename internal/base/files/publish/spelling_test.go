package publish

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs/hookfs"
	"fletch/internal/base/sys/vfs/memfs"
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

// publishIn writes a file into each directory, with the directory's name as its content.
func publishIn(t *testing.T, job string, loc plan.Location, directories ...string) error {
	for directory := range strings.SplitSeq(directories[0], "/") {
		column, _, _ := strings.Cut(directory, "=")
		loc.By = append(loc.By, column)
	}
	o, err := NewOutput(job, loc)
	must(t, err)
	defer func() { must(t, o.Abort()) }()
	return o.Publish([]plan.Part{writeDirectories(t, o, "a", 0, directories...)})
}

// wantRowsIn checks that the output /out has a file of publishIn in each directory, and no other.
func wantRowsIn(t *testing.T, disk *memfs.Disk, directories ...string) {
	t.Helper()
	got := map[string]bool{}
	disk.Walk("/", func(name string, content []byte, _ time.Time) {
		if got[string(content)] = true; name == "/out/"+manifest.Name {
			delete(got, string(content))
		} else if filepath.Dir(name) != "/out/"+string(content) {
			t.Errorf("%s has the rows of %q", name, content)
		}
	})
	if !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(slices.Values(directories))) {
		t.Errorf("the output has the rows of %v, want %q", got, directories)
	}
}

func TestPartitionsThatDifferInSpelling(t *testing.T) {
	for _, pair := range [][]string{
		{"country=DE", "country=de"},
		{"city=Orléans", "city=Orle\u0301ans"},
		{"country=DE/day=1", "country=de/day=2"},
		{"day=1/country=DE", "day=1/country=de"},
	} {
		for _, loc := range []plan.Location{at("/out"), appending("/out"), replacing("/out")} {
			onMemfs(t, nil, func(t *testing.T, disk *memfs.Disk) {
				must(t, publishIn(t, "both", loc, pair...))
				wantRowsIn(t, disk, pair...)
			})
			onMemfs(t, likeAPFS, func(t *testing.T, disk *memfs.Disk) {
				faulttest.Want(t, publishIn(t, "both", loc, pair...), fault.Permanent, "can't tell", "strings.ToLower")
				wantRowsIn(t, disk)
			})
		}
		onMemfs(t, likeAPFS, func(t *testing.T, disk *memfs.Disk) {
			must(t, publishIn(t, "first", appending("/out"), pair[0]))
			must(t, publishIn(t, "same", appending("/out"), pair[0]))
			faulttest.Want(t, publishIn(t, "other", appending("/out"), pair[1]), fault.Permanent, "can't tell")
			wantRowsIn(t, disk, pair[0])
			must(t, publishIn(t, "replacement", replacing("/out"), pair[1]))
			wantRowsIn(t, disk, pair[1])
		})
	}
}

// A job that bypasses the lock of a slow one must notice it, even if the two spell the output differently.
func TestRivalWithAnotherSpelling(t *testing.T) {
	for other, fold := range map[string]func(string) string{"/OUT": likeAPFS, "/Out": nil} {
		onMemfs(t, fold, func(t *testing.T, _ *memfs.Disk) {
			publishText(t, "old", namedRun("/out", "old"), "old")
			slow, _ := beginRun(t, "/out", "slow", nil)
			defer func() { must(t, slow.Abort()) }()
			previous, _, err := slow.acquire()
			must(t, err)
			defer previous.Close()
			rivals, err := dirOutputAt(other, appending(other), processStaging(other, "next")).rivals()
			if must(t, err); (len(rivals) == 1) != (fold != nil) {
				t.Errorf("the rivals for %s are %v", other, rivals)
			}
		})
	}
}
