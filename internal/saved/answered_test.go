package saved

import "testing"

func TestMarkers(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		s := open(t, root)
		if must(s.IsNew(t.Context(), 1)) {
			t.Error("an input is new in a directory without markers")
		}
		for range 2 {
			check(t, s.MarkAnswered(t.Context(), 1))
		}
		if must(s.IsNew(t.Context(), 1)) || !must(s.IsNew(t.Context(), 2)) || len(files(t, s)) != 1 {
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
	if !must(s.IsNew(t.Context(), 0)) || must(s.IsNew(t.Context(), 1)) || len(files(t, s)) != maxMarkers {
		t.Errorf("%d files are left", len(files(t, s)))
	}
}
