//go:build machines

package packages

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/test/harness"
)

// root is a machine's file system, in memory. It has the programs of this machine, except those in /usr/local, and its installed packages. Of
// everything else it has only Go, and the modules that Go has downloaded here, which Go downloads again from a directory.
type root struct {
	t   *testing.T
	dir string // where it is mounted
}

const (
	goDir      = "/opt/go"
	modulesDir = "/mnt/modules"
	goCache    = "/var/cache/go" // of the user who is at work; all roots have the same one, as it takes minutes to compile everything
)

func newRoot(t *testing.T) *root {
	t.Helper()
	memory := t.TempDir()
	mount(t, "tmpfs", memory, "tmpfs", 0, "mode=755")
	t.Cleanup(func() { harness.Must(t, unix.Unmount(memory, unix.MNT_DETACH)) }) // with all that is mounted below
	r := &root{t, filepath.Join(memory, "root")}
	for _, dir := range []string{"etc", "usr", "var/lib/dpkg"} {
		upper, work := filepath.Join(memory, "upper", dir), filepath.Join(memory, "work", dir)
		harness.Must(t, errors.Join(os.MkdirAll(upper, 0o755), os.MkdirAll(work, 0o755)))
		r.mkdir(dir, 0o755)
		mount(t, "overlay", r.path(dir), "overlay", 0, fmt.Sprintf("lowerdir=/%s,upperdir=%s,workdir=%s", dir, upper, work))
	}
	mount(t, "tmpfs", r.path("usr/local"), "tmpfs", 0, "mode=755")
	for _, dir := range []string{"bin", "sbin", "lib", "lib32", "lib64", "libx32"} {
		target, err := os.Readlink("/" + dir)
		if err == nil {
			harness.Must(t, os.Symlink(target, r.path(dir)))
		} else if _, err := os.Stat("/" + dir); err == nil {
			r.bind("/"+dir, dir)
		}
	}
	r.mkdir("proc", 0o755)
	mount(t, "proc", r.path("proc"), "proc", 0, "")
	r.mkdir("dev", 0o755)
	for _, device := range []string{"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"} {
		harness.Must(t, os.WriteFile(r.path(device), nil, 0o666))
		mount(t, device, r.path(device), "", unix.MS_BIND, "")
	}
	for _, dir := range []string{"tmp", "var/tmp", "dev/shm", "srv"} {
		r.mkdir(dir, 0o777|os.ModeSticky)
	}
	for _, dir := range []string{"run", "root", "home", "var/log", "var/cache"} {
		r.mkdir(dir, 0o755)
	}
	r.bind(goEnv(t, "GOROOT"), goDir)
	r.bind(filepath.Join(goEnv(t, "GOMODCACHE"), "cache", "download"), modulesDir)
	r.mkdir(goCache, 0o755)
	shared := filepath.Join(os.TempDir(), "go-cache")
	harness.Must(t, os.MkdirAll(shared, 0o755))
	mount(t, shared, r.path(goCache), "", unix.MS_BIND, "")

	repository, err := filepath.Abs("../..")
	harness.Must(t, err)
	if _, err := os.Stat(r.path(repository)); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("the root has %s (%v): these tests can't hide a repository below /usr or /etc", repository, err)
	}
	return r
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.Command("go", "env", name).Output()
	harness.Must(t, err)
	return strings.TrimSpace(string(out))
}

func mount(t *testing.T, source, target, kind string, flags uintptr, options string) {
	t.Helper()
	if err := unix.Mount(source, target, kind, flags, options); err != nil {
		t.Fatalf("mount %s on %s (%s): %v", source, target, options, err)
	}
}

// path returns where the tests find a file of the root.
func (r *root) path(name string) string { return filepath.Join(r.dir, name) }

// mkdir makes a directory with exactly this mode.
func (r *root) mkdir(name string, mode os.FileMode) {
	r.t.Helper()
	harness.Must(r.t, errors.Join(os.MkdirAll(r.path(name), 0o755), os.Chmod(r.path(name), mode)))
}

// bind shows a directory of this machine in the root, where nothing can write to it.
func (r *root) bind(from, to string) {
	r.t.Helper()
	r.mkdir(to, 0o755)
	mount(r.t, from, r.path(to), "", unix.MS_BIND, "")
	mount(r.t, "", r.path(to), "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
}

// user is somebody on the machine.
type user struct {
	*root
	name string
	id   uint32
	home string
	path string // PATH
}

func (r *root) admin() user { return user{r, "root", 0, "/root", "/usr/sbin:/usr/bin:/sbin:/bin"} }

// newUser adds an ordinary user. Nobody else can read the user's home.
func (r *root) newUser(name string, id uint32) user {
	r.t.Helper()
	u := user{r, name, id, "/home/" + name, goDir + "/bin:/usr/bin:/bin"}
	r.admin().run(time.Minute, fmt.Sprintf("groupadd -g %d %s && useradd -u %[1]d -g %[1]d -m %[2]s && chmod 700 %s", id, name, u.home))
	return u
}

// run runs a script in the user's home and returns what it prints. A command that fails ends the script and the test.
func (u user) run(timeout time.Duration, script string) string {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-euxc", script)
	cmd.Dir = u.home
	cmd.Env = []string{
		"HOME=" + u.home, "USER=" + u.name, "PATH=" + u.path, "LANG=C.UTF-8",
		"GOPROXY=file://" + modulesDir, "GOSUMDB=off", "GOTOOLCHAIN=local", "GOCACHE=" + goCache,
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: u.dir, Credential: &syscall.Credential{Uid: u.id, Gid: u.id}, Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second // a daemon may have the output open
	start := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		u.t.Fatalf("%s, after %.0f s: %v\n%s", u.name, time.Since(start).Seconds(), err, out)
	}
	u.t.Logf("%s, %.0f s:\n%s", u.name, time.Since(start).Seconds(), out)
	return string(out)
}
