// Package jobfiles packs the files that travel with a job into one archive, and unpacks them for an executor. The archive is a tar file of
// directories and regular files, without owners and times, so the same files give the same bytes. Format: docs/format/plugin.md. This package
// is not an API.
package jobfiles

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The limits of the files in an archive. Their headers add less than 64 MiB, for which plugins.Store has room.
const (
	MaxBytes   = 1 << 30
	maxEntries = 10_000
	maxDepth   = 64 // parts of a name; it limits the directories that one entry can create
)

var (
	errTooLarge = fmt.Errorf("a job's files may have %d GiB together: put larger ones where all workers can read them", MaxBytes>>30)
	errTooMany  = fmt.Errorf("a job may have %d files and directories: pack them into fewer", maxEntries)
)

// List holds the files and directories to ship, by their relative names.
type List map[string]fs.FileInfo

// Find lists files, and directories with their contents. Their names are relative to the working directory, and below it. It follows symbolic
// links, because their targets may be missing on a worker.
func Find(names []string) (List, error) {
	l, bytes := List{}, int64(0)
	for _, name := range names {
		if !filepath.IsLocal(name) {
			return nil, fmt.Errorf("%q is not a relative name below the working directory: copy it there, or make a symbolic link to it", name)
		}
		if err := l.add(filepath.Clean(name)); err != nil {
			return nil, err
		}
	}
	for _, info := range l {
		if !info.IsDir() {
			bytes += min(info.Size(), MaxBytes+1)
		}
	}
	if bytes > MaxBytes {
		return nil, errTooLarge
	}
	return l, nil
}

func (l List) add(name string) error {
	info, err := os.Stat(name) // a loop of links ends here, after forty links
	switch {
	case err != nil:
		return err
	case strings.Count(name, "/") >= maxDepth:
		return fmt.Errorf("%s is more than %d directories deep", name, maxDepth)
	case !info.IsDir() && !info.Mode().IsRegular():
		return fmt.Errorf("%s is neither a regular file nor a directory", name)
	}
	if name != "." {
		l[name] = info
	}
	if len(l) > maxEntries {
		return errTooMany
	}
	if !info.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(name)
	for i := 0; err == nil && i < len(entries); i++ {
		err = l.add(filepath.Join(name, entries[i].Name()))
	}
	return err
}

// Pack writes the archive.
func (l List) Pack(ctx context.Context, w io.Writer) error {
	archive := tar.NewWriter(&limited{ctx: ctx, to: w, left: math.MaxInt64}) // Find has checked the sizes
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if err := pack(archive, name, l[name]); err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
	}
	return archive.Close()
}

func pack(archive *tar.Writer, name string, info fs.FileInfo) error {
	if info.IsDir() {
		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: 0o755})
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: info.Size(), Mode: int64(modeOf(info.Mode()))}); err != nil {
		return err
	}
	n, err := io.Copy(archive, f)
	if errors.Is(err, tar.ErrWriteTooLong) || err == nil && n < info.Size() {
		return errors.New("it has changed meanwhile")
	}
	return err
}

// modeOf returns the mode of a file for a job: it is read-only, and may be executable.
func modeOf(mode fs.FileMode) fs.FileMode {
	if mode&0o111 != 0 {
		return 0o555
	}
	return 0o444
}

// Unpack unpacks an archive into an empty directory, and returns the names that this has then. Directories stay writable, so that programs can
// keep their caches there.
func Unpack(ctx context.Context, r io.Reader, dir string) (top map[string]bool, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	top = map[string]bool{}
	archive, files := tar.NewReader(r), &limited{ctx: ctx, left: MaxBytes}
	for range maxEntries + 1 {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return top, nil
		}
		if err != nil {
			return nil, err
		}
		if err := unpack(root, h, archive, files); err != nil {
			return nil, fmt.Errorf("unpack %.200q: %w", h.Name, err)
		}
		first, _, _ := strings.Cut(h.Name, "/")
		top[first] = true
	}
	return nil, errTooMany
}

func unpack(root *os.Root, h *tar.Header, content io.Reader, files *limited) error {
	switch {
	case !filepath.IsLocal(h.Name) || filepath.Clean(h.Name) != h.Name || strings.Count(h.Name, "/") >= maxDepth:
		return fmt.Errorf("it is not a relative name of up to %d parts below the working directory", maxDepth)
	case h.Typeflag == tar.TypeDir:
		return root.MkdirAll(h.Name, 0o755)
	case h.Typeflag != tar.TypeReg:
		return errors.New("it is neither a regular file nor a directory")
	case h.Size > files.left:
		return errTooLarge
	}
	if err := root.MkdirAll(filepath.Dir(h.Name), 0o755); err != nil {
		return err
	}
	f, err := root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, modeOf(fs.FileMode(h.Mode)))
	if err != nil {
		return err
	}
	files.to = f
	_, err = io.Copy(files, content)
	return errors.Join(err, f.Close())
}

// limited is a writer that fails after a number of bytes, and once ctx has ended.
type limited struct {
	ctx  context.Context
	to   io.Writer
	left int64
}

func (l *limited) Write(p []byte) (int, error) {
	if l.left -= int64(len(p)); l.left < 0 {
		return 0, errTooLarge
	}
	if l.ctx.Err() != nil {
		return 0, context.Cause(l.ctx)
	}
	return l.to.Write(p)
}
