package fileio

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"

	"fletch/format/internal/input"
)

// The parts of the zip format that archive/zip does not export. See APPNOTE.TXT, sections 4.3.7, 4.3.16, 4.4.4, 4.4.5 and 8.5.3.
const (
	localHeader       = "PK\x03\x04"
	directoryEnd      = "PK\x05\x06" // an empty archive begins with it
	splitMarker       = "PK\x07\x08" // a split archive begins with it, even if it has only one part
	directoryEndBytes = 22           // a comment follows
	localHeaderBytes  = 30           // it ends with the lengths of the name and the extra field, which follow
	encryptedFlag     = 1

	methodBzip2, methodZstd, methodXZ = 12, 93, 95
)

// directoryRatio is how much memory a parsed directory takes for each of its bytes, if the names are short.
const directoryRatio = 5

// zipArchive holds the directory of a zip archive, and reads members when they are opened.
type zipArchive struct {
	*entries
	unread []*zip.File // after the current one
	member *zip.File
	parsed bool // the directory has been read
}

func openZip(s *entries) (archive, error) {
	a := &zipArchive{entries: s}
	z, err := zip.NewReader(a, s.size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // names are only text here
		return nil, fmt.Errorf("the zip archive is truncated or damaged, or a part of a split one: write it again, or join its parts: %w", err)
	}
	a.unread, a.parsed = z.File, true
	for _, method := range []uint16{methodBzip2, methodZstd, methodXZ} {
		z.RegisterDecompressor(method, a.decompressor)
	}
	if a.isLastPart(z) {
		return nil, errors.New("the zip archive is the last part of a split one: join its parts with zip -s 0 NAME.zip --out joined.zip")
	}
	// If an archive is cut after a member that is an archive itself, archive/zip takes that member's directory for the outer one.
	if first, ok := a.firstData(); ok && !slices.ContainsFunc(z.File, func(f *zip.File) bool {
		at, err := f.DataOffset()
		return err == nil && at == first
	}) {
		return nil, errors.New("the zip archive is truncated or damaged: write it again: its directory lacks its first member")
	}
	return a, nil
}

// isLastPart reports whether the end of the directory says that other files precede this one.
func (a *zipArchive) isLastPart(z *zip.Reader) bool {
	end := make([]byte, directoryEndBytes)
	a.file.ReadAt(end, a.size-int64(len(end)+len(z.Comment))) //nolint:errcheck // the file keeps its error
	part := binary.LittleEndian.Uint16(end[len(directoryEnd):])
	return bytes.HasPrefix(end, []byte(directoryEnd)) && part != 0 && part != math.MaxUint16 // which refers to a field of Zip64
}

// firstData returns where the data of the file's first member begins. It skips a prefix, such as a program that extracts the archive.
func (a *zipArchive) firstData() (at int64, ok bool) {
	for r := bufio.NewReader(io.NewSectionReader(a.file, 0, a.size)); ; at++ {
		h, err := r.Peek(localHeaderBytes)
		if err != nil {
			return 0, false
		}
		if bytes.HasPrefix(h, []byte(localHeader)) && (at == 0 || isPlausible(h)) {
			return at + localHeaderBytes + int64(binary.LittleEndian.Uint16(h[26:])) + int64(binary.LittleEndian.Uint16(h[28:])), true
		}
		r.Discard(1) //nolint:errcheck // it is in the buffer
	}
}

// isPlausible tells a local header from its magic number in a program, by the version, the method and the length of the name.
func isPlausible(header []byte) bool {
	const newestVersion, lastMethod = 63, 99
	method, name := binary.LittleEndian.Uint16(header[8:]), binary.LittleEndian.Uint16(header[26:])
	return 10 <= header[4] && header[4] <= newestVersion && method <= lastMethod && name > 0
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
	for len(a.unread) > 0 {
		a.member, a.unread = a.unread[0], a.unread[1:]
		// What zip has read from a pipe or a device is stored with that mode, and is content like any other.
		if m := a.member; m.Mode().IsRegular() || m.UncompressedSize64 > 0 {
			name = memberName(&m.FileHeader)
			if mayHaveLostCharacter(&m.FileHeader) && a.members.matchesAny(m.Name) && !a.members.matchesAny(name) {
				return "", 0, fmt.Errorf("the name %.200q is not in UTF-8, so its backslash may be half of a "+
					"character: write the archive with names in UTF-8, or put **/ before the glob", m.Name)
			}
			return name, int64(min(m.UncompressedSize64, math.MaxInt64)), nil
		}
	}
	return "", 0, io.EOF
}

func (a *zipArchive) open() (io.Reader, error) {
	if a.member.Mode()&fs.ModeSymlink != 0 {
		return nil, linkError("a symbolic link", "zip, without -y")
	}
	if a.member.Flags&encryptedFlag != 0 {
		return nil, errors.New("the member is encrypted: write the archive again without a password")
	}
	r, err := a.member.Open()
	if errors.Is(err, zip.ErrAlgorithm) {
		return nil, fmt.Errorf("the member is compressed with method %d, which Fletch can't read: write the archive again with deflate", a.member.Method)
	}
	if err != nil {
		return nil, damaged(err)
	}
	return input.Explain(r, damaged), nil
}

func damaged(err error) error {
	return fmt.Errorf("the member is damaged: write the archive again: %v", err) //nolint:errorlint // it must not look like the end of the content
}
