package writecheck

import (
	"slices"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/rowhash"
	_ "fletch/test/seed" // seeds rapid
)

// compare compares the verdict on a part of a batch with what plain Go says of its records.
func compare[T any](t *testing.T, rule *Rule, record *rapid.Generator[T], breaks func(T) bool) {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(rt *rapid.T) {
		records := rapid.SliceOfN(record, 0, 4).Draw(rt, "records")
		from := rapid.IntRange(0, len(records)).Draw(rt, "from")
		to := rapid.IntRange(from, len(records)).Draw(rt, "to")
		b := codec.NewBuilder(memory.DefaultAllocator)
		o, err := NewOutput("test.Write", "out", codec.Schema(), nil, rule)
		if err != nil || b.Append(records) != nil {
			rt.Fatal(err)
		}
		warned := false
		rec := b.Record().NewSlice(int64(from), int64(to))
		o.Check(rec, func(string) { warned = true })
		refused := o.Refuse(rec) != nil
		want := slices.ContainsFunc(records[from:to], breaks)
		if warned != (want && rule == UTF8) || refused != (want && rule != UTF8) {
			rt.Fatalf("warned: %t, refused: %t", warned, refused)
		}
	})
}

func TestUTF8(t *testing.T) {
	text := rapid.SampledFrom([]string{"", "a", "é", "é"[:1], "é"[1:], "a text of more than thirty-two bytes", "\xff and thirty-two more bytes after it"})
	invalid := func(s string) bool { return !utf8.ValidString(s) }
	compare(t, UTF8, text, invalid)
	compare(t, JSON, text, invalid)
	optional := rapid.Custom(func(t *rapid.T) batch.Optional[[]string] {
		return batch.Optional[[]string]{Value: rapid.SliceOfN(text, 0, 2).Draw(t, "value"), Valid: rapid.Bool().Draw(t, "valid")}
	})
	compare(t, JSON, optional, func(o batch.Optional[[]string]) bool { return o.Valid && slices.ContainsFunc(o.Value, invalid) })
	compare(t, UTF8, rapid.SliceOfN(text, 0, 2), func(list []string) bool { return slices.ContainsFunc(list, invalid) })
}

func checkKeys[K comparable](t *testing.T, keys *rapid.Generator[[]K]) {
	maps := rapid.Map(keys, func(keys []K) (entries []batch.KV[K, bool]) {
		for _, k := range keys {
			entries = append(entries, batch.KV[K, bool]{Key: k})
		}
		return entries
	})
	compare(t, UniqueKeys, maps, func(entries []batch.KV[K, bool]) bool {
		seen := map[K]bool{}
		for _, e := range entries {
			seen[e.Key] = true
		}
		return len(seen) < len(entries)
	})
}

func TestUniqueKeys(t *testing.T) {
	type key struct {
		Flags [2]bool
		Name  batch.Optional[string]
	}
	checkKeys(t, rapid.SliceOfN(rapid.SampledFrom([]string{"", "a", "b"}), 0, 3))
	checkKeys(t, rapid.Custom(func(t *rapid.T) (keys []int16) {
		for i := range int16(40) {
			keys = append(keys, i)
		}
		return append(keys, rapid.Int16Range(0, 80).Draw(t, "last"))
	}))
	checkKeys(t, rapid.SliceOfN(rapid.SampledFrom([]key{{}, {Name: batch.Some("")}, {Flags: [2]bool{true}}, {Flags: [2]bool{false, true}}}), 0, 3))
}

func TestUniqueKeysOfLargeMaps(t *testing.T) {
	checkKeys(t, rapid.Custom(func(t *rapid.T) (keys []int) {
		for i := range 2 * rowhash.Rows {
			keys = append(keys, i)
		}
		return append(keys, rapid.IntRange(0, 4*rowhash.Rows).Draw(t, "last"))
	}))
}
