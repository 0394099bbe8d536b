package machine

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// The limit of a cgroup also applies to all groups below it. /proc/self/cgroup names the process's group in each
// hierarchy. /proc/self/mountinfo says which part of a hierarchy is mounted where, because a container may see only its
// own group.

// hierarchy is a tree of cgroups that limits memory: that of version 2, or that of version 1 with the memory
// controller.
type hierarchy struct {
	fstype string
	limits []string // the files with a group's limits
}

var (
	unified = hierarchy{"cgroup2", []string{"memory.max", "memory.high"}} // above high, the kernel slows the group down
	legacy  = hierarchy{"cgroup", []string{"memory.limit_in_bytes"}}
)

// cgroupLimit returns the lowest memory limit of this process's groups and the file that sets it. Without a limit, the
// file is empty. system is the root directory.
func cgroupLimit(system fs.FS) (least int64, file string) {
	least = math.MaxInt64
	for _, group := range memoryGroups(system) {
		for _, dir := range group.dirs(mounts(system, group.fstype)) {
			for _, name := range group.limits {
				name = path.Join(dir, name)
				if limit, ok := readLimit(system, name); ok && limit < least {
					least, file = limit, name
				}
			}
		}
	}
	return least, file
}

// group is a process's cgroup.
type group struct {
	hierarchy
	path string // in the hierarchy, as this process sees it
}

// memoryGroups returns the groups that may limit this process's memory. A machine may mount both versions.
func memoryGroups(system fs.FS) (groups []group) {
	for _, line := range lines(system, "proc/self/cgroup") {
		fields := strings.SplitN(line, ":", 3) // a hierarchy's number, its controllers, the group
		switch {
		case len(fields) < 3:
		case fields[0] == "0" && fields[1] == "":
			groups = append(groups, group{unified, fields[2]})
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			groups = append(groups, group{legacy, fields[2]})
		}
	}
	return groups
}

// mount is a part of a hierarchy and the directory where it is mounted.
type mount struct{ root, dir string }

// mounts returns where the hierarchies of a type are mounted.
func mounts(system fs.FS, fstype string) (found []mount) {
	for _, line := range lines(system, "proc/self/mountinfo") {
		before, after, _ := strings.Cut(line, " - ")
		fields, options := strings.Fields(before), strings.Fields(after) // the type, the source, the options of the file system
		if len(fields) < 5 || len(options) < 3 || options[0] != fstype {
			continue
		}
		if fstype == legacy.fstype && !slices.Contains(strings.Split(options[2], ","), "memory") {
			continue
		}
		found = append(found, mount{unescape.Replace(fields[3]), unescape.Replace(fields[4])})
	}
	return found
}

// unescape reverses the escapes in /proc/self/mountinfo.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// dirs returns the visible directories of the group and of the groups above it.
func (g group) dirs(mounts []mount) (dirs []string) {
	for _, m := range mounts {
		below, ok := strings.CutPrefix(g.path, strings.TrimSuffix(m.root, "/"))
		if !ok || below != "" && below[0] != '/' || strings.HasPrefix(below, "/..") { // the group is not in the mounted part
			continue
		}
		for ; below != "" && below != "/"; below = path.Dir(below) {
			dirs = append(dirs, path.Join(m.dir, below))
		}
		dirs = append(dirs, m.dir)
	}
	if len(dirs) == 0 && len(mounts) > 0 {
		// In some containers the group's name does not match the mounts. The container's group is then the topmost one.
		return []string{mounts[0].dir}
	}
	return dirs
}

// readLimit reads a limit. ok is false if there is none.
func readLimit(system fs.FS, name string) (limit int64, ok bool) {
	text, err := fs.ReadFile(system, strings.TrimPrefix(name, "/"))
	if err != nil {
		return 0, false
	}
	limit, err = strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64) // fails for "max"
	return limit, err == nil && limit > 0
}

func lines(system fs.FS, name string) []string {
	text, err := fs.ReadFile(system, name)
	if err != nil {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}
