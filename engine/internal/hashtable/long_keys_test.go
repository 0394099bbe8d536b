package hashtable

import (
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/internal/base/data/batch"
)

// TestLongKeys finds each key by its mark, from the shortest long key to keys that need a chunk of their own.
func TestLongKeys(t *testing.T) {
	var l longKeys
	r := rand.New(rand.NewPCG(1, 1))
	keys := map[uint64]string{}
	bytes, held := int64(0), int64(0)
	for i := range 20_000 {
		n := 16 + r.IntN(300)
		if i%1000 == 0 {
			n = maxChunk - 5 + i/1000 // about a chunk
		}
		key := strings.Repeat(string(rune('a'+i%26)), n)
		mark, grown := l.add(key)
		if _, ok := keys[mark]; ok || mark <= batch.LongTag {
			t.Fatalf("key %d has the mark %x", i, mark)
		}
		keys[mark] = key
		bytes += int64(n)
		held += grown
	}
	for mark, key := range keys {
		if got := l.at(mark); got != key {
			t.Fatalf("mark %x finds a key of %d bytes, want %d", mark, len(got), len(key))
		}
	}
	if held < bytes || held > bytes+bytes/8+maxChunk {
		t.Errorf("%d bytes of keys take %d", bytes, held)
	}
}
