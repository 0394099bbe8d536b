//go:build integration

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/test/harness"
)

// TestDivided kills processes under a job whose tasks follow from the slots. Its output must be that of one slot in one process.
func TestDivided(t *testing.T) {
	f := newField(t, "1GiB")
	input := filepath.Join(f.dir, "lines.txt")
	var text []byte
	for n := range keys[1] {
		text = fmt.Appendf(text, "%08d %0450d\n", n, n)
	}
	harness.Must(t, os.WriteFile(input, text, 0o600))
	f.submit, f.sliced = []string{f.plugin, "--divided", input}, true
	f.Run(t, 0, slices.Concat([]string{"run", "--quiet", "--parallelism", "1"}, f.submit, []string{"--output", f.quiet})...)
	t.Logf("%s", table([]*figures{f.expose(t, storm{"divided", 1, 50, (*job).kills})}))
}
