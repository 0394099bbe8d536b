package saved

import (
	"math"
	"slices"
	"testing"
)

func TestMarkers(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		s := open(t, root)
		if digests := must(s.Marked(t.Context(), "one")); len(digests) > 0 {
			t.Errorf("a directory without markers has the digests %x", digests)
		}
		check(t, s.Mark(t.Context(), "one", 1<<63))
		check(t, s.Mark(t.Context(), "one", 1<<63, 2))
		check(t, s.Mark(t.Context(), "other", 3))
		if got := slices.Sorted(slices.Values(must(s.Marked(t.Context(), "one")))); !slices.Equal(got, []uint64{2, 1 << 63}) || len(files(t, s)) != 3 {
			t.Errorf("the files are %q", files(t, s))
		}
	})
}

func TestOldestMarkerIsDeleted(t *testing.T) {
	_, root := newBucket()
	s := open(t, root)
	check(t, s.Mark(t.Context(), "one", 0))
	for digest := range uint64(maxMarkers - 1) {
		check(t, s.folder.Put(t.Context(), markerName("one", math.MaxInt64, 3+digest), nil))
	}
	check(t, s.Mark(t.Context(), "one", 1, 2))
	if got := must(s.Marked(t.Context(), "one")); slices.Contains(got, 0) || !slices.Contains(got, 1) || !slices.Contains(got, 2) || len(got) != maxMarkers {
		t.Errorf("%d files are left", len(files(t, s)))
	}
}
