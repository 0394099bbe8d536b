package object_test

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestSharedBytes reads short ranges of a text that overlap.
func TestSharedBytes(t *testing.T) {
	const length = 200_000
	synctest.Test(t, func(t *testing.T) {
		d, content := objecttest.NewDistant(t), noise(seed.Rand(t), 5*length)
		d.Add(t, "x", content)
		splits, _, err := listing.Find(t.Context(), []string{d.Root + "x"})
		must(t, err)
		d.Cost()
		ctx, end := context.WithCancel(t.Context())
		defer end()
		before := object.AheadUsed()
		open := func(offset int64) provider.File {
			in := splits[0].Files[0]
			in.Offset, in.Length = offset, length
			f, err := provider.OpenRange(provider.Expect(ctx, []plan.FileRange{in}), in)
			must(t, err)
			return f
		}
		read := func(f provider.File, offset int64) {
			defer f.Close()
			got := make([]byte, length)
			if _, err := f.ReadAt(got, offset); err != nil || !bytes.Equal(got, content[offset:][:length]) {
				t.Errorf("wrong bytes at %d; error %v", offset, err)
			}
		}
		first, second := open(1000), open(1000+length/2)
		read(first, 1000)
		read(second, 1000+length/2)
		d.Check(t, "one after the other", objecttest.Cost{Requests: 2, RoundTrips: 2, Bytes: length*3/2 + 32<<10})

		// The task that has sent the request ends, while another one waits for the response.
		first, second = open(3*length), open(3*length+length/2)
		var tasks sync.WaitGroup
		tasks.Go(func() { first.ReadAt(make([]byte, 1), 3*length) })
		synctest.Wait()
		tasks.Go(func() { read(second, 3*length+length/2) })
		synctest.Wait()
		must(t, first.Close())
		tasks.Wait()

		end()
		synctest.Wait()
		if kept := object.AheadUsed() - before; kept != 0 {
			t.Errorf("%d bytes are kept after the last task", kept)
		}
	})
}
