package arrowio_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/local"
)

func put[T any](t *testing.T, dir string, records ...T) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		t.Fatal(err)
	}
	job := engine.NewJob("put")
	arrowio.Write(engine.FromSlice(job, records), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

func TestAbsentFields(t *testing.T) {
	type (
		item struct {
			SKU    string
			Colour engine.Optional[string]
		}
		order struct {
			ID    int64
			Note  engine.Optional[string]
			Day   engine.Optional[int64]
			Items []item
		}
		oldItem  struct{ SKU, Color string }
		oldOrder struct {
			ID     int64
			Remark string
			Items  []oldItem
		}
	)
	dir := t.TempDir()
	put(t, dir+"/old", oldOrder{ID: 1})
	put[oldOrder](t, dir+"/empty")
	put(t, dir+"/new", order{ID: 2})
	put(t, dir+"/day=3/old", oldOrder{ID: 3})
	colour, day, note := `field Items.Colour, so it is always empty; the input has "Color", "SKU" in Items:`, "field Day,", `field Note, so it is always empty; the input has "Remark", "ID"`
	for inputs, want := range map[string][]string{"old": {day, colour, note}, "old empty": {day, colour, note}, "empty": nil, "old new": nil, "day=3": {colour, note}} {
		job := engine.NewJob("read")
		var patterns []string
		for name := range strings.FieldsSeq(inputs) {
			patterns = append(patterns, filepath.Join(dir, name))
		}
		arrowio.Write(arrowio.Read[order](job, patterns...), t.TempDir()+"/out")
		done, err := local.Run(t.Context(), job, local.Config{})
		if err != nil || len(done.Warnings) != len(want) {
			t.Fatalf("%s: warnings %q, %v", inputs, done.Warnings, err)
		}
		for i, text := range done.Warnings {
			if !strings.Contains(text, want[i]) {
				t.Errorf("%s: got %s, want %s", inputs, text, want[i])
			}
		}
	}
}
