package dirclient_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

func location(path string, mode plan.Mode, byManifest bool) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: mode, By: []string{"k"}, ByManifest: byManifest}
}

// stage begins a job that writes its name into some directories. It returns the function that commits it.
func stage(job string, loc plan.Location, directories ...string) (commit func() error, _ error) {
	o, err := publish.NewOutput(job+"-0", loc)
	if err != nil {
		return nil, err
	}
	files := publish.NewDirectoryParts(o, job+"_0.0_0_1.1", 0)
	for _, dir := range directories {
		w, err := files.Create(dir)
		if err == nil {
			_, err = io.WriteString(w, job)
			w.AddRows(1)
			err = errors.Join(err, files.Add(dir, w))
		}
		if err != nil {
			return nil, errors.Join(err, o.Abort())
		}
	}
	part, err := files.Commit()
	if err != nil {
		return nil, errors.Join(err, o.Abort())
	}
	return func() error { return errors.Join(o.Publish([]plan.Part{part}), o.Abort()) }, nil
}

func run(job string, loc plan.Location, directories ...string) error {
	commit, err := stage(job, loc, directories...)
	if err != nil {
		return err
	}
	return commit()
}

// jobsIn returns the job of each part that Fletch's readers find, in order.
func jobsIn(t *testing.T, pattern string) string {
	t.Helper()
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: &plan.Input{Patterns: []string{pattern}}}}}
	listing, err := jobinput.List(t.Context(), g, []plan.Stage{{}}, jobinput.Scope{})
	if err != nil {
		return err.Error()
	}
	var jobs []string
	files := listing.Loaded()
	for _, f := range files {
		name := filepath.Base(f.Name)
		jobs = append(jobs, string(name[strings.IndexFunc(name, unicode.IsUpper)]))
	}
	slices.Sort(jobs)
	return strings.Join(jobs, " ")
}

// wantOnly checks that a directory has nothing but parts, their directories and the manifest.
func wantOnly(t *testing.T, out string, names int) {
	t.Helper()
	var found []string
	must(t, filepath.WalkDir(filepath.Dir(out), func(path string, _ fs.DirEntry, err error) error {
		found = append(found, path)
		return err
	}))
	if len(found)-1 != names {
		t.Errorf("there are %q, want %d names", found[1:], names)
	}
}

// interleave writes a first output. Then it calls outer, and inner before the selected system calls of that.
func interleave(t *testing.T, first plan.Location, outer, inner func(), selects func(memfs.Call) bool) {
	disk := memfs.New(time.Now)
	defer vfs.Use(disk.Process(nil))()
	must(t, run("A", first, "k=1", "k=2"))
	one := make(chan struct{}, 1) // a lock that synctest can see
	vfs.Use(disk.Process(func(c memfs.Call, perform func() error) error {
		one <- struct{}{}
		defer func() { <-one }()
		if selects(c) {
			defer vfs.Use(disk.Process(nil))()
			inner()
		}
		return perform()
	}))
	outer()
}

// Readers see the old output or the new one: at each call of a job, and if a whole job runs at any of their calls.
func TestReaders(t *testing.T) { synctest.Test(t, testReaders) }

func testReaders(t *testing.T) {
	for _, c := range []struct {
		mode              plan.Mode
		pattern, old, new string
	}{
		{plan.Replace, "/d/out", "A A", "B B"},
		{plan.Replace, "/d/*/k=*/part-*", "A A", "B B"},
		{plan.Replace, "/d/out/k=2", "A", "B"},
		{plan.Append, "/d", "A A", "A A B B"},
	} {
		for _, oldByManifest := range []bool{false, true} {
			first := location("/d/out", plan.Append, oldByManifest)
			job := func() { must(t, run("B", location("/d/out", c.mode, true), "k=2", "k=3")) }
			read := func() {
				if is := jobsIn(t, c.pattern); is != c.old && is != c.new {
					t.Errorf("%+v: a reader finds %s", c, is)
				}
			}
			interleave(t, first, job, read, func(c memfs.Call) bool { return c.Writes && c.Name != "sync" })
			for at, calls := 1, 1; at <= calls; at++ {
				calls = 0
				interleave(t, first, read, job, func(memfs.Call) bool { calls++; return calls == at })
			}
		}
	}
}

