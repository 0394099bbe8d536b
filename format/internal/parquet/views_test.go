package parquet

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/snappy"

	"fletch/format/internal/flat"
)

// viewsOf opens a page of Snappy as the reader does. It checks that the window's memory is counted.
func viewsOf(t *testing.T, packed []byte, size, count int) (*Views, error) {
	if !vectors {
		page := make([]byte, size)
		return NewViewsOf(page, count, nil), unsnappy(page, packed)
	}
	w, held := new(Window), 0
	t.Cleanup(func() {
		if held < len(w.buf) {
			t.Errorf("%d of %d bytes are counted", held, len(w.buf))
		}
	})
	return NewViews(w, count), w.Reset(packed, size, func(n int) error { held += n; return nil })
}

// readViews reads strings in steps of any size. It keeps some, and copies the others.
func readViews(t *testing.T, r *rand.Rand, packed []byte, size, count int) (all [][]byte, err error) {
	d, err := viewsOf(t, packed, size, count)
	for err == nil && len(all) < count {
		var n int
		v := flat.NewValues(0)
		if n, err = d.Next(v, 1+r.IntN(count-len(all)), 1<<r.IntN(18)); err == nil && r.IntN(2) == 0 {
			d.Keep(v)
		} else {
			v.Bytes = bytes.Clone(v.Bytes)
		}
		for i := range n {
			all = append(all, v.String(2*i+1))
		}
	}
	return all, err
}

// FuzzViews reads a page whose copies reach back up to 2^reach bytes, and then the same page with damage.
func FuzzViews(f *testing.F) {
	for seed := range uint64(6) {
		f.Add(3+2*seed, uint8(16+seed%2*4), []byte{0xff, byte(seed), 3})
	}
	f.Fuzz(func(t *testing.T, seed uint64, reach uint8, damage []byte) {
		r, noise := rand.New(rand.NewPCG(seed, 0)), make([]byte, 2*history)
		rand.NewChaCha8([32]byte{}).Read(noise)
		var page []byte
		var want [][]byte
		for len(page) < 10*history {
			s := noise[r.IntN(100):][:r.IntN(1<<r.IntN(4+int(seed%14)))]
			page, want = append(binary.LittleEndian.AppendUint32(page, uint32(len(s))), s...), append(want, s)
		}
		packed := binary.AppendUvarint(nil, uint64(len(page)))
		for part := range slices.Chunk(page, 1<<min(max(reach, 10), 20)) {
			block := snappy.Encode(nil, part)
			_, n := binary.Uvarint(block)
			packed = append(packed, block[n:]...)
		}
		if got, err := readViews(t, r, packed, len(page), len(want)); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
			t.Fatalf("%d strings differ from the %d written ones: %v", len(got), len(want), err)
		}
		if _, err := readViews(t, r, packed[:r.IntN(len(packed))], len(page), len(want)); err == nil {
			t.Error("a page without its end is accepted")
		}
		copy(packed[r.IntN(len(packed)):], damage)
		readViews(t, r, packed, len(page), len(want))
	})
}

func FuzzIndex(f *testing.F) {
	for _, needle := range []string{"", "a", "ac", "abb", "я", "яблоко", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab"} {
		f.Add(bytes.Repeat([]byte("aab ябло"), 12), []byte(needle))
	}
	f.Fuzz(func(t *testing.T, text, needle []byte) {
		for at := range min(len(text), 200) + 1 {
			for _, in := range [][]byte{text[at:], slices.Concat(text[:at], needle, text[at:])} {
				if got, want := Index(in, needle), bytes.Index(in, needle); got != want {
					t.Fatalf("%q is at %d in %q, want %d", needle, got, in, want)
				}
			}
		}
	})
}
