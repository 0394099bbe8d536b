package confine

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/backoff"
)

// Landlock has only rules that allow, and a rule for a directory covers all that is below it. So a path is hidden by allowing everything
// beside it, and beside each of its ancestors. The ancestors themselves get no rule: the program can't create or remove their entries, and can't
// use entries that appear there after its start. Listing directories is not restricted, because the ancestors could not be listed otherwise.
//
// There is no init process. The restriction applies to one thread, and the program could read the memory that this thread shares with the others.

// The versions of Landlock's ABI that matter here.
const (
	landlockRenames   = 2 // Linux 5.19. Before it, no file can be moved to another directory, as publishing an output does.
	landlockTruncates = 3 // Linux 6.2
)

const (
	readAccess = unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_EXECUTE
	fileAccess = readAccess | unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_TRUNCATE
	dirAccess  = fileAccess | unix.LANDLOCK_ACCESS_FS_REFER | unix.LANDLOCK_ACCESS_FS_REMOVE_DIR | unix.LANDLOCK_ACCESS_FS_REMOVE_FILE |
		unix.LANDLOCK_ACCESS_FS_MAKE_DIR | unix.LANDLOCK_ACCESS_FS_MAKE_REG | unix.LANDLOCK_ACCESS_FS_MAKE_SYM |
		unix.LANDLOCK_ACCESS_FS_MAKE_SOCK | unix.LANDLOCK_ACCESS_FS_MAKE_FIFO
	// No rule allows these. A new device file would give root's programs the disks.
	deviceAccess = unix.LANDLOCK_ACCESS_FS_MAKE_CHAR | unix.LANDLOCK_ACCESS_FS_MAKE_BLOCK
)

// hiddenVariable gives Explain the hidden paths of a program that Landlock confines.
const hiddenVariable = "FLETCH_LANDLOCK_HIDES"

// LandlockVersion returns the version of the kernel's Landlock ABI, or why it can't serve as a sandbox.
func LandlockVersion() (int, error) {
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	switch {
	case errno != 0:
		return 0, fmt.Errorf("the kernel has no Landlock, or it is turned off: %w", errno)
	case version < landlockRenames:
		return 0, errors.New("the kernel's Landlock is too old: use Linux 5.19 or later")
	}
	return int(version), nil
}

// runWithLandlock restricts this thread, and replaces the process with the program. It returns only on failure, or if there is no program.
func (o *spec) runWithLandlock() error {
	if err := o.restrict(); err != nil || o.Program == "" {
		return err
	}
	// The program continues as this thread, which has not inherited the signal.
	if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
		return os.NewSyscallError("prctl", err)
	}
	env := programEnvironment(hiddenVariable + "=" + strings.Join(o.Hide, string(filepath.ListSeparator)))
	return backoff.RetryBusy(func() error { return syscall.Exec(o.Program, o.Args, env) })
}

func (o *spec) restrict() error {
	rules, err := newRuleset()
	if err != nil {
		return err
	}
	defer unix.Close(rules.fd) //nolint:errcheck // nothing is buffered

	// The control groups of a delegated unit belong to the program's user, who could end the worker with them.
	hide := append(slices.Clone(o.Hide), groupsRoot)
	for _, dir := range ancestors(hide) {
		if err := rules.allowBeside(dir, hide); err != nil {
			return err
		}
	}
	for _, dir := range o.Keep {
		err = errors.Join(err, rules.allow(dir, dirAccess, unix.O_DIRECTORY))
	}
	for _, path := range slices.Concat(o.Read, []string{groupsRoot, o.Program}) {
		if failed := rules.allow(path, readAccess, 0); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	if err != nil {
		return err
	}
	if err := errors.Join(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), keepRootCapabilities()); err != nil {
		return fmt.Errorf("drop privileges: %w", err)
	}
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, uintptr(rules.fd), 0, 0); errno != 0 {
		return os.NewSyscallError("landlock_restrict_self", errno)
	}
	return nil
}

