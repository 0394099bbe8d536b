package upload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/api"
	"fletch/engine"
	"fletch/format/textio"
	"fletch/plugins/describe"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "executor" { // this program describes the job as well
		job := func([]string) (*engine.Job, error) {
			j := engine.NewJob("copy")
			textio.Write(textio.Read(j, "/in"), "/out")
			return j, nil
		}
		load := func(string, string, []string) (func([]string) (*engine.Job, error), error) { return job, nil }
		if err := describe.Answer(os.NewFile(3, "answer"), load, "", "", nil); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// counter is a cluster that counts its uploads.
type counter struct{ atomic.Int32 }

func (c *counter) PutPlugin(context.Context, string, string) error  { c.Add(1); return nil }
func (c *counter) GivePlugin(context.Context, string, string) error { c.Add(1); return nil }

// TestUploadIsRepeated has masters that remove the plugin before the job is submitted.
func TestUploadIsRepeated(t *testing.T) {
	plugin := filepath.Join(t.TempDir(), "job.so")
	if err := os.WriteFile(plugin, []byte("a plugin"), 0o600); err != nil {
		t.Fatal(err)
	}
	gone := &api.NotFound{What: "plugin"}
	for losses, want := range []struct {
		uploads int32
		err     error
	}{{2, nil}, {4, nil}, {4, gone}} {
		var cluster counter
		err := Submit(t.Context(), &cluster, describe.Config{Executable: "/proc/self/exe", Path: plugin}, true, func(Job) error {
			if losses--; losses >= 0 {
				return gone
			}
			return nil
		})
		if !errors.Is(err, want.err) || cluster.Load() != want.uploads {
			t.Errorf("%d uploads and error %v, want %+v", cluster.Load(), err, want)
		}
	}
}
