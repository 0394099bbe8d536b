package dirclient_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

const (
	out         = "/d/out"
	success     = out + "/_SUCCESS"
	reservation = out + "/_temporary/fletch"
)

// inMemory runs a test with its own clock, on a disk whose output has the part of job A.
func inMemory(t *testing.T, test func(*testing.T, *memfs.Disk)) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(time.Now)
		defer vfs.Use(disk.Process(nil))()
		must(t, run("A", location(out, plan.Append, false), "k=1"))
		test(t, disk)
	})
}

func wantJobs(t *testing.T, pattern, want string) {
	t.Helper()
	if is := jobsIn(t, pattern); is != want {
		t.Errorf("%s has %s, want %s", pattern, is, want)
	}
}

// stopAtCommit stages job B, and makes all its calls fail from the rename of its manifest on. Its part is then linked.
func stopAtCommit(t *testing.T, disk *memfs.Disk, mode plan.Mode, atRename func()) {
	commit, err := stage("B", location(out, mode, true), "k=1")
	must(t, err)
	stopped := false
	defer vfs.Use(disk.Process(func(c memfs.Call, perform func() error) error {
		if !stopped && c.Name == "rename" && c.Path == success {
			stopped = true
			defer vfs.Use(disk.Process(nil))()
			atRename()
		}
		if stopped {
			return syscall.EIO
		}
		return perform()
	}))()
	if commit() == nil {
		t.Fatal("the commit has succeeded")
	}
}

// hide does what NFS does before it replaces an open file.
func hide(t *testing.T, path string) (hidden string) {
	hidden = filepath.Join(filepath.Dir(path), ".nfs0001")
	must(t, vfs.Rename(path, hidden, vfs.Replace))
	return hidden
}

// copyAsAdvised follows the advice about a hidden file.
func copyAsAdvised(t *testing.T, message string) {
	t.Helper()
	match := regexp.MustCompile(`(\S+) is missing, .* copy (\S+) to that name`).FindStringSubmatch(message)
	if match == nil {
		t.Fatalf("there is no advice in %q", message)
	}
	text, err := vfs.ReadRegular(match[2], 1<<20)
	must(t, errors.Join(err, vfs.WriteFile(match[1], text, 0o666)))
}

func TestFilesOfOtherPrograms(t *testing.T) {
	for _, name := range []string{"0/task_1/part-00000.csv", "0/", "old-2024/notes.txt", "notes.txt"} {
		for _, mode := range []plan.Mode{plan.Create, plan.Append, plan.Replace} {
			for _, beforeJob := range []bool{true, false} {
				loc := location(filepath.Join(t.TempDir(), "out"), mode, true)
				path := loc.Path + "/_temporary/" + name
				commit := func() error { return run("A", loc, "k=1") }
				if !beforeJob {
					var err error
					commit, err = stage("A", loc, "k=1")
					must(t, err)
				}
				dir, file := filepath.Split(path)
				must(t, os.MkdirAll(dir, 0o777))
				if file != "" {
					must(t, os.WriteFile(path, nil, 0o600))
				}
				if err := commit(); err == nil && (beforeJob || file != "") {
					t.Errorf("mode %v: the job has succeeded beside %s", mode, name)
				}
				if _, err := os.Stat(path); err != nil {
					t.Errorf("mode %v: %v", mode, err)
				}
			}
		}
	}
}

func TestHiddenManifest(t *testing.T) {
	for _, reserved := range []bool{false, true} {
		inMemory(t, func(t *testing.T, _ *memfs.Disk) {
			must(t, run("B", location(out, plan.Append, true), "k=1"))
			commit := func() error { return run("C", location(out, plan.Append, true), "k=1") }
			if reserved {
				var err error
				commit, err = stage("C", location(out, plan.Append, true), "k=1")
				must(t, err)
			}
			hide(t, success)
			if is := jobsIn(t, out); is != "A B" && !strings.Contains(is, "_SUCCESS is missing") {
				t.Errorf("a reader finds %s", is)
			}
			_, err := publish.PublishedBy(t.Context(), out, "B-0")
			faulttest.Want(t, err, fault.Permanent, "_SUCCESS is missing")
			faulttest.Want(t, run("D", location(out, plan.Append, false), "k=1"), fault.Permanent, "is missing")
			err = commit()
			copyAsAdvised(t, fmt.Sprint(err))
			must(t, publish.Revoke("C-0", location(out, plan.Append, true)))
			must(t, run("E", location(out, plan.Append, true), "k=1"))
			wantJobs(t, out, "A B E")
		})
	}
}

// A hidden file is deleted when its last reader closes it.
func TestLostManifest(t *testing.T) {
	for _, reserved := range []bool{false, true} {
		inMemory(t, func(t *testing.T, _ *memfs.Disk) {
			loc := location(out, plan.Append, true)
			must(t, run("B", loc, "k=1"))
			commit, want := func() error { return run("C", loc, "k=1") }, "A B"
			if reserved {
				var err error
				commit, err = stage("C", loc, "k=1")
				must(t, err)
				want = "move the output away"
			}
			must(t, vfs.Remove(success))
			if is := jobsIn(t, out); !strings.Contains(is, want) {
				t.Errorf("a reader finds %s, want %s", is, want)
			}
			faulttest.Want(t, commit(), fault.Permanent, "_SUCCESS", "move the output away")
			must(t, vfs.Rename(out, "/d/old", vfs.Replace))
			must(t, run("D", loc, "k=1"))
			wantJobs(t, out, "D")
		})
	}
}