// ancestors returns the directories above the hidden paths, except for those that are hidden themselves.
func ancestors(hide []string) []string {
	found := map[string]bool{}
	for _, path := range hide {
		for dir := path; dir != filepath.Dir(dir); {
			if dir = filepath.Dir(dir); !withinAny(dir, hide) {
				found[dir] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func withinAny(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return within(path, dir) })
}

// ruleset collects what a program may do.
type ruleset struct {
	fd      int
	handled uint64 // the kinds of access that this kernel can deny
}

func newRuleset() (ruleset, error) {
	version, err := LandlockVersion()
	if err != nil {
		return ruleset{}, err
	}
	attr := unix.LandlockRulesetAttr{Handled_access_fs: dirAccess | deviceAccess}
	if version < landlockTruncates {
		attr.Handled_access_fs &^= unix.LANDLOCK_ACCESS_FS_TRUNCATE
	}
	if version >= LandlockSignals {
		attr.Scoped = unix.LANDLOCK_SCOPE_SIGNAL
	}
	fd, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&attr)), unsafe.Sizeof(attr), 0)
	if errno != 0 {
		return ruleset{}, os.NewSyscallError("landlock_create_ruleset", errno)
	}
	return ruleset{int(fd), attr.Handled_access_fs}, nil
}

// allowBeside allows the entries of a directory that neither are hidden nor contain anything hidden. A symbolic link needs no rule: that of its
// target applies.
func (r ruleset) allowBeside(dir string, hide []string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if e.Type() == fs.ModeSymlink || slices.ContainsFunc(hide, func(hidden string) bool { return within(hidden, path) }) {
			continue
		}
		access, flags := uint64(fileAccess), unix.O_NOFOLLOW
		if e.IsDir() {
			access, flags = dirAccess, unix.O_NOFOLLOW|unix.O_DIRECTORY // which also triggers an automount
		}
		// An entry that is gone, or whose file system fails, stays denied. That must not stop the jobs that don't need it.
		_ = r.allow(path, access, flags) //nolint:errcheck // see above
	}
	return nil
}

func (r ruleset) allow(path string, access uint64, flags int) error {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC|flags, 0)
	if err != nil {
		return &os.PathError{Op: "allow", Path: path, Err: err}
	}
	defer unix.Close(fd) //nolint:errcheck // nothing is buffered
	attr := unix.LandlockPathBeneathAttr{Allowed_access: access & r.handled, Parent_fd: int32(fd)}
	_, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, uintptr(r.fd), unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&attr)), 0, 0, 0)
	if errno != 0 {
		return &os.PathError{Op: "allow", Path: path, Err: errno}
	}
	return nil
}

// keepRootCapabilities drops all others from this thread, such as those that read the memory of any process. With no_new_privs, a program does
// not get them back.
func keepRootCapabilities() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return err
	}
	var kept uint32
	for c := range rootCapabilities {
		kept |= 1 << c
	}
	sets = [2]unix.CapUserData{{Effective: sets[0].Effective & kept, Permitted: sets[0].Permitted & kept}}
	return unix.Capset(&header, &sets[0])
}

// explainLandlock returns why Landlock has denied access to a path, or an empty string if it has not.
func explainLandlock(path string) string {
	list, confined := os.LookupEnv(hiddenVariable)
	path, err := filepath.Abs(path)
	if !confined || err != nil {
		return ""
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil { // the hidden paths have no symbolic links
		path = filepath.Join(dir, filepath.Base(path))
	}
	hide := filepath.SplitList(list)
	for _, hidden := range hide {
		if within(path, hidden) {
			return fmt.Sprintf("Fletch hides %s from jobs", hidden)
		}
	}
	if dir := filepath.Dir(path); slices.Contains(ancestors(hide), dir) {
		return fmt.Sprintf("the sandbox (Landlock) hides files of the worker below %s, so jobs can't use new entries of that directory itself: "+
			"use a subdirectory that exists before the job starts", dir)
	}
	return ""
}
