package provider

import (
	"errors"
	"fmt"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
)

// Version returns a text that changes when the content of a listed file does, and is the same in every listing until then. It is empty for
// standard input, and if the file's provider knows no versions.
func Version(r plan.FileRange) string {
	if r.Stamp == "" || strings.HasSuffix(r.Stamp, plan.UnknownVersion) || StdinOf(r.Path) != nil {
		return ""
	}
	if s, ok := localfs.ParseStamp(r.Stamp); ok && SchemeOf(r.Path) == "" {
		return fmt.Sprintf("%x@%x.%x@%x", r.Size, s.Written, s.Nanos, s.End)
	}
	return fmt.Sprintf("%x@%s", r.Size, r.Stamp)
}

// listedFile is a local file whose listed content must not change until it is closed.
type listedFile struct {
	*openFile
	name string
	size int64 // when it was listed
	was  localfs.Stamp
	// final forbids it to grow: see localfs.FinalMark.
	final bool
}

// check returns an error if the file no longer has the listed content.
func (f *listedFile) check(size int64, now localfs.Stamp) error {
	grown := size > f.size
	switch {
	case size < f.size:
		return Shorter(f.name, f.size, size)
	case now.Replaces(f.was, grown):
		return Replaced(f.name)
	case !grown && now.At < f.was.At || f.was.End == 0:
		return nil
	}
	end, err := localfs.EndOf(f, f.size)
	if err == nil && end != f.was.End {
		err = Replaced(f.name)
	}
	return err
}

// Close fails if the file was changed while it was read, except by appending to one that is not final.
func (f *listedFile) Close() error {
	info, err := f.Stat()
	if err == nil && f.final && info.Size() > f.size {
		err = ChangedDuringJob(f.name)
	} else if err == nil && (info.Size() != f.opened.Size() || !info.ModTime().Equal(f.opened.ModTime())) {
		err = f.check(info.Size(), localfs.StampOf(info))
	}
	return errors.Join(err, f.openFile.Close())
}

// MarkFinal makes OpenRange refuse the local files of splits if they have grown: see localfs.FinalMark.
func MarkFinal(splits []plan.Split) {
	for _, s := range splits {
		for i := range s.Files {
			if SchemeOf(s.Files[i].Path) == "" { // an object can't grow
				s.Files[i].Stamp += localfs.FinalMark
			}
		}
	}
}

// ChangedDuringJob returns the error for a file that has changed although it may be read only once.
func ChangedDuringJob(name string) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s has changed while the job ran, and OnlyNewFiles reads a file "+
		"only once: run the job again when the file is complete; write such files under a name that "+
		"begins with a dot, and rename them at the end",
		name))
}
