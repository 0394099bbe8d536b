// Package storage reads a job's inputs and writes its outputs. It lists inputs and makes splits of them, opens input
// files, publishes an output as a whole or not at all, and provides temporary directories that are removed after their
// process has ended. It knows names and bytes, not records.
//
// A name without a URL scheme is a path in the local file system, and so is a file:// URL. Every other scheme belongs
// to a Provider, which a blank import registers like a database driver. Layout of an output: docs/format/output.md.
package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/plan"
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

var providers = struct {
	sync.RWMutex
	byScheme map[string]Provider
}{byScheme: map[string]Provider{"": local{}, "file": local{}}}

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

// Open opens an input file.
func Open(ctx context.Context, name string) (File, error) {
	p, err := providerOf("input", name)
	if err != nil {
		return nil, err
	}
	return p.Open(ctx, name)
}

// open opens the file of a range in the version that was listed, if its provider knows versions.
func open(ctx context.Context, r plan.FileRange) (File, error) {
	p, err := providerOf("input", r.Path)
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
	f, err := withTimeout(r.Path, openTimeout, func() (File, error) { return open(ctx, r) }, func(f File) {
		f.Close() //nolint:errcheck // nothing was read from it
	})
	if err != nil {
		return nil, err
	}
	was, known := parseStamp(r.Stamp)
	if opened, ok := f.(*openFile); ok && known {
		listed := &listedFile{openFile: opened, name: r.Path, size: r.Size, was: was}
		listed.final = strings.HasSuffix(r.Stamp, finalMark)
		if err := listed.check(opened.Size(), stampOf(opened.opened)); err != nil {
			return nil, errors.Join(err, opened.Close())
		}
		return watched(ctx, listed, r), nil
	}
	if f.Size() < r.Size {
		return nil, errors.Join(cmp.Or(refusePointer(r.Path, f), shorter(r.Path, r.Size, f.Size())), f.Close())
	}
	return watched(ctx, f, r), nil
}

func shorter(name string, was, is int64) error {
	return fault.WithClass(fault.User,
		fmt.Errorf("%s was truncated while the job ran, from %d to %d bytes: run the job again once nothing writes to the file", name, was, is))
}

// Replaced returns the error for an input that has changed since it was listed.
func Replaced(name string) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s was replaced or rewritten while the job ran: run the job again", name))
}

// providerOf returns the provider for the name of an input or output.
func providerOf(what, name string) (Provider, error) {
	scheme := schemeOf(name)
	providers.RLock()
	p, ok := providers.byScheme[scheme]
	providers.RUnlock()
	if ok {
		return p, nil
	}
	if pkg := packages[scheme]; pkg != "" {
		return nil, fault.Permanentf("%s %s: this program has no access to %s: run the job with fletch run, or add import _ %q to it and run go mod tidy", what, name, scheme+"://", pkg)
	}
	if form := otherNames[strings.ToLower(scheme)]; form != "" {
		return nil, fault.Permanentf("%s %s: Fletch does not know %s: write %s", what, name, scheme+"://", form)
	}
	return nil, fault.Permanentf("%s %s: Fletch does not know %s: name a path, or copy the data to an object store that it knows "+
		"(if you have written a storage.Provider for %[3]s, import it in the job)", what, name, scheme+"://")
}

var schemeForm = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*$`)

// schemeOf returns the URL scheme of name, or an empty string for a path.
func schemeOf(name string) string {
	if scheme, _, ok := strings.Cut(name, "://"); ok && schemeForm.MatchString(scheme) {
		return scheme
	}
	return ""
}

// isMissing reports whether err says that a file or a directory above it does not exist.
func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)
}
