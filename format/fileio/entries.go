package fileio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// entry is a record of the source: it names a file or a member. The quarantine shows it, and identifies the file by it.
type entry struct {
	Path   string `json:"path"`
	Member string `json:"member,omitempty"`
	Number int    `json:"number,omitempty"` // among the members that are read, from 1, because names may repeat
}

// entries returns the entries of a split, one in each batch. The engine calls visit before it asks for the next one, unless the entry is
// quarantined. It calls visit again if it searches for failing records.
//
// An archive has an entry before its members. If the archive turns out to be damaged, the same entry comes again and fails. The engine then
// discards the run, and skips the first entry in the next one. So no member of a damaged archive is in the result. That matters because a
// compressed tar has its only checksum at its end.
type entries struct {
	*options
	task    *engine.Task
	files   []plan.FileRange // not yet begun
	builder *batch.Builder[entry]
	closed  func()
	members *selection
	bytes   int64 // read from earlier files

	file    *stored // nil before the first one
	at      entry
	size    int64   // of the entry
	entered bool    // the file's entry was visited, and its members follow
	archive archive // nil before the first member
	damage  error   // of the archive as a whole

	// The memory that is held until the end of the file, of the entry and of the visit.
	fileHold, entryHold, visitHold *input.Hold
}

var _ exec.Indirect = (*entries)(nil)

func newEntries(t *engine.Task, o *options, files []plan.FileRange, builder *batch.Builder[entry], closed func()) *entries {
	return &entries{
		options: o, task: t, files: files, builder: builder, closed: closed, members: newSelection(o.globs),
		fileHold: input.NewHold(t), entryHold: input.NewHold(t), visitHold: input.NewHold(t),
	}
}

// Next implements engine.Reader.
func (s *entries) Next() (arrow.Record, error) {
	s.entryHold.Release()
	if !s.entered || !s.nextMember() {
		if err := s.nextFile(); err != nil {
			return nil, err
		}
	}
	if err := s.builder.Append([]entry{s.at}); err != nil {
		return nil, err
	}
	return s.builder.Record(), nil
}

// nextMember advances to the next member that is wanted, or to the entry of a damaged archive. It reports whether there is one.
func (s *entries) nextMember() bool {
	if s.archive == nil {
		s.archive, s.damage = openArchive(s)
	}
	for s.damage == nil && s.file.err == nil {
		name, size, err := s.archive.next()
		switch {
		case err == io.EOF: //nolint:errorlint // a wrapped io.EOF is damage
			return false
		case err != nil:
			s.damage = err
		case size == 0 && strings.TrimRight(name, `/\`) != name: // some programs mark a directory only by its name
		case s.members.wants(name):
			s.at.Member, s.at.Number, s.size = name, s.at.Number+1, size
			return true
		}
	}
	s.at, s.entered = entry{Path: s.at.Path}, false
	return s.file.close() == nil // otherwise the file has changed or could not be read, which is no damage
}

func (s *entries) nextFile() error {
	if err := s.closeFile(); err != nil {
		return err
	}
	if len(s.files) == 0 {
		s.members.report(s.task)
		return io.EOF
	}
	in := s.files[0]
	s.files, s.file, s.at, s.size = s.files[1:], &stored{task: s.task, in: in}, entry{Path: in.Path}, in.Size
	return nil
}

func (s *entries) closeFile() (err error) {
	if s.file != nil {
		err = s.file.close()
		s.bytes += s.file.bytes
	}
	s.file, s.archive, s.entered, s.damage = nil, nil, false, nil
	s.fileHold.Release()
	return err
}

// visit calls f with the content of the current entry. Its error fails that entry, unless Verify has another. The damage of an archive is
// left for Next.
func (s *entries) visit(f func(File, io.Reader) error) error {
	if s.archives && s.at.Number == 0 {
		s.entered = s.damage == nil
		return s.damage
	}
	defer s.visitHold.Release()
	if err := s.read(f); s.damage == nil {
		return err
	}
	return nil
}

func (s *entries) read(f func(File, io.Reader) error) (err error) {
	var content io.Reader = io.NewSectionReader(s.file, 0, s.size)
	if s.archives {
		content, err = s.archive.open()
		content = s.watched(content)
	}
	if err == nil && s.decompress {
		content, err = s.decompressed(s.visitHold, cmp.Or(s.at.Member, s.at.Path), content)
	}
	if err != nil {
		return err
	}
	r := &reader{task: s.task, content: content}
	defer r.close() //nolint:errcheck // in case f panics
	err = f(File{Path: s.at.Path, Member: s.at.Member, Size: s.size}, r)
	begun, damage := r.close()
	if damage == nil && begun && (s.archives || s.decompress) { // even after an error, which damage may explain
		_, damage = io.Copy(io.Discard, &reader{task: s.task, content: content}) // checksums are at the end
	}
	return cmp.Or(damage, err)
}

// decompressed returns the content of r, which may be compressed. h takes the memory for that.
func (s *entries) decompressed(h *input.Hold, name string, r io.Reader) (io.Reader, error) {
	return input.Decompress(name, r, func(window int) error { return s.reserve(h, int64(window), ": to decompress it") })
}

// reserve adds n bytes to h. A lack of memory fails the task, because the result must not depend on the amount of memory.
func (s *entries) reserve(h *input.Hold, n int64, purpose string) error {
	return s.file.fail(h.Await(n, s.Position(0)+purpose))
}

// Verify implements exec.Indirect. Closing the file shows whether it has changed.
func (s *entries) Verify() error {
	if s.file == nil {
		return nil
	}
	damage := s.findDamage()
	if damage == nil && s.file.close() == nil {
		return nil
	}
	return cmp.Or(s.closeFile(), damage) // closed now, so that Close does not return the error again
}

// findDamage reads the current entry again after a function has failed, which may have been before a checksum. A job
// that quarantines does not need that: it leaves out the entry in either case.
func (s *entries) findDamage() error {
	hasChecksum := s.at.Number > 0 || s.decompress && !s.archives
	if !hasChecksum || s.task.Quarantines() {
		return nil
	}
	err := s.visit(func(_ File, r io.Reader) error {
		_, err := io.Copy(io.Discard, r)
		return err
	})
	if err = cmp.Or(s.damage, err); err == nil || s.task.Context().Err() != nil {
		return nil //nolint:nilerr // a cancelled read shows no damage
	}
	return fault.WithClass(fault.User, fmt.Errorf("%s: %w", s.Position(0), err))
}

// FileSize implements exec.Indirect.
func (s *entries) FileSize() (size int64, whole bool) {
	if s.file == nil {
		return 0, false
	}
	return s.file.in.Size, s.at.Number == 0
}

// Position implements engine.Reader.
func (s *entries) Position(int) string {
	if s.at.Number == 0 {
		return s.at.Path
	}
	return fmt.Sprintf("%s member %.200q", s.at.Path, s.at.Member)
}

// Place implements exec.Placed.
func (s *entries) Place(int) (file string, offset int64) { return s.at.Path, 0 }

// BytesRead implements exec.Measured.
func (s *entries) BytesRead() int64 {
	if s.file == nil {
		return s.bytes
	}
	return s.bytes + s.file.bytes
}

// Close implements engine.Reader. It returns what visit has left for a call of Next that did not come.
func (s *entries) Close() error {
	s.closed()
	s.builder.Release()
	s.entryHold.Release()
	var damage error
	if s.entered && s.damage != nil {
		damage = fmt.Errorf("%s: %w", s.at.Path, s.damage)
	}
	return errors.Join(damage, s.closeFile())
}
