package worker

import (
	"os"
	"strings"
	"testing"

	"fletch/internal/cluster/plugins"
)

// TestProgramDisappears asks for the program of a job that the worker no longer has. It must not be this one, which might open the job's
// plugin and compute something else.
func TestProgramDisappears(t *testing.T) {
	store, err := plugins.NewCache(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	w := &Worker{plugins: store, config: Config{Executable: os.Args[0]}}
	if path := w.executable(""); path != os.Args[0] {
		t.Errorf("a job without a program runs %q", path)
	}
	path := w.executable(strings.Repeat("ab", 32))
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("there is %s (%v)", path, err)
	}
}
