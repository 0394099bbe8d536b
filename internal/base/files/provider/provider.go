// Package provider opens files by name, on a disk or in a store, and has the folders in which checkpoints and tables
// keep theirs. It knows names and bytes, not records.
//
// A name without a URL scheme is a path in the local file system, and so is a file:// URL. Every other scheme belongs
// to a Provider, which a blank import registers like a database driver.
package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
)

// Info names one input file.
type Info struct {
	Name string // as Open takes it
	Size int64  // in bytes
}

// File is an open input file. Several goroutines may read it at once. Its opener closes it.
type File interface {
	io.ReaderAt
	io.Closer
	// Size is the number of bytes when the file was opened.
	Size() int64
}

// Provider reads one kind of storage. Names include their scheme. Several goroutines may call its methods at once.
type Provider interface {
	// List returns the regular files that pattern names: one file, all files below a directory, or the matches of a
	// glob. If there are none, it returns an error that names the pattern.
	List(ctx context.Context, pattern string) ([]Info, error)
	// Open opens one file that List returned.
	Open(ctx context.Context, name string) (File, error)
}

// Opener opens the files of one scheme. It is a Provider, or else Local, which package listing walks itself.
type Opener interface {
	Open(ctx context.Context, name string) (File, error)
}

var providers = struct {
	sync.RWMutex
	byScheme map[string]Opener
}{byScheme: map[string]Opener{"": Local{}, "file": Local{}}}

// Register makes names that begin with scheme:// readable through p. It panics if the scheme is already registered,
// because two packages in one program must not claim the same scheme.
func Register(scheme string, p Provider) {
	providers.Lock()
	defer providers.Unlock()
	if _, taken := providers.byScheme[scheme]; taken {
		panic(fmt.Sprintf("storage: scheme %q is registered twice", scheme))
	}
	providers.byScheme[scheme] = p
}

// Unregister undoes Register, for tests.
func Unregister(scheme string) {
	providers.Lock()
	defer providers.Unlock()
	delete(providers.byScheme, scheme)
}

// Open opens an input file.
func Open(ctx context.Context, name string) (File, error) {
	p, err := For("input", name)
	if err != nil {
		return nil, err
	}
	return p.Open(ctx, name)
}

// OpenVersion opens the file of a range in the version that was listed, if its provider knows versions.
func OpenVersion(ctx context.Context, r plan.FileRange) (File, error) {
	p, err := For("input", r.Path)
	if err != nil {
		return nil, err
	}
	if v, ok := p.(Versioned); ok {
		return v.OpenRange(ctx, r)
	}
	return p.Open(ctx, r.Path)
}

// OpenRange opens the file of r. It refuses a file that was truncated or replaced after it was listed, because its
// ranges would no longer hold the same records. The file may have grown, because ranges hold only records that began
// before its listed end. If the file changes after it was opened, Close returns an error.
func OpenRange(ctx context.Context, r plan.FileRange) (File, error) {
	if s, ok := ctx.Value(specimenKey{}).(specimen); ok {
		return s, nil
	}
	f, err := localfs.WithTimeout(r.Path, localfs.OpenTimeout, func() (File, error) { return OpenVersion(ctx, r) }, func(f File) {
		f.Close() //nolint:errcheck // nothing was read from it
	})
	if err != nil {
		return nil, err
	}
	was, known := localfs.ParseStamp(r.Stamp)
	if opened, ok := f.(*openFile); ok && known {
		listed := &listedFile{openFile: opened, name: r.Path, size: r.Size, was: was}
		listed.final = strings.HasSuffix(r.Stamp, localfs.FinalMark)
		if err := listed.check(opened.Size(), localfs.StampOf(opened.opened)); err != nil {
			return nil, errors.Join(err, opened.Close())
		}
		return watched(ctx, listed, r), nil
	}
	if f.Size() < r.Size {
		return nil, errors.Join(cmp.Or(refusePointer(r.Path, f), Shorter(r.Path, r.Size, f.Size())), f.Close())
	}
	return watched(ctx, f, r), nil
}

// Shorter returns the error for an input that was truncated. The sizes are in bytes.
func Shorter(name string, was, is int64) error {
	return fault.WithClass(fault.User,
		fmt.Errorf("%s was truncated while the job ran, from %d to %d bytes: run the job again once nothing writes to the file", name, was, is))
}

// Replaced returns the error for an input that has changed since it was listed.
func Replaced(name string) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s was replaced or rewritten while the job ran: run the job again", name))
}

// For returns the provider for the name of an input or output.
func For(what, name string) (Opener, error) {
	scheme := SchemeOf(name)
	providers.RLock()
	p, ok := providers.byScheme[scheme]
	providers.RUnlock()
	if ok {
		return p, nil
	}
	if pkg := Packages[scheme]; pkg != "" {
		return nil, fault.Permanentf("%s %s: this program has no access to %s: run the job with fletch run, or add import _ %q to it and run go mod tidy", what, name, scheme+"://", pkg)
	}
	if form := OtherNames[strings.ToLower(scheme)]; form != "" {
		return nil, fault.Permanentf("%s %s: Fletch does not know %s: write %s", what, name, scheme+"://", form)
	}
	return nil, fault.Permanentf("%s %s: Fletch does not know %s: name a path, or copy the data to an object store that it knows "+
		"(if you have written a storage.Provider for %[3]s, import it in the job)", what, name, scheme+"://")
}
