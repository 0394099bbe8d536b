package plugins

import (
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"fletch/fault"
)

// MaxBytes is the size limit of a plugin.
const MaxBytes = 1 << 30

// ErrDamaged means that a plugin's bytes are not those that were built. Another copy may be intact.
var ErrDamaged = errors.New("the plugin is damaged: copy or build it again")

// ErrNoCgo means that this program was built without cgo and can't open plugins.
var ErrNoCgo = errors.New("this fletch was built without cgo, so it can't open plugins: rebuild it with CGO_ENABLED=1 go build ./cmd/fletch, with gcc installed")

// Preflight checks that this program can open the plugin, without running any of its code. It also checks the plugin's
// SHA-256, unless wantSHA256 is empty. Opening a plugin that fails the check may end the process or cause errors later.
// The error is a *Mismatch, of class Permanent, if this program can never open this file. It is ErrDamaged if the
// program may be able to open another copy.
func Preflight(path, wantSHA256 string) (*Manifest, error) {
	this, err := ThisBuild()
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	return preflight(path, wantSHA256, this, Shared(), false)
}

// Fits is like Preflight, but does not read the whole file. Use it if the SHA-256 is already known, for example after a
// Store has written the file, or is checked later.
func Fits(path string) error {
	this, err := ThisBuild()
	if err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	_, err = preflight(path, "", this, Shared(), true)
	return err
}

// preflight is Preflight for a program with the given build and sources. If trusted is set, the file's bytes are known
// to be correct.
func preflight(path, wantSHA256 string, this *Build, sources map[string]string, trusted bool) (*Manifest, error) {
	if this.Settings["CGO_ENABLED"] != "1" {
		return nil, fault.WithClass(fault.Permanent, ErrNoCgo)
	}
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0) // a pipe would block
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("open the plugin: %w", err))
	}
	defer f.Close()
	m, err := unchanged(f, wantSHA256, this, sources, trusted)
	if mismatch, ok := errors.AsType[*Mismatch](err); ok {
		mismatch.Path = path
		return nil, fault.WithClass(fault.Permanent, mismatch)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

// file is what Preflight needs of an open file.
type file interface {
	io.ReaderAt
	Stat() (os.FileInfo, error)
}

// unchanged inspects a file and checks that it did not change meanwhile.
func unchanged(f file, wantSHA256 string, this *Build, sources map[string]string, trusted bool) (*Manifest, error) {
	before, err := f.Stat()
	if err != nil {
		return nil, err
	}
	m, found := inspect(f, before, wantSHA256, this, sources, trusted)
	after, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if after.Size() != before.Size() || !after.ModTime().Equal(before.ModTime()) {
		return nil, errors.New("it changed while it was being read: try again when it is complete")
	}
	return m, found
}

// inspect checks the open file. It checks first that the file is complete, and then its contents.
func inspect(f io.ReaderAt, info os.FileInfo, wantSHA256 string, this *Build, sources map[string]string, trusted bool) (*Manifest, error) {
	size := info.Size()
	switch {
	case !info.Mode().IsRegular():
		return nil, mismatchf("it is not a regular file")
	case size > MaxBytes:
		return nil, mismatchf("it has %d bytes, but a plugin may have at most %d", size, int64(MaxBytes))
	}
	m, notRead := readManifest(f, size)
	var damaged error
	shared := size // the length of the shared object
	if notRead == nil {
		shared = m.Size
	}
	if !trusted {
		summed := size
		if wantSHA256 == "" {
			summed = shared // a program may follow, which is larger
		}
		sharedSHA256, fileSHA256, err := sums(f, shared, summed)
		switch {
		case err != nil:
			return nil, fmt.Errorf("read the plugin: %w", err)
		case wantSHA256 != "" && fileSHA256 != wantSHA256:
			return nil, fmt.Errorf("%w: its SHA-256 is %s, want %s", ErrDamaged, fileSHA256, wantSHA256)
		case notRead == nil:
			damaged = m.verify(sharedSHA256)
		}
	}
	header, err := readHeader(f, size)
	if err != nil {
		return nil, mismatchf("%w", err)
	}
	if header.machine != this.Settings["GOARCH"] {
		m := mismatchf("it is for %s, but this fletch is for %s", header.machine, this.Settings["GOARCH"])
		m.OtherMachine = true
		return nil, m
	}
	if header.end > shared {
		return nil, fmt.Errorf("%w: it is truncated after %d of at least %d bytes", ErrDamaged, size, header.end)
	}
	if errors.Is(notRead, errNoManifest) {
		return nil, mismatchf("it has no manifest at its end, so it was not made by fletch build or is truncated")
	}
	if notRead != nil {
		return nil, mismatchf("%w", notRead)
	}
	if damaged != nil {
		return nil, damaged
	}
	build, err := buildinfo.Read(io.NewSectionReader(f, 0, shared))
	if err != nil {
		return nil, mismatchf("it does not say how it was built: %v", err)
	}
	if lines := differences(m, build, this, sources); len(lines) > 0 {
		return nil, &Mismatch{Differences: lines}
	}
	return m, nil
}

// Sum returns the SHA-256 of a plugin's file and its size.
func Sum(path string) (sum string, size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return "", 0, fmt.Errorf("open the plugin: %w", err)
	}
	defer f.Close()
	h := sha256.New()
	size, err = io.Copy(h, f)
	return hex.EncodeToString(h.Sum(nil)), size, err
}

// VerifiedSum returns the SHA-256 of the plugin in a file, without the program that may follow it. The error is ErrDamaged if the
// plugin does not match its manifest. After it, Fits is as good as Preflight.
func VerifiedSum(path string) (string, error) {
	p, err := OpenPacked(path)
	if err != nil {
		return "", err
	}
	defer p.Close()
	shared := p.plugin
	m, notRead := readManifest(p.file, p.plugin) // Fits reports the error, unless the file's own program knows a later format
	if notRead == nil {
		shared = m.Size
	}
	sharedSum, sum, err := sums(p.file, shared, p.plugin)
	if err == nil && notRead == nil {
		err = m.verify(sharedSum)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return sum, nil
}

// sums returns the SHA-256 of the first bytes of a file, and that of the whole file.
func sums(f io.ReaderAt, first, size int64) (sumFirst, sumAll string, err error) {
	h := sha256.New()
	for _, part := range []*io.SectionReader{io.NewSectionReader(f, 0, first), io.NewSectionReader(f, first, size-first)} {
		n, err := io.Copy(h, part)
		if err == nil && n < part.Size() {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return "", "", err
		}
		if sumFirst == "" {
			sumFirst = hex.EncodeToString(h.Sum(nil))
		}
	}
	return sumFirst, hex.EncodeToString(h.Sum(nil)), nil
}
