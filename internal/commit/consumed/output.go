package consumed

import (
	"cmp"
	"errors"
	"io"

	"fletch/internal/commit/manifest"
)

// File is an open list.
type File interface {
	io.ReaderAt
	io.Closer
}

// Output is what an output had at one moment.
type Output struct {
	Manifest manifest.Manifest
	// File is the list that the manifest describes. It is nil if there is none, or if it is missing. The caller closes it.
	File File
	// Occupied says that an output without a list has files that a job may have made from consumed ones.
	Occupied bool
}

// List returns the output's list. It returns nil if the output begins a new one: because it is empty, or because the user has said to adopt
// the present files and there is no list that could be used.
func (o Output) List(adopt bool) (l *List, err error) {
	switch d := o.Manifest.Consumed; {
	case d == nil && !adopt && (o.Occupied || len(o.Manifest.Parts) > 0):
		return nil, permanentf("it has files but no list of consumed files, so OnlyNewFiles can't tell which input files are new: if it has the " +
			"records of all present input files, run the job once with --adopt, which records them as consumed and reads none; otherwise choose another output")
	case d == nil:
		return nil, nil
	case o.File != nil:
		l, err = Open(o.File, d)
	default:
		err = cmp.Or(Check(d), Damaged(d, "does not exist"))
	}
	if adopt && errors.Is(err, ErrDamaged) {
		return nil, nil
	}
	return l, err
}
