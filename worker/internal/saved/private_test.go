package saved

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"fletch/internal/base/files/provider"
)

func TestMergedSegmentKeepsTheModeOfItsSources(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	private := t.TempDir()
	check(t, os.Chmod(private, 0o700))
	for _, c := range []struct {
		saver, merger []string // their outputs
		want          fs.FileMode
	}{{[]string{private}, nil, 0o600}, {nil, []string{private}, 0o644}} {
		cfg := configOf[string](t, t.TempDir())
		cfg.Outputs = c.saver
		saveEach(t, must(Open(t.Context(), cfg)), 0, fanIn-1)
		saveEach(t, must(Open(t.Context(), cfg)), fanIn-1, fanIn)
		cfg.Outputs = c.merger
		must(Open(t.Context(), cfg)) // merges the small segments
		segments := must(filepath.Glob(cfg.Root + "/fetch/1/saved1-*"))
		if len(segments) != 1 || must(os.Stat(segments[0])).Mode() != c.want {
			t.Errorf("%+v: the segments are %q, the first with mode %o", c, segments, must(os.Stat(segments[0])).Mode())
		}
	}
}

type forbidden struct{ provider.Folder }

func (forbidden) Get(context.Context, provider.Info) ([]byte, error) { return nil, fs.ErrPermission }

func TestAnotherUsersSegmentIsSkipped(t *testing.T) {
	root := t.TempDir()
	s := open(t, root)
	saveEach(t, s, 0, 2)
	warnings := 0
	s.folder = forbidden{s.folder}
	s.cfg.Warn = func(string) { warnings++ }
	rows, err := drain[string](s.Read(t.Context(), all))
	if check(t, s.Close(t.Context())); len(rows) > 0 || err != nil || warnings == 0 {
		t.Errorf("got %v, %v, and %d warnings", rows, err, warnings)
	}
	if rows := must(drain[string](open(t, root).Read(t.Context(), all))); len(rows) != 2 {
		t.Errorf("their owner finds %v", rows)
	}
}