func TestProtocolsAlternate(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	for i, job := range []string{"A", "B", "C"} {
		must(t, run(job, location(out, plan.Append, i != 1), "k="+job))
	}
	if is := jobsIn(t, out); is != "A B C" {
		t.Errorf("after three appends, there are %s", is)
	}
	wantOnly(t, out, 8)
	before, err := os.Stat(out)
	must(t, err)
	must(t, run("D", location(out, plan.Replace, true), "k=1/l=2"))
	if after, err := os.Stat(out); err != nil || !os.SameFile(before, after) {
		t.Errorf("the directory has not stayed in its place: %v", err)
	}
	wantOnly(t, out, 5)
}

// A job of one protocol runs at each call of a job of the other one. What succeeds is there once, and nothing else.
func TestProtocolsAtOnce(t *testing.T) {
	for _, byManifest := range []bool{false, true} {
		for at, calls := 1, 1; at <= calls; at++ {
			synctest.Test(t, func(t *testing.T) {
				want := []string{"A", "A"}
				try := func(job string, byManifest bool) {
					if run(job, location("/out", plan.Append, byManifest), "k=1") == nil {
						want = append(want, job)
					}
				}
				tryAndCheck := func() {
					try("B", byManifest)
					if slices.Sort(want); jobsIn(t, "/out") != strings.Join(want, " ") {
						t.Errorf("call %d: %q have succeeded, but there are %s", at, want, jobsIn(t, "/out"))
					}
				}
				calls = 0
				first, other := location("/out", plan.Append, true), func() { try("C", !byManifest) }
				interleave(t, first, tryAndCheck, other, func(c memfs.Call) bool {
					if c.Writes && c.Name != "sync" {
						calls++
						return calls == at
					}
					return false
				})
			})
		}
	}
}

func TestAbortLeavesNothing(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	for names := range 2 { // the second time, the user has made the directory
		o, err := publish.NewOutput("A-0", location(out, plan.Append, true))
		must(t, err)
		w, err := publish.NewDirectoryParts(o, "A_0.0_0_1.1", 0).Create("k=1")
		must(t, err)
		_, err = w.Commit()
		must(t, errors.Join(err, o.Abort()))
		wantOnly(t, out, names)
		must(t, os.MkdirAll(out, 0o777))
	}
}

func TestPartitionsThatDifferInCase(t *testing.T) {
	disk := memfs.New(time.Now)
	disk.Fold = strings.ToLower
	defer vfs.Use(disk.Process(nil))()
	must(t, run("A", location("/out", plan.Append, true), "k=DE"))
	faulttest.Want(t, run("B", location("/out", plan.Append, true), "k=de"), fault.Permanent, "one spelling")
	if is := jobsIn(t, "/out"); is != "A" {
		t.Errorf("there are %s", is)
	}
}

func TestWorkerWithoutTheFileSystem(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	if _, err := publish.JoinOutput("A-0", location(out, plan.Create, true)); !errors.Is(err, publish.ErrNotVisible) {
		t.Errorf("join: %v", err)
	}
	o, err := publish.AdoptOutput("A-0", location(out, plan.Create, true))
	must(t, err)
	if err := o.Publish([]plan.Part{{Name: "A_0.0_0_1.1.00000"}}); !errors.Is(err, publish.ErrNotVisible) {
		t.Errorf("publish: %v", err)
	}
	wantOnly(t, out, 0)
}

// lesser is a file system with other links, swaps or mounts.
type lesser struct {
	vfs.OS
	link, exchange func(from, to string) error
	mounts         string // the path of the table
}

func (l lesser) Link(from, to string) error {
	if l.link != nil {
		return l.link(from, to)
	}
	return l.OS.Link(from, to)
}

func (l lesser) Rename(from, to string, mode vfs.RenameMode) error {
	if l.exchange != nil && mode == vfs.Exchange {
		return l.exchange(from, to)
	}
	return l.OS.Rename(from, to, mode)
}

