package audience_test

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/sys/audience"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// team returns a group that this user may give to files. If possible, it is not the user's own.
func team(t *testing.T) int {
	if os.Getuid() == 0 {
		return os.Getgid() + 1
	}
	groups, err := os.Getgroups()
	must(t, err)
	for _, id := range groups {
		if id != os.Getgid() {
			return id
		}
	}
	return os.Getgid()
}

func create(t *testing.T, path string, models ...string) (_ fs.FileMode, group int) {
	t.Helper()
	f, err := audience.Create(path, os.O_WRONLY, models)
	must(t, err)
	_, err = f.Write([]byte("row"))
	must(t, errors.Join(err, f.Close()))
	info, err := os.Stat(path)
	must(t, err)
	return info.Mode(), int(info.Sys().(*syscall.Stat_t).Gid)
}

func TestCreate(t *testing.T) {
	root := t.TempDir()
	for name, mode := range map[string]fs.FileMode{
		"open": 0o755, "private": 0o700, "private/open": 0o755, "team": 0o770, "readers": 0o750, "entry": 0o710,
		"entry/open": 0o755, "unlisted": 0o711, "banned": 0o705,
	} {
		dir := filepath.Join(root, name)
		must(t, errors.Join(os.MkdirAll(dir, 0o777), os.Chown(dir, -1, team(t)), os.Chmod(dir, mode)))
	}
	must(t, errors.Join(os.Symlink("private/open", root+"/link"), os.WriteFile(root+"/file", nil, 0o600)))
	for _, c := range []struct {
		dir, models string // a dash is a place that is not on a file system
		umask       int
		want        fs.FileMode
	}{
		{"open", "open", 0o022, 0o644},
		{".", "open missing/new", 0o002, 0o664},
		{".", "private", 0o022, 0o600},
		{".", "open private", 0o022, 0o600},
		{".", "private/open", 0o022, 0o600},
		{".", "private/new/out", 0o022, 0o600},
		{".", "link", 0o022, 0o600},
		{".", "file", 0o022, 0o600},
		{".", "unlisted", 0o022, 0o600},
		{".", "banned", 0o022, 0o600},
		{"private", "private/open", 0o022, 0o644},
		{".", "team", 0o002, 0o660},
		{".", "team readers open", 0o022, 0o640},
		{".", "entry/open", 0o022, 0o640},
		{".", "team", 0o077, 0o600},
		{".", "team private", 0o002, 0o600},
		{"open", "-", 0o022, 0o600},
		{"team", "-", 0o002, 0o660},
	} {
		var models []string
		for name := range strings.FieldsSeq(c.models) {
			if name != "-" {
				name = filepath.Join(root, name)
			}
			models = append(models, name)
		}
		path := filepath.Join(root, c.dir, "created")
		previous := syscall.Umask(c.umask)
		mode, group := create(t, path, models...)
		syscall.Umask(previous)
		if isShared := mode&0o047 == 0o040; mode != c.want || isShared && group != team(t) {
			t.Errorf("in %s for %s: mode %o and group %d, want %o", c.dir, c.models, mode, group, c.want)
		}
		must(t, os.Remove(path))
	}
}

func TestTwoGroups(t *testing.T) {
	a, b, want := t.TempDir(), t.TempDir(), fs.FileMode(0o600)
	must(t, errors.Join(os.Chmod(a, 0o750), os.Chmod(b, 0o750), os.Chown(b, -1, team(t))))
	if team(t) == os.Getgid() {
		want = 0o640
	}
	defer syscall.Umask(syscall.Umask(0o022))
	if mode, _ := create(t, filepath.Join(t.TempDir(), "created"), a, b); mode != want {
		t.Errorf("mode %o, want %o", mode, want)
	}
}

// listWithoutGroup returns an access control list that admits a user by name, but not the file's group.
func listWithoutGroup(owner, user uint16) string {
	type entry struct {
		Tag, Permissions uint16
		ID               uint32
	}
	const noID = 1<<32 - 1
	entries := []entry{{1, owner, noID}, {2, 5, uint32(os.Getuid())}, {4, 0, noID}, {0x10, user, noID}, {0x20, 0, noID}}
	list, _ := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian, entries)
	return string(list)
}

func TestAccessLists(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	model, plain, path := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "created")
	must(t, errors.Join(os.Chmod(model, 0o750), platform.SetAccessList(model, listWithoutGroup(7, 5))))
	want := ""
	if platform.AccessList(model) != "" { // the system has such lists
		want = listWithoutGroup(6, 4)
	}
	if create(t, path, model); platform.AccessList(path) != want {
		t.Errorf("the file has the list %q, want %q", platform.AccessList(path), want)
	}
	if must(t, vfs.CopyPermissions(plain, model)); platform.AccessList(model) != "" {
		t.Error("a directory keeps its list when it gets the permissions of one without")
	}
}
