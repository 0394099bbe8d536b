package runsim

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/internal/base/files/ledger"
	"fletch/test/runsim/internal/script"
)

func TestMain(m *testing.M) {
	// Only one process runs at a time, and handing over between threads would take longer than its calls.
	runtime.GOMAXPROCS(1)
	// The live heap is tiny, but each job allocates buffers.
	debug.SetGCPercent(800)
	// Histories are short, and should have pages too.
	ledger.HeadItems = 8
	slog.SetDefault(slog.New(slog.DiscardHandler))
	// A new goroutine gets a stack of the average size. This frame raises that, so those of jobs seldom have to grow.
	var ballast [128 << 10]byte
	goleak.VerifyTestMain(m)
	runtime.KeepAlive(&ballast)
}

func filesIn(t *testing.T, dir string) []string {
	files, err := filepath.Glob(dir + "/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func nameOf(file string) string { return strings.TrimSuffix(filepath.Base(file), ".txt") }

func readScript(t *testing.T, file string) script.Script {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return script.Parse(string(text))
}
