package vfs

import (
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/base/sys/platform"
)

// Mount describes a mounted file system.
type Mount struct {
	Type    string // such as nfs4 or fuse.sshfs
	Options []string
}

// MountOf returns the mount that has an existing path. It is zero if the system does not tell, as only Linux does.
func MountOf(path string) Mount {
	table, err := platform.Mounts(Proc{})
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err == nil {
		path, err = EvalSymlinks(path)
	}
	if err != nil {
		return Mount{}
	}
	return findMount(string(table), path)
}

// MayLockLocally reports whether a lock may exclude only the processes that use this very mount, although others can
// reach the same files.
func (m Mount) MayLockLocally() bool {
	isLocal := func(option string) bool {
		return slices.Contains([]string{"nolock", "local_lock=all", "local_lock=flock", "nobrl"}, option) // NFS and SMB
	}
	kind, _, _ := strings.Cut(m.Type, ".")
	return slices.Contains([]string{"fuse", "virtiofs", "9p", "vboxsf"}, kind) || slices.ContainsFunc(m.Options, isLocal)
}

var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// findMount returns the mount at the nearest directory above a path. Of several there, the last one covers the others.
func findMount(table, path string) (found Mount) {
	longest := 0
	for line := range strings.Lines(table) {
		fields := strings.Split(line, " ") // the source, the directory, the type and the options
		if len(fields) < 4 {
			continue
		}
		dir := strings.TrimSuffix(mountEscapes.Replace(fields[1]), "/") + "/"
		if strings.HasPrefix(path+"/", dir) && len(dir) >= longest {
			found, longest = Mount{Type: fields[2], Options: strings.Split(fields[3], ",")}, len(dir)
		}
	}
	return found
}

// IsHidden reports whether NFS or FUSE keeps a removed file under a name, because a process has it open.
func IsHidden(name string) bool {
	return strings.HasPrefix(name, ".nfs") || strings.HasPrefix(name, ".fuse_hidden")
}

// Revalidate drops what this machine has cached of an open file if another one has changed it. NFS does that when a
// file is opened. FUSE keeps the size for a while, and would cut off a file that was replaced by a longer one.
func Revalidate(f File) {
	if opened, ok := f.(interface{ Fd() uintptr }); ok {
		platform.Revalidate(opened.Fd())
	}
}
