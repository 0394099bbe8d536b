package fileio

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/internal/files/readnotes"
)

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

// checkRest reports to package readnotes if the job ends early within a tar archive whose checksum is near, and wrong.
func (s *entries) checkRest() {
	a, ok := s.archive.(*tarArchive)
	if !ok || s.damage != nil || s.task.Context().Err() != nil || s.file.in.Size-s.file.at > input.NearStoredBytes {
		return
	}
	_, err := io.Copy(io.Discard, io.LimitReader(a.stream.Reader, input.NearTextBytes))
	if err != nil && s.file.err == nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("%s: %w; its members may be garbled", s.at.Path, err)
		readnotes.ReportDoubt(s.task.Context(), engine.Damaged(s.at.Path, 0, err))
	}
}
