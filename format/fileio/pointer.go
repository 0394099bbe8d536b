package fileio

import (
	"io"

	"fletch/internal/files/readnotes"
	"fletch/storage/content"
)

// smallMember reports to package readnotes if it is a pointer, as in the archive of a repository that uses Git LFS.
// Package storage does that for files.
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
		readnotes.ReportDoubt(m.of.task.Context(), content.PointerError(m.of.Position(0), p[:n]))
	}
	return n, err
}
