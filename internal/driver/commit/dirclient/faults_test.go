package dirclient_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/object"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	"fletch/internal/driver/commit/dirclient"
)

const key = "dir/key"

// load returns the content of an object and its version. Both are empty if there is none.
func load(c *dirclient.Client) (content, version string, _ error) {
	for {
		is, err := c.Stat(context.Background(), key)
		if err != nil {
			return "", "", object.Ignore(err, object.ErrNotFound)
		}
		r, err := c.Get(context.Background(), key, is.Version, 0, is.Size)
		if err == nil {
			var text []byte
			text, err = io.ReadAll(r)
			content, err = string(text), errors.Join(err, r.Close())
		}
		if !errors.Is(err, object.ErrChanged) && !errors.Is(err, syscall.ESTALE) {
			return content, is.Version, err
		}
	}
}

func contentOf(t *testing.T, c *dirclient.Client) string {
	t.Helper()
	content, _, err := load(c)
	must(t, err)
	return content
}

// write changes the object that has a version, or makes one if that is empty. Empty content deletes it.
func write(c *dirclient.Client, version, content string) error {
	if content == "" {
		return c.DeleteVersion(context.Background(), key, version)
	}
	when := object.Condition{Absent: version == "", Version: version}
	_, err := c.Put(context.Background(), key, []byte(content), when)
	return err
}

// change is a conditional write from one content to another.
type change struct{ from, to string }

var changes = []change{{"", "mine"}, {"old", "mine"}, {"old", ""}}

// atEachCall makes a change once for each of its system calls. fault replaces that call, and check gets the result.
func atEachCall(t *testing.T, ch change, fault func(scene, memfs.Call, func() error) error, check func(scene, error)) {
	for at, hit := 0, true; hit; at++ {
		synctest.Test(t, func(t *testing.T) {
			s := scene{T: t, disk: memfs.New(time.Now), client: dirclient.New("/out")}
			defer vfs.Use(s.disk.Process(nil))()
			must(t, vfs.Mkdir("/out", 0o777))
			s.disk.Flush()
			if ch.from != "" {
				must(t, write(s.client, "", ch.from))
			}
			_, s.version, _ = load(s.client) // after an error, the change fails
			calls := 0
			restore := vfs.Use(s.disk.Process(func(c memfs.Call, perform func() error) error {
				if calls++; calls-1 != at {
					return perform()
				}
				defer vfs.Use(s.disk.Process(nil))()
				return fault(s, c, perform)
			}))
			err := write(s.client, s.version, ch.to)
			restore()
			if hit = calls > at; hit {
				check(s, err)
			}
		})
	}
}

type scene struct {
	*testing.T
	disk    *memfs.Disk
	client  *dirclient.Client
	version string // before the change
}

// A process stalls before a call, while another one changes the same version. Exactly one of them wins.
func TestStalledWriter(t *testing.T) {
	for _, ch := range changes {
		var theirs error
		atEachCall(t, ch, func(s scene, _ memfs.Call, perform func() error) error {
			theirs = write(s.client, s.version, "theirs")
			return perform()
		}, func(s scene, mine error) {
			must(s, errors.Join(object.Ignore(mine, object.ErrChanged), object.Ignore(theirs, object.ErrChanged)))
			want, bothWon := "theirs", mine == nil && theirs == nil && ch.to != "" // a deletion does not say
			if theirs != nil {
				want = ch.to
			}
			if is := contentOf(s.T, s.client); is != want || bothWon {
				s.Errorf("%q: the object is %q after the results %v and %v", ch, is, mine, theirs)
			}
		})
	}
}

// Whatever a reader has seen survives a loss of power, even if the writer had not synced it yet.
func TestWhatIsSeenIsDurable(t *testing.T) {
	for _, ch := range changes {
		atEachCall(t, ch, func(s scene, _ memfs.Call, _ func() error) error {
			seen := contentOf(s.T, s.client)
			s.disk.Crash(0)
			if is := contentOf(s.T, s.client); is != seen || is != ch.from && is != ch.to {
				s.Errorf("%q: the object was %q, and is %q after the crash", ch, seen, is)
			}
			return syscall.EIO
		}, func(scene, error) {})
	}
}

