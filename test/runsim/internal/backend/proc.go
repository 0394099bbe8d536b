package backend

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

// Identity is what a process learns about itself from /proc.
type Identity struct {
	// Namespace names its PID namespace. All processes have the test's PID, so those of one namespace must not overlap.
	Namespace string
	// Started tells it from the earlier processes of its namespace, which it therefore knows to have ended.
	Started int
	// Build is the content of its program.
	Build string
}

// withProc is a file system with a private /proc.
type withProc struct {
	vfs.FS
	proc      vfs.FS
	namespace string
}

// WithProc mounts the /proc of a process on a file system.
func WithProc(disk vfs.FS, id Identity) vfs.FS {
	proc := memfs.New(time.Now).Process(nil)
	defer vfs.Use(proc)()
	put := func(name, content string) {
		check(vfs.MkdirAll(path.Dir(name), 0o777))
		check(vfs.WriteFile(name, []byte(content), 0o666))
	}
	put("/proc/sys/kernel/random/boot_id", "boot")
	put(fmt.Sprintf("/proc/%d/stat", os.Getpid()), fmt.Sprint("1 (job) R", strings.Repeat(" 0", 18), " ", id.Started))
	put("/proc/self/maps", "0-0 r-xp 0 0:0 0 /proc/self/exe\n")
	put("/proc/self/exe", id.Build)
	return withProc{disk, proc, id.Namespace}
}

func (w withProc) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if strings.HasPrefix(name, "/proc/") {
		return w.proc.OpenFile(name, flag, perm)
	}
	return w.FS.OpenFile(name, flag, perm)
}

func (w withProc) Readlink(name string) (string, error) {
	if name == "/proc/self/ns/pid" {
		return w.namespace, nil
	}
	return w.FS.Readlink(name)
}
