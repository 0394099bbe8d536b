package content

import (
	"bytes"
	"fmt"
	"regexp"
)

// MaxPointerBytes limits the size of a pointer: a small text that a Git repository has in place of a large file.
const MaxPointerBytes = 1024

// Git may have changed the line ends. A pointer of git-annex is the target of a symbolic link, or a file with one.
var (
	lfsPointer = regexp.MustCompile(`^version https://(git-lfs|hawser)\.github\.com/spec/v1\r?\n` +
		`(ext-.*\n)*oid \w+:\w+\r?\nsize \d+\s*$`)
	annexPointer = regexp.MustCompile(`^((\.\./)*\.git(/modules/\S+)?)?/annex/objects/(\w+/)*[A-Z]\S*--\S+\s*$`)
)

// PointerError returns an error that says how to get the real file if text, which is all of a file, is a pointer.
// Otherwise it returns nil.
func PointerError(name string, text []byte) error {
	switch text = bytes.TrimPrefix(text, []byte(Mark)); {
	case len(text) > MaxPointerBytes:
	case lfsPointer.Match(text):
		return fmt.Errorf("%s is a Git LFS pointer, not the data: run git lfs pull in a clone of its repository", name)
	case annexPointer.Match(text):
		return fmt.Errorf("%s is a git-annex pointer, not the data: run git annex get in its repository", name)
	}
	return nil
}
