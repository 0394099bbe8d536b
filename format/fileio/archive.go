package fileio

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/content"
)

// archive returns the regular members of an archive, and its links, which can't be opened.
type archive interface {
	// next advances to the next member, or returns io.EOF. Other errors are damage of the whole archive.
	next() (name string, size int64, err error)
	// open returns the content of the current member from its beginning.
	open() (io.Reader, error)
}

// openArchive opens the current file of s as the archive that its content says it is.
func openArchive(s *entries) (archive, error) {
	head := make([]byte, tarBlockBytes)
	s.file.ReadAt(head, 0) //nolint:errcheck // the file keeps its error, and a short one is reported as no archive
	beginsZip := slices.Contains([]string{localHeader, directoryEnd, splitMarker}, string(head[:len(localHeader)]))
	// A zip archive is found from its end, so anything may precede it. But the end of a tar archive may have a zip that is only its member.
	if beginsZip || content.CompressionOf(head) == content.Uncompressed && !beginsTar(head) {
		a, err := openZip(s)
		if beginsZip || !errors.Is(err, zip.ErrFormat) {
			return a, err
		}
	}
	a := &tarArchive{entries: s}
	return a, a.rewind()
}

// linkError is the error of a member that is a link. In a tar, its target has often been streamed already.
func linkError(is, command string) error {
	return fmt.Errorf("the member is %s, and Fletch follows no links in archives: write the archive with %s, give "+
		"fileio.Members globs that leave it out, or quarantine it with --max-failed-records", is, command)
}

// beginsTar reports whether a block is a tar header, even a damaged one. The oldest have no magic number.
func beginsTar(block []byte) bool {
	_, err := tar.NewReader(bytes.NewReader(block)).Next()
	return err == nil || errors.Is(err, tar.ErrInsecurePath) || bytes.HasPrefix(block[257:], []byte("ustar"))
}

// smallMember fails if it is a pointer, as in the archive of a repository that uses Git LFS.
// Package provider does that for files.
type smallMember struct {
	io.Reader
	of *entries
}

// watched returns the content of the current member, as a smallMember if it may be a pointer.
func (s *entries) watched(member io.Reader) io.Reader {
	if s.size > content.MaxPointerBytes {
		return member
	}
	return smallMember{member, s}
}

func (m smallMember) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	if int64(n) == m.of.size && content.PointerError("", p[:n]) != nil { // the name is too slow for every member
		return 0, fault.WithClass(fault.Permanent, content.PointerError(m.of.Position(0), p[:n]))
	}
	return n, err
}