// NFS repeats a request whose answer was lost, and reports the result of the second one. It also answers ESTALE if
// another machine has replaced something.
func TestErrorsOfNFS(t *testing.T) {
	repeated := func(_ scene, c memfs.Call, perform func() error) error {
		if slices.Contains([]string{"link", "rename", "mkdir", "rmdir", "remove"}, c.Name) {
			perform() // this answer is lost
		}
		return perform()
	}
	stale := func(_ scene, c memfs.Call, perform func() error) error {
		if c.Name == "read" || c.Name == "fstat" || c.Name == "open" && filepath.Base(c.Path) == "key" {
			return syscall.ESTALE
		}
		return perform()
	}
	for _, fault := range []func(scene, memfs.Call, func() error) error{repeated, stale} {
		for _, ch := range changes {
			atEachCall(t, ch, fault, func(s scene, err error) {
				s.disk.Crash(0)
				if is := contentOf(s.T, s.client); is != ch.to || object.Ignore(err, object.ErrChanged) != nil {
					s.Errorf("%q: the object is %q after %v", ch, is, err)
				}
			})
		}
	}
}

// NFS has hidden an open file to replace it, and then the machine fails. The next reader gives the file its name back.
func TestHalfOfARename(t *testing.T) {
	atEachCall(t, change{"old", "mine"}, func(s scene, c memfs.Call, perform func() error) error {
		if c.Name == "rename" && c.Path == "/out/"+key {
			must(s, vfs.Rename(c.Path, "/out/dir/.nfs0001", vfs.Replace))
			if is := contentOf(s.T, s.client); is != "old" {
				s.Errorf("the object is %q", is)
			}
		}
		return perform()
	}, func(s scene, err error) { must(s, err) })
}

// A process that completes an upload stalls, while another one abandons it. From then on, the object stays as it is.
func TestAbandonStopsComplete(t *testing.T) {
	for at, hit := 0, true; hit; at++ {
		synctest.Test(t, func(t *testing.T) {
			disk, c := memfs.New(time.Now), dirclient.New("/out")
			restore := vfs.Use(disk.Process(nil))
			must(t, write(c, "", "old"))
			stream, err := c.Stream(t.Context(), key)
			must(t, err)
			_, err = io.WriteString(stream, "uploaded")
			must(t, errors.Join(err, stream.Finish()))
			calls, seen := 0, ""
			vfs.Use(disk.Process(func(_ memfs.Call, perform func() error) error {
				if calls++; calls-1 == at {
					must(t, c.Abandon(t.Context(), key, stream.Upload()))
					seen = contentOf(t, c)
				}
				return perform()
			}))
			must(t, object.Ignore(c.Complete(t.Context(), key, stream.Upload(), nil), object.ErrNotFound))
			hit, calls = calls > at, at+1
			if is := contentOf(t, c); hit && is != seen {
				t.Errorf("call %d: the object has changed from %q to %q", at, seen, is)
			}
			restore()
		})
	}
}

// caching remembers that a name is missing until its directory is opened, as an NFS client does.
type caching struct {
	vfs.FS
	missing map[string]bool
}

func (c caching) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	for name := range c.missing {
		if strings.HasPrefix(path+"/", name+"/") {
			return nil, syscall.ENOENT
		}
		if filepath.Dir(name) == path && flag&syscall.O_DIRECTORY != 0 {
			delete(c.missing, name)
		}
	}
	return c.FS.OpenFile(path, flag, perm)
}

func TestCachedAbsence(t *testing.T) {
	disk, c := memfs.New(time.Now).Process(nil), dirclient.New("/out")
	defer vfs.Use(disk)()
	must(t, write(c, "", "new"))
	for _, name := range []string{"/out/dir", "/out/dir/key"} {
		vfs.Use(caching{disk, map[string]bool{name: true}})
		if is := contentOf(t, c); is != "new" {
			t.Errorf("%s was missing earlier, and the object is %q", name, is)
		}
	}
}

// Writers on two machines add to a counter. No addition is lost.
func TestCounter(t *testing.T) {
	const writers, additions = 4, 15
	dirs := places(t)
	must(t, dirclient.New(dirs[0]).Probe(t.Context()))
	must(t, write(dirclient.New(dirs[0]), "", "0"))
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for c, added := dirclient.New(dirs[w%2]), 0; added < additions; {
				content, version, err := load(c)
				n, invalid := strconv.Atoi(strings.TrimRight(content, "."))
				if err = errors.Join(err, invalid); err == nil {
					err = write(c, version, fmt.Sprint(n+1, strings.Repeat(".", n%7))) // sizes may be cached too
				}
				if err == nil {
					added++
				} else if !errors.Is(err, object.ErrChanged) {
					t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	if is := strings.TrimRight(contentOf(t, dirclient.New(dirs[0])), "."); is != strconv.Itoa(writers*additions) {
		t.Errorf("the counter is %s, want %d", is, writers*additions)
	}
}
