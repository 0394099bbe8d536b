package fileio

import (
	"archive/zip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
)

// The parts of the zip format that archive/zip does not export. See APPNOTE.TXT, sections 4.3.7, 4.4.4 and 4.4.5.
const (
	localHeader      = "PK\x03\x04"
	directoryEnd     = "PK\x05\x06" // an empty archive begins with it
	localHeaderBytes = 30           // it ends with the lengths of the name and the extra field, which follow
	encryptedFlag    = 1

	methodBzip2, methodZstd, methodXZ = 12, 93, 95
)

// directoryRatio is how much memory a parsed directory takes for each of its bytes, if the names are short.
const directoryRatio = 5

// zipArchive holds the directory of a zip archive, and reads members when they are opened.
type zipArchive struct {
	*source
	members []*zip.File // after the current one
	member  *zip.File
	parsed  bool // the directory has been read
}

// openArchive opens the current file of s as the archive that its content says it is.
func openArchive(s *source) (archive, error) {
	head := make([]byte, localHeaderBytes)
	s.file.ReadAt(head, 0) //nolint:errcheck // the file keeps its error, and a short one is reported as no archive
	if magic := string(head[:len(localHeader)]); magic != localHeader && magic != directoryEnd {
		a := &tarArchive{source: s}
		return a, a.rewind()
	}
	a := &zipArchive{source: s}
	z, err := zip.NewReader(a, s.size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // names are only text here
		return nil, fmt.Errorf("the zip archive is truncated or damaged: write it again: %w", err)
	}
	a.members, a.parsed = z.File, true
	for _, method := range []uint16{methodBzip2, methodZstd, methodXZ} {
		z.RegisterDecompressor(method, a.decompressor)
	}
	// If an archive is cut after a member that is an archive itself, archive/zip takes that member's directory for the outer one.
	first := localHeaderBytes + int64(binary.LittleEndian.Uint16(head[26:])) + int64(binary.LittleEndian.Uint16(head[28:]))
	if string(head[:len(localHeader)]) == localHeader && !slices.ContainsFunc(z.File, func(f *zip.File) bool {
		at, err := f.DataOffset()
		return err == nil && at == first
	}) {
		return nil, errors.New("the zip archive is truncated or damaged: write it again: its directory lacks its first member")
	}
	return a, nil
}

// ReadAt reads the file for archive/zip, and takes memory for the directory as that is read.
func (a *zipArchive) ReadAt(p []byte, at int64) (int, error) {
	if !a.parsed {
		if err := a.reserve(a.fileHold, directoryRatio*int64(len(p)), ": to hold the list of its members"); err != nil {
			return 0, err
		}
	}
	return a.file.ReadAt(p, at)
}

// decompressor reads members in the formats that also exist as files.
func (a *zipArchive) decompressor(r io.Reader) io.ReadCloser {
	plain, err := a.decompressed(a.visitHold, "", r)
	return io.NopCloser(&reader{task: a.task, content: plain, err: err})
}

func (a *zipArchive) next() (name string, size int64, err error) {
	for len(a.members) > 0 {
		a.member, a.members = a.members[0], a.members[1:]
		// What zip has read from a pipe or a device is stored with that mode, and is content like any other.
		if m := a.member; m.Mode()&fs.ModeSymlink == 0 && (m.Mode().IsRegular() || m.UncompressedSize64 > 0) {
			return m.Name, int64(min(m.UncompressedSize64, math.MaxInt64)), nil
		}
	}
	return "", 0, io.EOF
}

func (a *zipArchive) open() (io.Reader, error) {
	if a.member.Flags&encryptedFlag != 0 {
		return nil, errors.New("the member is encrypted: write the archive again without a password")
	}
	r, err := a.member.Open()
	if errors.Is(err, zip.ErrAlgorithm) {
		return nil, fmt.Errorf("the member is compressed with method %d, which Fletch can't read: write the archive again with deflate", a.member.Method)
	}
	return zipMember{r}, damaged(err)
}

// zipMember explains the errors of a member.
type zipMember struct{ io.Reader }

func (m zipMember) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	if err == io.EOF {
		return n, err
	}
	return n, damaged(err)
}

func damaged(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the member is damaged: write the archive again: %v", err) //nolint:errorlint // it must not look like the end of the content
}
