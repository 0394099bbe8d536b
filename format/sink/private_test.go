package sink_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

// modesBelow returns the modes of the files whose names begin with a prefix, which must exist.
func modesBelow(t *testing.T, dir, prefix string) (all fs.FileMode) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasPrefix(e.Name(), prefix) {
			return err
		}
		info, err := e.Info()
		if err == nil {
			all |= info.Mode()
		}
		return err
	})
	if err != nil || all == 0 {
		t.Fatalf("%s has no file %s: %v", dir, prefix, err)
	}
	return all
}

// makeOutputs returns a directory with the outputs "open" and "second".
func makeOutputs(t *testing.T, second fs.FileMode) string {
	previous := syscall.Umask(0o022)
	t.Cleanup(func() { syscall.Umask(previous) })
	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(dir+"/open", 0o755), os.Mkdir(dir+"/second", second)); err != nil {
		t.Fatal(err)
	}
	return dir
}

var filesForOutputs = map[fs.FileMode]fs.FileMode{0o700: 0o600, 0o750: 0o640, 0o755: 0o644}

func TestWhatAFailedJobLeavesIsAsPrivateAsItsOutputs(t *testing.T) {
	for mode, want := range filesForOutputs {
		dir, job := makeOutputs(t, mode), engine.NewJob("private")
		echo := func(_ context.Context, text string) (string, error) { return text, nil }
		options := engine.CallOptions[string]{Name: "echo", Saved: dir + "/saved"}
		answers, _ := engine.Call(engine.FromSlice(job, []string{"a", "b"}), echo, options)
		failing := engine.Map(engine.Checkpoint(answers, "answers", "1"), func(string) string { panic("it fails") })
		textio.WriteWith(failing, dir+"/open", sink.Append())
		textio.WriteWith(failing, "file://"+dir+"/second", sink.Append())
		if _, err := local.Run(t.Context(), job, local.Config{RunID: "monday"}); err == nil {
			t.Fatal("the job has succeeded")
		}
		for _, prefix := range []string{"fletch-piece", "fletch-seal", "fletch-run", "runs.", "saved1-"} {
			if is := modesBelow(t, dir, prefix); is != want {
				t.Errorf("with an output of mode %o, %s has %o, want %o", mode, prefix, is, want)
			}
		}
	}
}

func TestQuarantineIsAsPrivateAsAllOutputs(t *testing.T) {
	for mode, want := range filesForOutputs {
		for _, options := range [][]sink.Option{{sink.Append()}, {sink.Append(), sink.CommitByManifest()}} {
			dir := makeOutputs(t, mode)
			for _, outputs := range [][]string{{"open", "second"}, {"open"}} { // the second job extends the file
				job := engine.NewJob("private")
				good := engine.Map(engine.FromSlice(job, []string{"good", "bad"}), func(text string) string {
					if text == "bad" {
						panic(text)
					}
					return text
				})
				for _, name := range outputs {
					textio.WriteWith(good, filepath.Join(dir, name), options...)
				}
				if _, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 5}); err != nil {
					t.Fatal(err)
				}
				if is := modesBelow(t, dir+"/open", "_quarantine"); is != want {
					t.Errorf("with a second output of mode %o, the quarantine has %o, want %o", mode, is, want)
				}
				if is := modesBelow(t, dir+"/open", "part-"); is != 0o644 {
					t.Errorf("the parts have the mode %o", is)
				}
			}
		}
	}
}

func TestCheckpointIsAsPrivateAsAPartition(t *testing.T) {
	type sale struct{ Day, Buyer string }
	dir, job := makeOutputs(t, 0o755), engine.NewJob("private")
	if err := os.Mkdir(dir+"/open/Day=d1", 0o700); err != nil {
		t.Fatal(err)
	}
	saved := engine.Checkpoint(engine.FromSlice(job, []sale{{"d1", "Ada"}}), "sales", "1")
	failing := engine.Map(saved, func(sale) sale { panic("it fails") })
	csvio.WriteWith(failing, dir+"/open", sink.Append(), sink.By("Day"))
	if _, err := local.Run(t.Context(), job, local.Config{}); err == nil {
		t.Fatal("the job has succeeded")
	}
	if is := modesBelow(t, dir, "fletch-piece"); is != 0o600 {
		t.Errorf("the checkpoint has the mode %o", is)
	}
}
