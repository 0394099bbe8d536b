package plan

import (
	"testing"

	"pgregory.net/rapid"

	_ "fletch/test/seed" // seeds rapid
)

func TestItemSplitsCoverTheItems(t *testing.T) {
	size := rapid.OneOf(rapid.Int64Range(0, 100), rapid.Int64Range(0, 1<<32), rapid.Int64Min(0))
	rapid.Check(t, func(t *rapid.T) {
		in := Input{Items: size.Draw(t, "items"), ItemBytes: size.Draw(t, "bytes")}
		splits := ItemSplits(in)
		if len(splits) < 1 || len(splits) > maxItemSplits || int64(len(splits)) > max(in.Items, 1) {
			t.Fatalf("%d splits", len(splits))
		}
		next := int64(0)
		for i, s := range splits {
			if s.First != next || s.Count < 0 || s.Bytes < 0 || splits[0].Count-s.Count > 1 {
				t.Fatalf("split %d: %+v, after %d", i, s, next)
			}
			next += s.Count
		}
		if next != in.Items {
			t.Fatalf("the splits have %d items of %d", next, in.Items)
		}
	})
}
