package object_test

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestExpect opens some of the ranges that were expected, in their order. In the end, nothing is left of the others.
func TestExpect(t *testing.T) {
	r := seed.Rand(t)
	m := new(objecttest.Memory)
	root := serve(m)
	var contents []string
	for i := range 150 {
		size := 1 + r.IntN(50_000)
		if i%50 == 7 {
			size = 3 << 20
		}
		contents = append(contents, string(noise(r, size)))
		put(t, m, fmt.Sprintf("x/%03d", i), contents[i])
	}
	splits, _, err := listing.Find(t.Context(), []string{root + "x"})
	must(t, err)
	var ranges []plan.FileRange
	for _, s := range splits {
		ranges = append(ranges, s.Files...)
	}
	before := object.AheadUsed() // the ends of other tests' objects
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		ctx = provider.Expect(ctx, ranges)
		for i := 0; i < len(ranges)-20; i += 1 + r.IntN(5) {
			f, err := provider.OpenRange(ctx, ranges[i])
			must(t, err)
			text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
			if err != nil || string(text) != contents[i] {
				t.Errorf("file %d: read %d bytes, want %d; %v", i, len(text), len(contents[i]), err)
			}
			must(t, f.Close())
		}
		if object.AheadUsed() == before {
			t.Error("nothing is read ahead")
		}
		cancel()
		synctest.Wait()
		if n := object.AheadUsed() - before; n != 0 {
			t.Errorf("%d bytes are left", n)
		}
	})
}
