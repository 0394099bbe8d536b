package object_test

import (
	"bytes"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestEndsAreShared reads the footer of one object for many ranges at once.
func TestEndsAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := objecttest.NewDistant(t)
		readTail := func(in plan.FileRange, content []byte) {
			f, err := provider.OpenRange(t.Context(), in)
			if err != nil {
				t.Error(err)
				return
			}
			defer f.Close()
			tail := make([]byte, 100)
			if _, err := f.ReadAt(tail, in.Size-100); err != nil || !bytes.HasSuffix(content, tail) {
				t.Errorf("read a wrong tail: %v", err)
			}
		}
		r := seed.Rand(t)
		replace := func() (plan.FileRange, []byte) {
			content := noise(r, 600_000)
			d.Add(t, "x", content)
			splits, _, err := listing.Find(t.Context(), []string{d.Root + "x"})
			must(t, err)
			in := splits[0].Files[0]
			in.Length, in.Blocks = 1, true
			d.Cost()
			return in, content
		}
		for _, version := range []string{"first", "second"} {
			in, content := replace()
			var tasks sync.WaitGroup
			for range 20 {
				tasks.Go(func() { readTail(in, content) })
			}
			tasks.Wait()
			readTail(in, content)
			d.Check(t, version, objecttest.Cost{Requests: 1, RoundTrips: 1, Bytes: 64 << 10})
		}

		// The task that has sent the request ends, while another one waits for the response.
		in, content := replace()
		first, err := provider.OpenRange(t.Context(), in)
		must(t, err)
		var tasks sync.WaitGroup
		tasks.Go(func() { first.ReadAt(make([]byte, 1), in.Size-1) })
		synctest.Wait()
		tasks.Go(func() { readTail(in, content) })
		synctest.Wait()
		must(t, first.Close())
		tasks.Wait()
	})
}

// TestEndsOfOtherObjects reads two ranges with the same path that may belong to different objects. Each needs its own request.
func TestEndsOfOtherObjects(t *testing.T) {
	for name, change := range map[string]func(first, second *plan.FileRange){
		"options":    func(_, second *plan.FileRange) { second.Stamp = "account=other" + second.Stamp },
		"size":       func(_, second *plan.FileRange) { second.Size-- },
		"no version": func(first, second *plan.FileRange) { first.Stamp, second.Stamp = " ", " " },
	} {
		test := func(t *testing.T) {
			d := objecttest.NewDistant(t)
			d.Add(t, "x", make([]byte, 100))
			splits, _, err := listing.Find(t.Context(), []string{d.Root + "x"})
			must(t, err)
			first, second := splits[0].Files[0], splits[0].Files[0]
			change(&first, &second)
			d.Cost()
			for _, in := range []plan.FileRange{first, second} {
				in.Length = 1
				f, err := provider.OpenRange(t.Context(), in)
				must(t, err)
				_, err = f.ReadAt(make([]byte, 1), 0)
				must(t, errors.Join(err, f.Close()))
			}
			if got := d.Cost().Requests; got != 2 {
				t.Errorf("%d requests, want 2", got)
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}