func TestManifestLostBetweenJobs(t *testing.T) {
	for _, wrote := range []bool{false, true} {
		for _, byManifest := range []bool{false, true} {
			inMemory(t, func(t *testing.T, _ *memfs.Disk) {
				must(t, errors.Join(vfs.RemoveAll(out), run("A", location(out, plan.Append, wrote), "k=1")))
				must(t, vfs.Remove(success))
				loc := location(out, plan.Append, byManifest)
				faulttest.Want(t, run("B", loc, "k=1"), fault.Permanent, "has lost its _SUCCESS", "create an empty")
				faulttest.Want(t, publish.Stage("B-0", loc), fault.Permanent, "has lost its _SUCCESS")
				wantJobs(t, out, "A")
				must(t, errors.Join(vfs.WriteFile(success, nil, 0o666), run("B", loc, "k=1")))
				wantJobs(t, out, "A B")
			})
		}
	}
}

func TestAppendBesidePartsOfOtherEngines(t *testing.T) {
	for _, byManifest := range []bool{false, true} {
		dir := t.TempDir()
		for _, name := range []string{
			"part-00000", "part-00001.txt", "part-00002-0a1b2c3d-0000-4000-8000-123456789012.txt",
			"part-00003-0a1b2c3d-0000-4000-8000-123456789012-c000.txt", "part-00004-of-00005.txt",
		} {
			must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		}
		must(t, run("A", location(dir, plan.Append, byManifest), "k=1"))
	}
}

// dieWithoutReservation lets job B lose its reservation at its commit, and die before it deletes the old part.
func dieWithoutReservation(t *testing.T, disk *memfs.Disk, loc plan.Location) {
	commit, err := stage("B", loc, "k=1")
	must(t, err)
	committed := false
	defer vfs.Use(disk.Process(func(c memfs.Call, perform func() error) error {
		if committed {
			return syscall.EIO
		}
		if committed = c.Name == "rename" && c.Path == success; committed {
			must(t, disk.Process(nil).Remove(reservation))
		}
		return perform()
	}))()
	if commit() == nil {
		t.Fatal("the commit has succeeded")
	}
}

func TestReservationLostBeforeCleanUp(t *testing.T) {
	appendC := func(byManifest bool) func() error {
		return func() error { return run("C", location(out, plan.Append, byManifest), "k=1") }
	}
	for name, next := range map[string]struct {
		act  func() error
		want string
	}{
		"a job that swaps":      {appendC(false), "B C"},
		"a job with the option": {appendC(true), "B C"},
		"the job's clean-up":    {func() error { return publish.Revoke("B-0", location(out, plan.Append, true)) }, "B"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, disk *memfs.Disk) {
				dieWithoutReservation(t, disk, location(out, plan.Replace, true))
				wantJobs(t, out, "B")
				must(t, next.act())
				wantJobs(t, out, next.want)
				if parts, err := vfs.ReadDir(out + "/k=1"); len(parts) != len(strings.Fields(next.want)) {
					t.Errorf("other programs see %v, %v", parts, err)
				}
			})
		})
	}
}

func TestReservationOfRepairLostBeforeCleanUp(t *testing.T) {
	inMemory(t, func(t *testing.T, disk *memfs.Disk) {
		dieWithoutReservation(t, disk, location(out, plan.Append, true))
		wantJobs(t, out, "A B")
		text, err := vfs.ReadRegular(success, 1<<20)
		must(t, err)
		m := manifest.Parse(text) // becomes that of a repair
		m.Removed = []string{m.Parts[0].Name}
		m.Parts = m.Parts[1:]
		must(t, vfs.WriteFile(success, m.Encode(), 0o666))
		wantJobs(t, out, "B")
		must(t, publish.Revoke("B-0", location(out, plan.Append, true)))
		wantJobs(t, out, "B")
	})
}

func TestReaderUndoesHalfOfARename(t *testing.T) {
	inMemory(t, func(t *testing.T, disk *memfs.Disk) {
		stopAtCommit(t, disk, plan.Replace, func() { hide(t, success) })
		wantJobs(t, out, "A")
	})
}

func TestHiddenReservation(t *testing.T) {
	inMemory(t, func(t *testing.T, disk *memfs.Disk) {
		stopAtCommit(t, disk, plan.Replace, func() {})
		hidden := hide(t, reservation)
		for _, byManifest := range []bool{false, true} {
			faulttest.Want(t, run("C", location(out, plan.Append, byManifest), "k=1"), fault.Permanent, hidden)
		}
		faulttest.Want(t, publish.Revoke("B-0", location(out, plan.Replace, true)), fault.Permanent, hidden)
		copyAsAdvised(t, jobsIn(t, out))
		wantJobs(t, out, "A")
		must(t, errors.Join(vfs.Remove(hidden), vfs.Remove(reservation)))
		wantJobs(t, out, "A")
		must(t, run("C", location(out, plan.Append, false), "k=1"))
		wantJobs(t, out, "A C")
	})
}

