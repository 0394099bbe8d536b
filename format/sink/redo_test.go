package sink_test

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// appendAs appends one row in a named run, and returns the error and the warnings.
func appendAs[T any](t *testing.T, dir string, row T, config local.Config) string {
	t.Helper()
	job := engine.NewJob("nightly")
	csvio.WriteWith(engine.FromSlice(job, []T{row}), dir, sink.Append())
	summary, err := runQuickly(t, job, config)
	return fmt.Sprint(err, summary.Warnings)
}

const quiet = "<nil> []"

// TestRedoWithOtherColumns compares a redo with the parts that stay, and not with those that it replaces.
func TestRedoWithOtherColumns(t *testing.T) {
	dir := t.TempDir() + "/lake"
	for _, said := range []string{
		appendAs(t, dir, renamed{}, local.Config{RunID: "monday"}),
		appendAs(t, dir, wide{}, local.Config{RunID: "monday", Redo: true}),
		appendAs(t, dir, wide{}, local.Config{RunID: "tuesday"}),
	} {
		if said != quiet {
			t.Fatal(said)
		}
	}
	said := appendAs(t, dir, renamed{}, local.Config{RunID: "tuesday", Redo: true})
	if !strings.Contains(said, `lacks "Cents"`) {
		t.Errorf("a redo that renames a column says %s", said)
	}
}

func TestSingleWriterIsTheSameOutput(t *testing.T) {
	store := new(objecttest.Memory)
	object.Register("single", func(context.Context, string, url.Values) (object.Client, error) { return store, nil })
	t.Chdir(t.TempDir())
	for _, said := range []string{
		appendAs(t, "single://b/d/lake", wide{}, local.Config{RunID: "monday"}),
		appendAs(t, "single://b/d/lake?single_writer=true", wide{}, local.Config{RunID: "monday", Redo: true}),
	} {
		if said != quiet {
			t.Error(said)
		}
	}
}
