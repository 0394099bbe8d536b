package csvio_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// TestLongSchema has a type whose columns have more text than a plan allows for it, as those of thousands of fields do.
func TestLongSchema(t *testing.T) {
	type (
		w1 struct{ Aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, B, C, D, E, F, G, H int }
		w2 struct{ A, B, C, D, E, F, G, H w1 }
		w3 struct{ A, B, C, D, E, F, G, H w2 }
		w4 struct{ A, B, C, D, E, F, G, H, I, J w3 }
	)
	name := filepath.Join(t.TempDir(), "wide.csv")
	if err := os.WriteFile(name, []byte(strings.Repeat("1,", 5119)+"2\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := local.Collect(t.Context(), csvio.Read[w4](engine.NewJob("test"), name, csvio.NoHeader()))
	if err != nil || len(got) != 1 || got[0].J.H.H.H != 2 {
		t.Errorf("%d records: %v", len(got), err)
	}
}
