package csvio

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
)

// A column without values allocates no more than one with values: nothing is allocated for single fields.
func TestAbsentValuesAllocateNothing(t *testing.T) {
	codec, err := batch.CodecOf[struct {
		Int      int64
		Float    float64
		Bool     bool
		Duration time.Duration
		Time     time.Time
	}]()
	if err != nil {
		t.Fatal(err)
	}
	none := fields{text: make([]byte, padding), spans: make([]span, 10_000), absent: func(int) bool { return true }}
	for _, f := range codec.Schema().Fields() {
		decode := newDecoder(f, newOptions("", nil))
		if n := testing.AllocsPerRun(10, func() {
			if _, wrong := decode(none); wrong != nil {
				t.Fatal(wrong.why)
			}
		}); n > 100 {
			t.Errorf("%s: %v allocations", f.Name, n)
		}
	}
}

// A hexadecimal digest is also valid base64, but of meaningless bytes. What Write writes never looks like a digest,
// even if bytes repeat.
func TestDigestsAreNotBase64(t *testing.T) {
	for _, field := range []string{
		"d41d8cd98f00b204e9800998ecf8427e", "da39a3ee5e6b4b0d3255bfef95601890afd80709",
		"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", "550e8400e29b41d4a716446655440000ff",
	} {
		got, err := readRows[[]byte](t, storagetest.Put("digests", []byte(field+"\n")), NoHeader())
		if err == nil || !strings.Contains(err.Error(), "read the column as a string") {
			t.Errorf("%s: %v, error %v", field, got, err)
		}
	}
	var written [][]byte
	for b := range 256 {
		for _, n := range []int{24, 48} {
			written = append(written, bytes.Repeat([]byte{byte(b)}, n))
		}
	}
	written = append(written, bytes.Repeat([]byte("owt"), 8), bytes.Repeat([]byte("owtsow"), 8), []byte("\x69\xb7\x1d\x79\xf8\x21\x8a\x39"))
	codec, err := batch.CodecOf[[]byte]()
	if err != nil {
		t.Fatal(err)
	}
	content, err := writeAll(t, codec, commas, written)
	if err != nil {
		t.Fatal(err)
	}
	got, err := readRows[[]byte](t, storagetest.Put("written", content))
	if err != nil || !reflect.DeepEqual(got, written) {
		t.Errorf("%d of %d values, %v", len(got), len(written), err)
	}
}