func (l lesser) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	if l.mounts != "" && path == "/proc/self/mounts" {
		path = l.mounts
	}
	return l.OS.OpenFile(path, flag, perm)
}

func TestRefusalOfSwapNamesTheOption(t *testing.T) {
	for name, exchange := range map[string]func(from, to string) error{
		"NFS":          func(string, string) error { return syscall.EINVAL },
		"does nothing": func(string, string) error { return nil },
		"replaces":     func(from, to string) error { return errors.Join(os.RemoveAll(to), os.Rename(from, to)) },
	} {
		t.Run(name, func(t *testing.T) {
			out := filepath.Join(t.TempDir(), "out")
			defer vfs.Use(lesser{exchange: exchange})()
			must(t, run("A", location(out, plan.Append, false), "k=1"))
			err := run("B", location(out, plan.Append, false), "k=1")
			faulttest.Want(t, err, fault.Permanent, "add sink.CommitByManifest()", "other programs that list")
			must(t, run("B", location(out, plan.Append, true), "k=1"))
			if is := jobsIn(t, out); is != "A B" {
				t.Errorf("after following the advice, there are %s", is)
			}
			wantOnly(t, out, 5)
		})
	}
}

func TestUnfitFileSystems(t *testing.T) {
	mountedAs := func(how string) lesser {
		table := filepath.Join(t.TempDir(), "mounts")
		must(t, os.WriteFile(table, fmt.Appendln(nil, "server:/ /", how, "0 0"), 0o600))
		return lesser{mounts: table}
	}
	overwrite := func(from, to string) error {
		if err := os.RemoveAll(to); err != nil {
			return err
		}
		return os.Link(from, to)
	}
	for reason, system := range map[string]lesser{
		"has no hard links":             {link: func(string, string) error { return syscall.ENOTSUP }},
		"take the name of another file": {link: overwrite},
		"mount option nocto":            mountedAs("nfs4 rw,nocto,hard"),
		"mount option cache=f":          mountedAs("9p rw,cache=f,trans=virtio"),
		"mount option cache=0x8f":       mountedAs("9p rw,cache=0x8f"),
		"mount option loose":            mountedAs("9p rw,loose"),
		"sshfs":                         mountedAs("fuse.sshfs rw"),
	} {
		out := filepath.Join(t.TempDir(), "out")
		restore := vfs.Use(system)
		err := run("A", location(out, plan.Create, true), "k=1")
		restore()
		faulttest.Want(t, err, fault.Permanent, out, "sink.CommitByManifest can't work", reason)
		wantOnly(t, out, 0)
	}
	for _, fit := range []string{"9p rw,cache=5", "9p rw,cache=0x1", "9p rw,mmap", "cifs rw,cache=strict"} {
		restore := vfs.Use(mountedAs(fit))
		if err := run("A", location(filepath.Join(t.TempDir(), "out"), plan.Create, true), "k=1"); err != nil {
			t.Errorf("%s: %v", fit, err)
		}
		restore()
	}
}

// BenchmarkAppend appends one part beside 100,000 others, with both protocols alternately.
func BenchmarkAppend(b *testing.B) {
	out := filepath.Join(b.TempDir(), "out")
	must(b, os.MkdirAll(out+"/k=1", 0o777))
	m := manifest.Manifest{Job: "first-0"}
	for i := range 100_000 {
		name := fmt.Sprintf("k=1/part-%06d-first-0.txt", i)
		m.Parts = append(m.Parts, manifest.Part{Name: name, CRC32C: "00000000"})
		must(b, os.WriteFile(filepath.Join(out, name), nil, 0o600))
	}
	must(b, os.WriteFile(filepath.Join(out, manifest.Name), m.Encode(), 0o600))
	took, jobs := map[string]time.Duration{}, 0
	for b.Loop() {
		for _, protocol := range []string{"swap", "manifest"} {
			began := time.Now()
			jobs++
			must(b, run(fmt.Sprint("job", jobs), location(out, plan.Append, protocol == "manifest"), "k=1"))
			took[protocol] += time.Since(began)
		}
	}
	for protocol, sum := range took {
		b.ReportMetric(sum.Seconds()/float64(b.N), "s/"+protocol)
	}
}
