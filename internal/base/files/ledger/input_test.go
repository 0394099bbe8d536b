package ledger_test

import (
	"testing"
	"time"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
)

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
		encoded, err := ledger.EncodeInputs([]ledger.Input{test.in})
		if err != nil {
			t.Fatal(err)
		}
		got, err := ledger.DecodeInputs(encoded)
		if err != nil || got[0].Name != test.name || got[0].Entry() != test.entry {
			t.Errorf("got %+v, %v, want %s with the entry %x", got, err, test.name, test.entry)
		}
	}
}
