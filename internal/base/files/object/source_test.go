package object_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"sync"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

func noise(r *rand.Rand, n int) []byte {
	text := make([]byte, n)
	for i := range text {
		text[i] = byte(r.Uint32())
	}
	return text
}

// rangeOf returns the range of a whole object as it was listed.
func rangeOf(t *testing.T, name string) plan.FileRange {
	t.Helper()
	splits, _, err := listing.Find(t.Context(), []string{name})
	must(t, err)
	r := splits[0].Files[0]
	r.Length = r.Size
	return r
}

// TestReadAt reads as formats do: from front to back, here and there, and by several goroutines at once.
func TestReadAt(t *testing.T) {
	r := seed.Rand(t)
	m := new(objecttest.Memory)
	root := serve(m)
	for _, size := range []int{0, 1, 5000, 600_000, 11 << 20} {
		content := noise(r, size)
		put(t, m, "x", string(content))
		in := rangeOf(t, root+"x")
		in.Offset = r.Int64N(int64(size) + 1)
		in.Length = r.Int64N(int64(size) - in.Offset + 1)
		in.Blocks = r.IntN(2) == 0
		f, err := provider.OpenRange(t.Context(), in)
		must(t, err)
		var readers sync.WaitGroup
		for range 3 {
			r := rand.New(rand.NewPCG(r.Uint64(), 0))
			readers.Go(func() {
				at := in.Offset
				for range 200 {
					p := make([]byte, r.IntN(300_000))
					n, err := f.ReadAt(p, at)
					want := content[min(at, int64(size)):min(at+int64(len(p)), int64(size))]
					if !bytes.Equal(p[:n], want) || err != nil && err != io.EOF || (err == io.EOF) != (n < len(p)) {
						t.Errorf("%d bytes at %d of %d: %d, %v", len(p), at, size, n, err)
						return
					}
					if at += int64(n); r.IntN(30) == 0 || n == 0 {
						at = r.Int64N(int64(size) + 1)
					}
				}
			})
		}
		readers.Wait()
		must(t, f.Close())
	}
}

// TestReadChanged reads an object that was replaced or removed after it was listed.
func TestReadChanged(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	put(t, m, "x", "one")
	in := rangeOf(t, root+"x")
	put(t, m, "x", "two")
	f, err := provider.OpenRange(t.Context(), in)
	must(t, err)
	_, err = f.ReadAt(make([]byte, 3), 0)
	faulttest.Want(t, err, fault.User, root+"x", "replaced", "run the job again")
	must(t, f.Close())
	must(t, m.Delete(t.Context(), "x"))
	f, err = provider.OpenRange(t.Context(), in)
	must(t, err)
	_, err = f.ReadAt(make([]byte, 3), 0)
	faulttest.Want(t, err, fault.User, root+"x", "removed", "run the job again")
	must(t, f.Close())
}
