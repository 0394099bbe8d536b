// Package durable stores a small value in a file: as readable JSON, followed by a line with its checksum. It replaces
// the file as a whole, and detects every changed byte.
//
//	{"format":1,"id":"w1"}
//	crc32c 1f2e3d4c
package durable

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"fletch/internal/base/sys/vfs"
)

// ErrDamaged means that a file's bytes are not those that were written.
var ErrDamaged = errors.New("it is damaged")

// TemporarySuffix ends the name of a file that is being written. If a crash leaves such a file, the next Write replaces
// it.
const TemporarySuffix = ".tmp"

func checksumLine(text string) string {
	return fmt.Sprintf("crc32c %08x\n", crc32.Checksum([]byte(text), crc32.MakeTable(crc32.Castagnoli)))
}

// Read reads a value that Write has written. The error matches fs.ErrNotExist if there is no file.
func Read(path string, value any) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, sum, _ := strings.Cut(string(content), "\n")
	if sum != checksumLine(text) {
		return fmt.Errorf("%s: %w", path, ErrDamaged)
	}
	if err := json.Unmarshal([]byte(text), value); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// Write replaces the value in a file. After a crash, the file has either the old or the new value. When Write returns,
// the new value is durable.
func Write(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path+TemporarySuffix, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(string(text) + "\n" + checksumLine(string(text)))
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir makes the names in a directory durable, if that is possible. Some file systems can't sync directories, and a
// directory that may be written but not read can't be opened.
func SyncDir(path string) error { return syncDir(path, vfs.File.Sync) }

// SyncDirToDrive is SyncDir with vfs.SyncToDrive.
func SyncDirToDrive(path string) error { return syncDir(path, vfs.SyncToDrive) }

func syncDir(path string, sync func(vfs.File) error) error {
	d, err := vfs.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	err = sync(d)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, d.Close())
}
