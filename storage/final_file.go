package storage

import (
	"errors"
	"strings"

	"fletch/engine/plan"
)

// finalMark ends the stamp of a local file that the job records as consumed. Other files may grow while they are read. This one may not:
// no later job would read the rest.
const finalMark = "@final"

func markFinal(splits []plan.Split) {
	for _, s := range splits {
		for i := range s.Files {
			if schemeOf(s.Files[i].Path) == "" { // an object can't grow
				s.Files[i].Stamp += finalMark
			}
		}
	}
}

// finalFile is an open file with such a stamp.
type finalFile struct{ *listedFile }

// asListed returns the open file of a range.
func asListed(f *listedFile, r plan.FileRange) File {
	if strings.HasSuffix(r.Stamp, finalMark) {
		return finalFile{f}
	}
	return f
}

// Close fails if the file has grown since it was listed.
func (f finalFile) Close() error {
	info, err := f.Stat()
	if err == nil && info.Size() > f.size {
		err = changedDuringJob(f.name)
	}
	return errors.Join(err, f.listedFile.Close())
}
