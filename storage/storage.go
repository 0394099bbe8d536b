// Package storage lets a program read files in a format of its own, or from a service of its own. A format's reader
// opens the files of its split with OpenRange. A Provider gives a URL scheme to the inputs of every format.
//
// A name without a scheme is a path in the local file system, and so is a file:// URL. A blank import of package s3,
// gs, az or https adds the scheme of that store, like a database driver.
package storage

import (
	"context"
	"io"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// If a job fails while it publishes, its error wraps one of these, unless it has certainly published nothing. To run
// such a job again could append its records twice.
var (
	// ErrPublished means that readers see an output, but something has failed after its commit.
	ErrPublished = publish.ErrPublished
	// ErrMaybePublished means that the job can't tell whether an output is published.
	ErrMaybePublished = publish.ErrMaybePublished
)

// Info names one input file.
type Info struct {
	Name string // as Provider.Open takes it
	Size int64  // in bytes
}

// File is an open input file. Several goroutines may read it at once. Its opener closes it.
type File interface {
	io.ReaderAt
	io.Closer
	// Size is the number of bytes when the file was opened.
	Size() int64
}

// OpenRange opens the file of r. It refuses a file that was truncated or replaced after it was listed, because its
// ranges would no longer hold the same records. The file may have grown, because ranges hold only records that began
// before its listed end. If the file changes after it was opened, Close returns an error.
func OpenRange(ctx context.Context, r plan.FileRange) (File, error) {
	return provider.OpenRange(ctx, r)
}

// Provider reads one kind of storage. Names include their scheme. Several goroutines may call its methods at once.
type Provider interface {
	// List returns the regular files that pattern names: one file, all files below a directory, or the matches of a
	// glob. If there are none, it returns an error that names the pattern.
	List(ctx context.Context, pattern string) ([]Info, error)
	// Open opens one file that List returned.
	Open(ctx context.Context, name string) (File, error)
}

// Register makes names that begin with scheme:// readable through p. It panics if the scheme is already registered,
// because two packages in one program must not claim the same scheme.
func Register(scheme string, p Provider) { provider.Register(scheme, registered{p}) }

// registered adapts a user's Provider to the types of package provider.
type registered struct{ user Provider }

func (r registered) List(ctx context.Context, pattern string) ([]provider.Info, error) {
	files, err := r.user.List(ctx, pattern)
	infos := make([]provider.Info, len(files))
	for i, f := range files {
		infos[i] = provider.Info(f)
	}
	return infos, err
}

func (r registered) Open(ctx context.Context, name string) (provider.File, error) {
	return r.user.Open(ctx, name)
}