func TestReservationLostAtCommit(t *testing.T) {
	inMemory(t, func(t *testing.T, disk *memfs.Disk) {
		vfs.Use(disk.Process(func(c memfs.Call, perform func() error) error {
			if c.Name == "rename" && c.Path == success {
				must(t, disk.Process(nil).Remove(reservation))
			}
			return perform()
		}))
		must(t, run("B", location(out, plan.Replace, true), "k=1"))
		wantJobs(t, out, "B")
	})
}

func TestReaderThroughLink(t *testing.T) {
	dir := t.TempDir()
	loc := location(dir+"/out", plan.Replace, true)
	must(t, run("A", loc, "k=1"))
	_, err := stage("B", loc, "k=1")
	must(t, errors.Join(err,
		os.WriteFile(dir+"/out/k=1/part-00000-00000-B_0.0_0_1.1.txt", nil, 0o600),
		os.Mkdir(dir+"/view", 0o777), os.Symlink(dir+"/out/k=1", dir+"/view/k=1")))
	wantJobs(t, dir+"/view", "A")
}

// cachingStats is caching for Lstat too.
type cachingStats struct{ caching }

func (c cachingStats) Lstat(path string) (fs.FileInfo, error) {
	for name := range c.missing {
		if strings.HasPrefix(path+"/", name+"/") {
			return nil, syscall.ENOENT
		}
	}
	return c.FS.Lstat(path)
}

func TestRecoveryAfterCachedAbsence(t *testing.T) {
	for _, name := range []string{out, success, out + "/_temporary", reservation} {
		inMemory(t, func(t *testing.T, disk *memfs.Disk) {
			loc := location(out, plan.Append, true)
			commit, err := stage("B", loc, "k=1")
			must(t, err)
			forget := func() { vfs.Use(cachingStats{caching{disk.Process(nil), map[string]bool{name: true}}}) }
			forget()
			if published, err := publish.PublishedBy(t.Context(), out, "A-0"); !published || err != nil {
				t.Errorf("%s: published: %v, %v", name, published, err)
			}
			forget()
			if !publish.SeesStaged("B-0", out, true) {
				t.Errorf("%s: the reservation is not seen", name)
			}
			forget()
			must(t, publish.Revoke("B-0", loc))
			if vfs.Use(disk.Process(nil)); commit() == nil {
				t.Errorf("%s: a revoked job has committed", name)
			}
		})
	}
}

func TestUnfitMountOfAnotherWorker(t *testing.T) {
	loc, table := location(filepath.Join(t.TempDir(), "out"), plan.Append, true), filepath.Join(t.TempDir(), "mounts")
	must(t, errors.Join(publish.Stage("A-0", loc), os.WriteFile(table, []byte("s:/ / nfs4 rw,nocto 0 0\n"), 0o600)))
	defer vfs.Use(lesser{mounts: table})()
	o, err := publish.AdoptOutput("A-0", loc)
	must(t, err)
	faulttest.Want(t, o.Publish([]plan.Part{{Name: "A_0.0_0_1.1.00000"}}), fault.Permanent, "nocto")
	faulttest.Want(t, o.Abort(), fault.Permanent, "nocto")
}

func TestSwapAfterTombstone(t *testing.T) {
	for _, content := range []string{"", "removed\n"} {
		inMemory(t, func(t *testing.T, _ *memfs.Disk) {
			tombstone := fmt.Sprintf("%s-late-%d-B-0", reservation, time.Now().Unix())
			must(t, errors.Join(vfs.Mkdir(out+"/_temporary", 0o777), vfs.WriteFile(tombstone, []byte(content), 0o666)))
			if content != "" {
				must(t, vfs.WriteFile(out+"/k=1/part-00000-B_0.0_0_1.1.txt", nil, 0o666))
			}
			must(t, run("C", location(out, plan.Append, false), "k=1"))
			wantJobs(t, out, "A C")
		})
	}
}

// Without a trace of a commit by manifest, parts cost no more calls per directory than other files.
func TestCallsOfOrdinaryInputs(t *testing.T) {
	const leaves = 20
	count := func(name string) (calls int) {
		disk := memfs.New(time.Now)
		defer vfs.Use(disk.Process(nil))()
		for i := range leaves {
			dir := fmt.Sprint("/in/k=", i)
			must(t, errors.Join(vfs.MkdirAll(dir, 0o777), vfs.WriteFile(dir+"/"+name, []byte("a"), 0o666)))
		}
		vfs.Use(disk.Process(func(_ memfs.Call, perform func() error) error { calls++; return perform() }))
		wantJobs(t, "/in", strings.TrimSpace(strings.Repeat("A ", leaves)))
		return calls
	}
	parts, others := count("part-00000-A.txt"), count("A.txt")
	if t.Log(parts, others); parts >= others+leaves {
		t.Errorf("parts cost %d calls, and other files %d", parts, others)
	}
}
