package local

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"fletch/internal/sys/vfs"
)

// headBytes is how much of a program or a plugin has its build ID.
const headBytes = 8 << 10

// codeVersion returns a text that changes with the code of this process, which may be in a plugin. It does not depend on the names of files.
func codeVersion() string {
	maps, err := vfs.ReadRegular("/proc/self/maps", math.MaxInt64)
	if err != nil {
		return ""
	}
	var sums []string
	for line := range strings.Lines(string(maps)) {
		_, path, isFile := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if !isFile || !strings.Contains(line, " r-xp ") {
			continue
		}
		if f, err := vfs.Open("/" + path); err == nil {
			sum := sha256.New()
			io.CopyN(sum, f, headBytes) //nolint:errcheck // another version only permits computing an output again
			f.Close()                   //nolint:errcheck // nothing was written
			sums = append(sums, string(sum.Sum(nil)))
		}
	}
	slices.Sort(sums)
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(strings.Join(slices.Compact(sums), ""))))
}
