package saved

import (
	"slices"
	"testing"
)

func TestSavesAndMerges(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		s := open(t, root)
		saveEach(t, s, 0, 75)
		if names := files(t, s); len(names) != 1+1+3 {
			t.Errorf("75 saves left %q, want pieces of 64, 8, 1, 1 and 1", names)
		}
		if got := requests(t, s); !slices.Equal(got, upTo(75)) {
			t.Errorf("before Close: %v", got)
		}
		check(t, s.Close(t.Context()))
		if names := files(t, s); len(names) != 1 {
			t.Errorf("Close left %q", names)
		}
		if got := requests(t, open(t, root)); !slices.Equal(got, upTo(75)) {
			t.Errorf("after Close: %v", got)
		}
	})
}
