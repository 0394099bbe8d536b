package object_test

import (
	"bytes"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/object/objecttest"
)

func TestFingerprintsFetchOnlyTheEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := objecttest.NewDistant(t)
		d.Add(t, "in/a.txt", make([]byte, 400<<10))
		d.Add(t, "in/b.txt", bytes.Repeat([]byte("b"), 600<<10))
		j := &ingest{bucket: newBucket(), t: t, input: d.Root + "in"}
		_, _, _, err := j.tryList(job)
		must(t, err)
		const ends = ledger.StartBytes + ledger.EndBytes
		d.Check(t, "two new objects", objecttest.Cost{Requests: 4, RoundTrips: 2, Bytes: 2 * ends})
	})
}
