package ledger_test

import (
	"testing"
	"time"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
)

func TestSameContent(t *testing.T) {
	large := noise(3 * ledger.StartBytes)
	head := large[:ledger.StartBytes/2]
	for _, test := range []struct {
		name, one, other string
		want             bool
	}{
		{"equal", "apple", "apple", true},
		{"different", "apple", "apply", false},
		{"empty", "", "", false},
		{"gzip", "apple", gzipped("apple"), true},
		{"gzip of nothing", gzipped(""), gzipped(""), false},
		{"only the magic number of gzip", "\x1f\x8bapple", "\x1f\x8bapple", true},
		{"large", large, large, true},
		{"large with another start", "a" + large, "b" + large, false},
		{"large with another end", large + "a", large + "b", false},
		{"large with another size", large, large + large, false},
		{"large and gzip", large, gzipped(large), true},
		{"exactly the head and gzip", head, gzipped(head), true},
		{"a byte beyond the head", head, gzipped(head + "a"), false},
	} {
		one, other := file("/a", test.one, 1), file("/b", test.other, 2)
		if one.SameContent(other) != test.want || other.SameContent(one) != test.want {
			t.Errorf("%s: want %v for %+v and %+v", test.name, test.want, one, other)
		}
	}
}

func TestStoredInputKeepsItsEntry(t *testing.T) {
	const signed = "https://user:secret@example.invalid/a?token=secret"
	now, far := time.Unix(1, 2), time.Unix(1<<40, 0)
	for _, test := range []struct {
		in    ledger.Input
		name  string
		entry consumed.Entry
	}{
		{ledger.FileOnDisk("/a", 1, now), "/a", ledger.EntryOnDisk("/a", 1, now)},
		{ledger.FileOnDisk("/a", 1, far), "/a", ledger.EntryOnDisk("/a", 1, far)},
		{ledger.FileOnDisk("/\xff", 1, now), "/?", ledger.EntryOnDisk("/\xff", 1, now)},
		{ledger.Object(signed, 1, "v"), "https://example.invalid/a", consumed.EntryOf(signed, 1, []byte("v"))},
	} {
		encoded, err := ledger.EncodeInputs(inputs{test.in})
		if err != nil {
			t.Fatal(err)
		}
		got, err := ledger.DecodeInputs(encoded)
		if err != nil || got[0].Name != test.name || got[0].Entry() != test.entry {
			t.Errorf("got %+v, %v, want %s with the entry %x", got, err, test.name, test.entry)
		}
	}
}
