package parquetio

import (
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/local"
)

func variantsIn[T any](t *testing.T, name string) []T {
	t.Helper()
	all, err := local.Collect(t.Context(), Read[T](engine.NewJob("test"), "testdata/spark/"+name+".parquet"))
	if err != nil || len(all) == 0 {
		t.Fatal(name, err)
	}
	return all
}

type withVariants struct {
	Text, V engine.Optional[string]
	List    []engine.Optional[string]
}

// TestVariant reads what Spark has made of some JSON.
func TestVariant(t *testing.T) {
	for _, name := range []string{"variant-whole", "variant-unannotated", "variant-shredded"} {
		for _, r := range variantsIn[withVariants](t, name) {
			if r.V != r.Text || r.List[0] != r.Text {
				t.Errorf("%s: %+v", name, r)
			}
		}
		if got := variantsIn[struct{ V any }](t, name)[0].V; !reflect.DeepEqual(got, map[string]any{"a": json.Number("1"), "b": "x"}) {
			t.Errorf("%s: %#v", name, got)
		}
		if got := variantsIn[struct{ V *struct{ Metadata []byte } }](t, name)[0].V; len(got.Metadata) == 0 {
			t.Errorf("%s: a struct gets no bytes", name)
		}
	}
	const want = `{"binary":"/wA=","bool":false,"date":"2026-05-01","decimal":-1.50000000000000000001,"double":0.1,"float":0.1,` +
		`"local":"2026-05-01T10:00:00.5","nan":"NaN","time":"2026-05-01T10:00:00.000001Z"}`
	for _, name := range []string{"types-whole", "types-shredded"} {
		if got := variantsIn[struct{ V string }](t, name)[0].V; got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// TestDamagedVariants changes the bytes of a file one by one. Reading must not panic, and must return its memory.
func TestDamagedVariants(t *testing.T) {
	content, err := os.ReadFile("testdata/spark/variant-shredded.parquet")
	if err != nil {
		t.Fatal(err)
	}
	schema := arrow.NewSchema(schemaFor[withVariants](t).Fields()[1:], nil)
	for i := 0; i < len(content); i += 5 {
		changed := slices.Clone(content)
		changed[i] ^= 1 << (i % 4)
		readSplit(t, &inputtest.Memory{Limit: 64 << 20}, schema, plan.Split{Files: []plan.FileRange{storagetest.Put("damaged", changed)}})
	}
}

// variantJSON returns the JSON of an encoded value whose only name is given. It may take a megabyte.
func variantJSON(name string, value []byte) (string, error) {
	memory := &inputtest.Memory{Limit: 1 << 20}
	w := &variantWriter{reserve: func(n int) error { return memory.Hold(int64(n)) }, left: len(value)}
	w.names, _ = parseList(append([]byte{1, 0, 0, 0, byte(len(name)), byte(len(name) >> 8)}, name...), 2, 0, 2)
	err := w.value(value, 0)
	return string(w.text), err
}

func TestVariantsThatExpand(t *testing.T) {
	twice := slices.Repeat([]byte{basicArray, 2, 0, 0, 0}, 60) // both elements are the next array
	if _, err := variantJSON("", append(twice, 0)); !errors.Is(err, errVariant) {
		t.Errorf("overlapping elements: %v", err)
	}
	nested := slices.Repeat([]byte{basicObject, 1, 0, 0, 0}, 100)
	if _, err := variantJSON(strings.Repeat("n", 60_000), append(nested, 0)); !isTooLarge(err) {
		t.Errorf("a long name in each object: %v", err)
	}
}

func FuzzVariant(f *testing.F) {
	f.Add([]byte{basicObject, 1, 0, 0, 7, basicArray, 2, 0, 1, 2, 0, basicShortString})
	for kind := range variantUUID + 2 {
		f.Add(append([]byte{byte(kind) << 2, 2, 0, 0, 0}, strings.Repeat("\xff", 13)...))
		f.Add([]byte{byte(kind) << 2, 2})
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		if text, err := variantJSON("a", value); err == nil && !json.Valid([]byte(text)) {
			t.Errorf("%x became %s", value, text)
		}
	})
}
