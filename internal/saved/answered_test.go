package saved

import (
	"slices"
	"testing"
)

func TestMarkers(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		s := open(t, root)
		if inputs := must(s.Answered(t.Context())); len(inputs) > 0 {
			t.Errorf("a directory without markers has the inputs %x", inputs)
		}
		for range 2 {
			check(t, s.MarkAnswered(t.Context(), 1<<63))
		}
		if !slices.Equal(must(s.Answered(t.Context())), []uint64{1 << 63}) || len(files(t, s)) != 1 {
			t.Errorf("the files are %q", files(t, s))
		}
	})
}

func TestOldestMarkerIsDeleted(t *testing.T) {
	_, root := newBucket()
	s := open(t, root)
	check(t, s.MarkAnswered(t.Context(), 0))
	for input := range uint64(maxMarkers - 1) {
		check(t, s.folder.Put(t.Context(), markerPrefix+"7fffffffffffffff"+markerSuffix(2+input), nil))
	}
	check(t, s.MarkAnswered(t.Context(), 1))
	if inputs := must(s.Answered(t.Context())); slices.Contains(inputs, 0) || !slices.Contains(inputs, 1) || len(files(t, s)) != maxMarkers {
		t.Errorf("%d files are left", len(files(t, s)))
	}
}
