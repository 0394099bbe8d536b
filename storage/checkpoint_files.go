package storage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"fletch/internal/files/manifest"
	"fletch/internal/sys/vfs"
)

// FolderFile is a file of a Folder that is being written. Its owner calls Commit or Discard.
type FolderFile interface {
	io.Writer
	// Commit makes the file readable for all machines. It does not sync it, and others may see a file before its commit. So the content
	// has to prove that it is complete.
	Commit() error
	Discard() error
}

// FolderAt is OpenFolder for a directory that it does not make.
func FolderAt(ctx context.Context, path string) (Folder, error) { return folder(ctx, path, "") }

// NoMoreReadable returns a folder whose new files can be read only by the users who can read all models: see
// audience.Create. A folder in a store is returned as it is.
//
// NoMoreReadable is not an API: it is exported for Fletch's own packages.
func NoMoreReadable(f Folder, models []string) Folder {
	if local, ok := f.(localFolder); ok {
		return localFolder{local.dir, models}
	}
	return f
}

// AbsoluteDirectory checks the name of a checkpoint directory, and makes it independent of the working directory.
func AbsoluteDirectory(path string) (string, error) { return checkedAbsolute("checkpoints", path) }

// localFolderFile has Sync for the data files of tables. The drive is flushed when their commit is recorded.
type localFolderFile struct {
	diskFile
	folder localFolder
}

func (f localFolder) Create(name string) (FolderFile, error) {
	file, err := createFile(f.path(name), f.models...)
	if err != nil {
		return nil, f.explain(err)
	}
	return localFolderFile{file, f}, nil
}

func (f localFolderFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.folder.explain(err)
}

func (f localFolderFile) Commit() error { return f.folder.explain(f.Close()) }

func (f localFolderFile) Discard() error {
	f.Close() //nolint:errcheck // its content is not needed, and Commit may have closed it
	return f.folder.explain(f.Remove())
}

func (f localFolder) Open(_ context.Context, name string) (File, error) {
	file, err := vfs.OpenRegular(f.path(name))
	if isGone(err) {
		return nil, ErrGone
	} else if err != nil {
		return nil, f.explain(err)
	}
	vfs.Revalidate(file)
	info, err := file.Stat()
	if err != nil {
		return nil, f.explain(errors.Join(err, file.Close()))
	}
	return &openFile{File: file, opened: info}, nil
}

func (f localFolder) Remove(context.Context, string) error {
	if err := f.removeUnfinished(unfinishedPrefix, ""); err != nil && !isGone(err) {
		return err
	}
	if err := vfs.Rmdir(f.dir); err != nil && !isGone(err) && !errors.Is(err, fs.ErrExist) && !errors.Is(err, unix.EBUSY) && !errors.Is(err, unix.ENOTDIR) {
		return f.explain(err)
	}
	return nil
}

// PublishedBy reports whether the output at a path has what one sink of a job has published there, given by its OutputID.
func PublishedBy(ctx context.Context, path, id string) (bool, error) {
	if strings.HasPrefix(path, memScheme) {
		return false, nil
	}
	m, err := manifestAt(ctx, path)
	if err == nil && m.Job != "" {
		err = syncPublished(path)
	}
	if err != nil {
		return false, err
	}
	// Later jobs may have appended. The names of parts have the ID of the output on a disk, and an attempt of the job in a store.
	job := id[:max(strings.LastIndexByte(id, '-'), 0)]
	return m.WrittenBy(id) || slices.Contains(m.Commits, id) || slices.ContainsFunc(m.Parts, func(p manifest.Part) bool {
		return strings.Contains(p.Name, "-"+id+".") || strings.Contains(p.Name, "-"+job+"_")
	}), nil
}
