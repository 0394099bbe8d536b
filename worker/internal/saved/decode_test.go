package saved

import (
	"bytes"
	"context"
	"flag"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/provider"
)

var rewrite = flag.Bool("rewrite", false, "write the stored results of the current format, if there are none")

// everything has each kind of column.
type everything struct {
	Bool     bool
	Int8     int8
	Uint16   uint16
	Int32    int32
	Uint64   uint64
	Float32  float32
	Float64  float64
	Text     string
	Bytes    []byte
	Time     time.Time
	Date     batch.Date
	Duration time.Duration
	Decimal  engine.Decimal[engine.Places2]
	List     []string
	Array    [2]int16
	Map      map[string]int64
	Pointer  *string
	Optional batch.Optional[time.Time]
	Structs  []batch.KV[string, []float32]
}

var answers = []everything{{
	true, -8, 16, -32, 64, 0.5, 0.25, "text", []byte{0, 255}, time.Date(2500, 1, 2, 3, 4, 5, 6, time.UTC), 20_000, time.Minute,
	engine.MustDecimal[engine.Decimal[engine.Places2]]("1.25"), []string{"a", ""}, [2]int16{1, 2}, map[string]int64{"k": 1}, new("pointer"),
	batch.Some(time.Unix(1, 2).UTC()), []batch.KV[string, []float32]{{Key: "v", Value: []float32{1}}},
}, {Text: "nearly empty"}}

// wantAnswers compares rows with answers, as a codec returns them.
func wantAnswers(t *testing.T, rows []result[everything]) {
	t.Helper()
	d := must(batch.CodecOf[result[everything]]()).NewDecoder()
	check(t, d.Reset(recordOf(0, answers...)))
	want := make([]result[everything], len(answers))
	if d.Read(want, 0); !reflect.DeepEqual(rows, want) {
		t.Errorf("read\n%+v, want\n%+v", rows, want)
	}
}

// The directory testdata/format1 must never change: later builds have to open it.
func TestOpensFormat1(t *testing.T) {
	const stored = "testdata/format1"
	if _, err := os.Stat(stored); err != nil && *rewrite {
		check(t, must(Open(t.Context(), configOf[everything](t, stored))).Save(t.Context(), recordOf(0, answers...)))
	}
	root := t.TempDir()
	check(t, os.CopyFS(root, os.DirFS(stored)))
	s, err := Open(t.Context(), configOf[everything](t, root))
	check(t, err)
	wantAnswers(t, must(drain[everything](s.Read(t.Context(), all))))
}

// onlySegment returns the name and the content of the one file of a Store.
func onlySegment(t testing.TB, s *Store) (name string, content []byte) {
	for file, err := range s.folder.List(t.Context(), namePrefix, func(string) bool { return true }) {
		check(t, err)
		name, content = file.Name, must(s.folder.Get(t.Context(), file))
	}
	return name, content
}

func TestEveryDamagedByteIsFound(t *testing.T) {
	bucket, root := newBucket()
	s := open(t, root)
	saveEach(t, s, 1, 2)
	name, whole := onlySegment(t, s)
	saveEach(t, s, 0, 1)
	var warnings []string
	s.cfg.Warn = func(text string) { warnings = append(warnings, text) }
	for i := range whole {
		flipped := bytes.Clone(whole)
		flipped[i] ^= 1 << (i % 8)
		for _, damaged := range [][]byte{flipped, whole[:i]} {
			warnings = nil
			check(t, s.folder.Put(t.Context(), name, damaged))
			if got := requests(t, s); !slices.Equal(got, upTo(1)) || len(warnings) != 1 || !strings.Contains(warnings[0], "/root/fetch/1/"+name) {
				t.Fatalf("byte %d: read %v, with the warnings %q", i, got, warnings)
			}
			if bucket.Has("root/fetch/1/" + name) {
				t.Fatalf("byte %d: the segment would be reported again", i)
			}
		}
	}
	if kept := must(s.folder.Get(t.Context(), provider.Info{Name: ".damaged-" + name, Size: 8})); !bytes.Equal(kept, whole[:8]) {
		t.Errorf("%q was set aside", kept)
	}
}

func TestSkipsHugeSegment(t *testing.T) {
	s := open(t, t.TempDir())
	saveEach(t, s, 2, 3)
	name, _ := onlySegment(t, s)
	saveEach(t, s, 0, 2)
	check(t, os.Truncate(filepath.Join(s.folder.String(), name), 8*maxBytes))
	var warnings []string
	s.cfg.Warn = func(text string) { warnings = append(warnings, text) }
	if got := requests(t, s); !slices.Equal(got, upTo(2)) || len(warnings) != 1 || !strings.Contains(warnings[0], "larger than") {
		t.Errorf("read %v, with the warnings %q", got, warnings)
	}
	check(t, s.Close(t.Context()))
	if got := requests(t, s); !slices.Equal(got, upTo(2)) || len(warnings) != 1 {
		t.Errorf("after a merge: read %v, with the warnings %q", got, warnings)
	}
}

// hostile returns a segment, and a function that treats bytes as a segment with the right checksum. They must be refused, or else be fit to decode and
// to merge, in little memory.
func hostile(t testing.TB) (content []byte, try func(testing.TB, []byte)) {
	_, root := newBucket()
	s := must(Open(t.Context(), configOf[everything](t, root)))
	check(t, s.Save(t.Context(), recordOf(0, answers...)))
	_, content = onlySegment(t, s)
	s.folder = discarding{}
	d := must(batch.CodecOf[result[everything]]()).NewDecoder()
	return content, func(t testing.TB, content []byte) {
		before := allocated()
		batches, _ := s.decode(segment{last: math.MaxUint64, sum: crc32.Checksum(content, castagnoli)}, content)
		for _, rec := range batches {
			if d.Reset(rec) == nil {
				d.Read(make([]result[everything], d.Len()), 0)
			}
		}
		must(s.write(t.Context(), 1, batches...))
		if n := allocated() - before; n > uint64(4<<20+200*len(content)) {
			t.Fatalf("%d bytes were allocated for a segment of %d", n, len(content))
		}
	}
}

type discarding struct{ provider.Folder }

func (discarding) Put(context.Context, string, []byte) error { return nil }

func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func TestDamageWithRightChecksum(t *testing.T) {
	content, try := hostile(t)
	for i := range content {
		damaged := bytes.Clone(content)
		damaged[i] ^= []byte{0x01, 0x80, 0xff}[i%3]
		try(t, damaged)
	}
}

func FuzzDecode(f *testing.F) {
	content, try := hostile(f)
	f.Add(content)
	f.Fuzz(func(t *testing.T, content []byte) { try(t, content) })
}
