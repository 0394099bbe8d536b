package hashtable

import (
	"reflect"
	"slices"
	"testing"
	"unsafe"
)

// TestWideAccumulators follows them while a table grows, changes its factor, is sorted, and is used again.
func TestWideAccumulators(t *testing.T) {
	type wide struct {
		_    [8]int64
		Keys string
	}
	share := newShare(t, 64<<20)
	table := New(reflect.TypeFor[wide](), share, MinSlots, Combining)
	defer table.Release()
	c := newCounter(t, table)
	for _, keys := range [][]string{numbered("a", 5000), numbered("b", 4000)} {
		for range 2 {
			for some := range slices.Chunk(keys, vectorKeys) {
				c.keyer.Rows().Normalise(&c.vector, unsafe.Pointer(&some[0]), unsafe.Sizeof(""), len(some))
				table.Reserve(&c.vector)
				table.Locate(&c.vector, c.at, c.fresh)
				accs, numbers := table.AccsAt(c.at[:len(some)], c.at)
				for i, key := range some {
					(*wide)(accs.At(int(numbers[i]))).Keys += key
				}
			}
			table.scatter()
		}
		if least := int64(len(keys)) * int64(unsafe.Sizeof(wide{})); table.wide.layout == nil || share.Used() < least {
			t.Errorf("the table has taken %d bytes, want at least %d outside of its slots", share.Used(), least)
		}
		entries := table.Sort(false, func() {})
		for i, key := range keys {
			if got := (*wide)(entries.Acc(i)).Keys; got != key+key {
				t.Fatalf("key %q has %q", key, got)
			}
		}
		table.Clear()
	}
}
