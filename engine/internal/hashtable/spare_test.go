package hashtable

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
)

// numbered returns n short and long keys in increasing order.
func numbered(prefix string, n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("%s%06d%*s", prefix, i, i%20, ""))
	}
	return keys
}

func TestRecycledTableIsEmptyAndKeysStay(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var spare Spare
	share := newShare(t, 64<<20)
	first, want := Reuse(countType, &spare, share, Combining), numbered("a", 10_000)
	newCounter(t, first).add(want)
	memory, slots := first.Accs().First, first.Slots()
	var taken []string
	for entries := first.Sort(false, func() {}); entries.Len() > 0; {
		taken = append(taken, entries.Take(make([]string, vectorKeys))...)
	}
	first.Recycle(&spare)
	if share.Used() != 0 {
		t.Errorf("a recycled table keeps %d bytes of the share", share.Used())
	}

	second := Reuse(countType, &spare, share, Combining)
	defer second.Release()
	if second.Accs().First != memory || second.Slots() != slots || share.Used() != second.slotBytes(slots) {
		t.Errorf("the next table has %d slots and %d bytes of the share, want the %d slots of the first", second.Slots(), share.Used(), slots)
	}
	c := newCounter(t, second)
	c.add(numbered("b", 9000))
	if keys, _ := c.counts(); len(keys) != 9000 {
		t.Errorf("%d keys, want 9000", len(keys))
	}
	if !slices.Equal(taken, want) {
		t.Error("the keys that were taken from the first table have changed")
	}
}

func TestSpareFollowsSmallTablesAndKeepsNoMemory(t *testing.T) {
	var spare Spare
	large := Reuse(countType, &spare, nil, Combining)
	newCounter(t, large).add(numbered("a", 10_000))
	large.Recycle(&spare)
	runtime.GC()
	if _, unused := spare.take(); unused.slots.n != 0 {
		t.Error("unused slots have survived a collection")
	}
	small := Reuse(countType, &spare, nil, Combining)
	newCounter(t, small).add(numbered("a", 10))
	small.Recycle(&spare)
	if slots := Reuse(countType, &spare, nil, Combining).Slots(); slots != MinSlots {
		t.Errorf("%d slots after a table with 10 keys", slots)
	}
}
