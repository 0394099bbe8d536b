package fileio

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"fletch/engine"
	"fletch/format/internal/input"
	"fletch/internal/base/files/content"
	"fletch/internal/base/plan"
)

// tarArchive reads a tar archive from front to back. Members have no checksums, so every error is one of the whole archive.
type tarArchive struct {
	*entries
	stream  *unended // decompressed
	tar     *tar.Reader
	headers int    // read so far
	opened  bool   // the current member was opened before
	kept    []byte // its content, if it is small
	intact  bool   // the archive has been read to its end
	link    error  // the current member is a link
}

// keptShare is the inverse of the part of a task's memory that a kept member may take. A member on which the job fails is opened twice, and
// the archive must be read again from its beginning unless the member was kept.
const keptShare = 8

const tarBlockBytes = 512

var errTarCut = errors.New("the tar archive is truncated: write it again")

// rewind begins to read the archive.
func (a *tarArchive) rewind() error {
	a.fileHold.Release()
	plain, err := a.decompressed(a.fileHold, a.at.Path, io.NewSectionReader(a.file, 0, a.file.in.Size))
	a.stream = &unended{Reader: &reader{task: a.task, content: plain}}
	a.tar, a.headers = tar.NewReader(a.stream), 0
	return err
}

// unended is a stream whose end is an error. archive/tar does not miss the end marker of an archive that is cut between two members.
type unended struct {
	io.Reader
	zeros int // how many may be added at the end
}

func (u *unended) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	switch {
	case err != io.EOF:
		return n, err
	case n > 0:
		return n, nil
	case u.zeros > 0:
		n = min(len(p), u.zeros)
		clear(p[:n])
		u.zeros -= n
		return n, nil
	}
	return 0, errTarCut
}

func (a *tarArchive) next() (name string, size int64, err error) {
	a.opened, a.kept, a.link = false, nil, nil
	for {
		h, err := a.header()
		switch {
		case err == io.EOF: //nolint:errorlint // see unended
			return "", 0, a.end()
		case err != nil:
			return "", 0, err
		case h.Typeflag == tar.TypeReg, h.Typeflag == tar.TypeCont, h.Typeflag == tar.TypeGNUSparse:
			return h.Name, h.Size, nil
		case h.Typeflag == tar.TypeLink, h.Typeflag == tar.TypeSymlink:
			a.link = linkError(fmt.Sprintf("a link to %.200q", h.Linkname), "tar --dereference --hard-dereference")
			return h.Name, 0, nil
		}
	}
}

func (a *tarArchive) header() (*tar.Header, error) {
	// The end marker is two blocks of zeros, but some programs write only one. Added zeros must not complete anything else.
	a.stream.zeros = tarBlockBytes
	h, err := a.tar.Next()
	if a.stream.zeros < tarBlockBytes && err != io.EOF {
		err = errTarCut
	}
	a.stream.zeros = 0
	a.headers++
	switch {
	case errors.Is(err, tar.ErrInsecurePath): // names are only text here
		return h, nil
	case a.headers == 1 && (errors.Is(err, tar.ErrHeader) || errors.Is(err, errTarCut)):
		return nil, errors.New("the file is not a zip or tar archive, or its beginning is damaged: fileio.Members needs a pattern that names only archives")
	case errors.Is(err, tar.ErrHeader):
		return nil, fmt.Errorf("the tar archive is damaged at its header %d: write it again", a.headers)
	}
	return h, err
}

// end reads what follows the end marker, so that the checksum of the compression is verified. It returns io.EOF if that is only padding.
func (a *tarArchive) end() error {
	buf := make([]byte, 16<<10)
	for {
		n, err := a.stream.Reader.Read(buf)
		if bytes.Count(buf[:n], []byte{0}) < n {
			return errors.New("data follows the end of the tar archive: it is damaged, or several archives were concatenated: write it again")
		}
		if err != nil {
			return err
		}
	}
}

func (a *tarArchive) open() (_ io.Reader, err error) {
	switch {
	case a.link != nil:
		return nil, a.link
	case a.kept != nil && a.intact:
	case a.opened:
		err = a.reopen()
	case a.size <= a.task.Share()/keptShare:
		a.kept, err = a.load(a.entryHold, a.tar, a.size)
	}
	if a.opened = true; err != nil {
		return nil, a.fail(err)
	}
	if a.kept != nil {
		return bytes.NewReader(a.kept), nil
	}
	return input.Explain(a.tar, a.fail), nil
}

// fail makes an error that of the whole archive, and returns it.
func (a *tarArchive) fail(err error) error {
	a.damage = err
	return err
}

// reopen returns to the beginning of a member on which the job has failed. The first time, it reads the rest of the archive before that,
// because damage may have garbled the member. Then only the archive counts as a failed record.
func (a *tarArchive) reopen() (err error) {
	current := a.headers
	for !a.intact && err == nil {
		_, _, err = a.next()
		a.intact = err == io.EOF //nolint:errorlint // see unended
	}
	if !a.intact {
		return err
	}
	for err = a.rewind(); err == nil && a.headers < current; {
		_, err = a.header()
	}
	return err
}

// verifyTar is the engine.Source.Verify of archives. Only a compressed tar has a checksum after its members.
func verifyTar(t *engine.Task, in plan.FileRange) error {
	s := &entries{task: t, file: &stored{task: t, in: in}, at: entry{Path: in.Path}, fileHold: input.NewHold(t)}
	head := make([]byte, tarBlockBytes)
	s.file.ReadAt(head, 0) //nolint:errcheck // the file keeps its error
	if content.CompressionOf(head) == content.Uncompressed {
		return s.closeFile()
	}
	plain, damage := s.decompressed(s.fileHold, in.Path, io.NewSectionReader(s.file, 0, in.Size))
	if damage == nil {
		_, damage = io.Copy(io.Discard, &reader{task: t, content: plain})
	}
	if err := cmp.Or(s.closeFile(), context.Cause(t.Context())); err != nil || damage == nil {
		return err
	}
	return engine.Damaged(in.Path, 0, fmt.Errorf("%s: %w", in.Path, damage))
}
