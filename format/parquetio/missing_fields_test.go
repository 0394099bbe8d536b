package parquetio_test

import (
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

func store[T any](t *testing.T, dir string, records ...T) {
	t.Helper()
	job := engine.NewJob("write")
	parquetio.Write(engine.FromSlice(job, records), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

// TestPartialWarnsOfWrongNames has columns that some files have, one in a directory's name, and three that are misspelt.
func TestPartialWarnsOfWrongNames(t *testing.T) {
	type (
		item  struct{ Color string }
		older struct{ ID int64 }
		newer struct {
			ID    int64
			Note  string
			Items []item
		}
		order struct {
			ID           int64
			Note, Remark engine.Optional[string]
			Day          engine.Optional[int64]
			Items        engine.Optional[[]struct{ Color, Colour engine.Optional[string] }]
		}
	)
	in := t.TempDir()
	store(t, in+"/day=1", older{1})
	store(t, in+"/day=2", newer{2, "n", []item{{"red"}}})
	job := engine.NewJob("read")
	parquetio.Write(parquetio.Read[order](job, in, parquetio.Partial(), parquetio.Where("qyt", "=", nil)), t.TempDir()+"/out")
	done, err := local.Run(t.Context(), job, local.Config{})
	if err != nil || len(done.Warnings) != 3 {
		t.Fatalf("the warnings are %q, error %v", done.Warnings, err)
	}
	all := strings.Join(done.Warnings, "\n")
	for _, want := range []string{"field Remark,", "field Items.Colour,", `"Color" in Items`, "field qyt,"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing in:\n%s", want, all)
		}
	}
}
