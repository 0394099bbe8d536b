package local

import (
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// headBytes is how much of a program or a plugin has its build ID.
const headBytes = 8 << 10

// codeVersion returns a text that changes with the code of this process, which may be in a plugin. It does not depend on the names of files.
func codeVersion() string {
	var sums []string
	for _, path := range platform.CodeFiles(vfs.Proc{}) {
		if f, err := vfs.Open(path); err == nil {
			sum := sha256.New()
			io.CopyN(sum, f, headBytes) //nolint:errcheck // another version only permits computing an output again
			f.Close()                   //nolint:errcheck // nothing was written
			sums = append(sums, string(sum.Sum(nil)))
		}
	}
	if len(sums) == 0 {
		return ""
	}
	slices.Sort(sums)
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(strings.Join(slices.Compact(sums), ""))))
}
