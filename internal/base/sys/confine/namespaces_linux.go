package confine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// capabilities are those that Enter needs in the program's namespaces.
var capabilities = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_SETPCAP}

// unshare makes a command start in new namespaces.
func unshare(cmd *exec.Cmd) (err error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	a := cmd.SysProcAttr
	a.Cloneflags |= unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWPID
	a.AmbientCaps = capabilities
	if a.UidMappings, err = mappings("uid", os.Geteuid()); err == nil {
		a.GidMappings, err = mappings("gid", os.Getegid())
	}
	if os.Geteuid() == 0 { // its programs may start others for another user, unless this container forbids that
		allowed, failed := os.ReadFile("/proc/self/setgroups")
		a.GidMappingsEnableSetgroups = failed == nil && strings.TrimSpace(string(allowed)) == "allow"
	}
	return err
}

// mappings keep the users and groups as they are. Only root may map others than itself.
func mappings(kind string, own int) (same []syscall.SysProcIDMap, err error) {
	if os.Geteuid() != 0 {
		return []syscall.SysProcIDMap{{ContainerID: own, HostID: own, Size: 1}}, nil
	}
	text, err := os.ReadFile("/proc/self/" + kind + "_map")
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		var inside, outside, size int
		if _, err := fmt.Sscan(line, &inside, &outside, &size); err != nil {
			return nil, fmt.Errorf("read the users of this container: %w", err)
		}
		same = append(same, syscall.SysProcIDMap{ContainerID: inside, HostID: inside, Size: size})
	}
	return same, nil
}

// runInNamespaces hides the directories, drops its capabilities, and runs the program as the init process of the namespaces.
func (o *spec) runInNamespaces() error {
	if os.Getpid() != 1 { // it would change the machine
		return errors.New("only Fletch itself confines programs, in namespaces that it has made")
	}
	if err := o.enter(); err != nil || o.Program == "" {
		return err
	}
	return o.run()
}

func (o *spec) enter() error {
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	// What is mounted outside later appears inside as well, but not the other way round.
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("mount: %w", err)
	}
	// Show the PIDs of the new namespace. A container may refuse that, and then the program sees those of the host.
	_ = unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "") //nolint:errcheck // see above
	// The control groups that limit the program belong to its user. With them it could lift its limits, and end the processes outside.
	err = unix.MountSetattr(unix.AT_FDCWD, groupsRoot, unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY})
	if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.EINVAL) { // nothing is mounted there
		return &os.PathError{Op: "protect", Path: groupsRoot, Err: err}
	}
	if err := o.hide(); err != nil {
		return err
	}
	// The working directory still refers to the mount beneath the mask, so ".." would lead to hidden directories.
	if err := os.Chdir(here); err != nil {
		return err
	}
	limitProcesses()
	if err := dropCapabilities(); err != nil {
		return err
	}
	// The kernel forgets this when capabilities change.
	return unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
}

// bindMount is a directory that stays visible.
type bindMount struct {
	path string
	tree int // a detached copy of its mount
}

// hide masks the hidden paths, and mounts the visible directories over the masks.
func (r *Sandbox) hide() error {
	var binds []bindMount
	for i, path := range slices.Concat(r.Keep, r.Read) {
		tree, err := unix.OpenTree(unix.AT_FDCWD, path, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
		if err == nil && i >= len(r.Keep) {
			err = unix.MountSetattr(tree, "", unix.AT_EMPTY_PATH|unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY})
		}
		if err != nil {
			return &os.PathError{Op: "keep", Path: path, Err: err}
		}
		binds = append(binds, bindMount{path, tree})
	}
	masked := func(path string) bool {
		return slices.ContainsFunc(r.Hide, func(h string) bool { return h != path && within(path, h) })
	}
	for _, path := range r.Hide {
		if masked(path) {
			continue
		}
		if err := mask(path, binds); err != nil {
			return &os.PathError{Op: "hide", Path: path, Err: err}
		}
	}
	return nil
}

// mask mounts an empty tmpfs over a directory, or /dev/null over a file.
func mask(path string, binds []bindMount) error {
	info, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return unix.Mount("/dev/null", path, "", unix.MS_BIND, "")
	}
	if err := unix.Mount("fletch", path, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "size=1m,mode=755"); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(path, notice), []byte("Fletch hides this directory from the code of jobs.\n"), 0o444); err != nil { //nolint:gosec // all may read it
		return err
	}
	for _, v := range binds {
		if !within(v.path, path) {
			continue
		}
		if err := os.MkdirAll(v.path, 0o755); err != nil { //nolint:gosec // what it contains has its own permissions
			return err
		}
		if err := unix.MoveMount(v.tree, "", unix.AT_FDCWD, v.path, unix.MOVE_MOUNT_F_EMPTY_PATH); err != nil {
			return &os.PathError{Op: "move", Path: v.path, Err: err}
		}
	}
	root, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return errors.Join(unix.MountSetattr(root, "", unix.AT_EMPTY_PATH, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}), unix.Close(root))
}

// maskDirectory hides a directory, without following a symbolic link.
func maskDirectory(dir string) (masked bool, err error) {
	info, err := os.Lstat(dir)
	if errors.Is(err, fs.ErrPermission) || err == nil && !info.IsDir() {
		return false, nil
	}
	if err == nil {
		err = mask(dir, nil)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("hide %s: %w", dir, err)
	}
	return err == nil, nil
}

func maskerSockets() ([2]int, error) {
	return unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
}
