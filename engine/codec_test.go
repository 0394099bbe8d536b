package engine_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// initial has a codec that panics on an empty text.
type initial struct{ letter byte }

func init() {
	engine.RegisterCodec(func(i initial) (string, error) { return string(i.letter), nil }, func(s string) (initial, error) {
		if len(s) > 1 {
			return initial{}, errors.New("too long")
		}
		return initial{s[0]}, nil
	})
	engine.RegisterCodec(func(err error) (string, error) { return err.Error(), nil }, func(s string) (error, error) { return errors.New(s), nil })
}

func TestCodecThatFailsOnARecord(t *testing.T) {
	type row struct {
		N       int
		Initial initial
		Err     error
	}
	in := filepath.Join(t.TempDir(), "in.csv")
	if err := os.WriteFile(in, []byte("N,Initial,Err\n1,a,\n2,bb,\n3,,\n4,d,late\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	texts := engine.Map(csvio.Read[row](engine.NewJob("codec"), in), func(r row) string {
		if r.Err != nil {
			return r.Err.Error()
		}
		return string(r.Initial.letter)
	})
	if got, err := local.CollectWith(t.Context(), texts, local.Config{MaxFailedRecords: 2}); err != nil || !slices.Equal(got, []string{"a", "late"}) {
		t.Errorf("got %q, %v", got, err)
	}
	_, err := local.CollectWith(t.Context(), texts, local.Config{MaxFailedRecords: 1})
	for _, want := range []string{"byte 19", "field Initial (engine_test.initial): too long", "byte 25", "panic: runtime error: index out of range"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	}
}
