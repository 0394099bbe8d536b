package publish

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// place also gives a committed part its final name: by a link, or by a rename if the file system has no links. It
// succeeds if that was already done.
func (o *dirOutput) place(p plan.Part, to string) error {
	from, err := o.staged(p.Name)
	if err == nil {
		err = o.checkSpelling(filepath.Dir(to))
	}
	if err != nil {
		return err
	}
	err = o.move(p, from, to)
	if errors.Is(err, os.ErrExist) || localfs.IsMissing(err) {
		return o.placed(p, from, to, err)
	}
	return err
}

// checkSpelling refuses a directory of sink.By that is another one to the file system, such as country=de beside
// country=DE. Readers take a row's values from the stored name. dir is in the directory that becomes the output.
func (o *dirOutput) checkSpelling(dir string) error {
	inside, err := filepath.Rel(o.staging.dir, dir)
	if err != nil {
		return err
	}
	ready, below, _ := strings.Cut(inside, "/")
	return explainSpelling(o.staging.spellings.Check(filepath.Join(o.staging.dir, ready), below))
}

func explainSpelling(err error) error {
	if _, ok := errors.AsType[*vfs.SpellingError](err); ok {
		return fault.Permanentf("%w, so rows would be in the wrong partition: give the values one spelling, for example with "+
			"strings.ToLower, or write to a file system that keeps such names apart", err)
	}
	return err
}

// stagedForm matches the end of what partfile.Name returns.
var stagedForm = regexp.MustCompile(`\.\d{5,}$`)

// staged returns the path of a part. The code of a job names its parts, and may have replaced the staging directory with a symbolic link to
// a path outside its sandbox. No file there has the name of a part.
func (o *dirOutput) staged(name string) (string, error) {
	if !stagedForm.MatchString(name) {
		return "", fault.Permanentf("%q is not the name of a part", name)
	}
	return filepath.Join(o.staging.dir, name), nil
}

func (o *dirOutput) move(p plan.Part, from, to string) error {
	found, err := vfs.Lstat(from)
	if err != nil {
		return err
	}
	if found.Size() != p.Bytes {
		return fault.Permanentf("part %s has %d bytes, but %d were committed", p.Name, found.Size(), p.Bytes)
	}
	err = vfs.Link(from, to)
	if vfs.IsLinkless(err) {
		err = localfs.RenameNoReplace(from, to)
	}
	return err
}

// placed checks whether a part that could not be placed, because of err, is already at its place.
func (o *dirOutput) placed(p plan.Part, from, to string, err error) error {
	there, missing := vfs.Lstat(to)
	if localfs.IsMissing(missing) {
		return err
	} else if missing != nil {
		return missing
	}
	part, gone := vfs.Lstat(from)
	switch {
	case localfs.IsMissing(gone): // probably renamed by a process that may have died since: check the content
		return copyContent(io.Discard, to, p)
	case gone != nil:
		return gone
	case vfs.SameFile(part, there):
		return nil
	default:
		return fault.Permanentf("%s was already made from another part, not from %s", filepath.Base(to), p.Name)
	}
}

// copyContent copies a file and checks that it holds what was committed.
func copyContent(w io.Writer, path string, p plan.Part) error {
	f, err := vfs.OpenRegular(path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc32.New(localfs.Castagnoli)
	n, err := io.Copy(io.MultiWriter(w, sum), f)
	if err != nil {
		return fmt.Errorf("copy %s: %w", path, err)
	}
	if n != p.Bytes || sum.Sum32() != p.CRC32C {
		return fault.Permanentf("%s has %d bytes with the checksum %08x, but part %s was committed with %d and %08x",
			path, n, sum.Sum32(), p.Name, p.Bytes, p.CRC32C)
	}
	return nil
}
