package held

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/mergesort"
)

// NewCursor returns the cursor through which a merge reads records in memory. Fetch returns the next of them in the order
// of the key, and none at the end.
func NewCursor(fetch func() []unsafe.Pointer, key exec.SortKey) mergesort.Cursor {
	return &cursor{fetch: fetch, key: key}
}

type cursor struct {
	fetch   func() []unsafe.Pointer
	key     exec.SortKey
	recs    []unsafe.Pointer
	at      int
	encoded []byte // the key of the current record
}

func (c *cursor) Next() (bool, error) {
	if c.at++; c.at >= len(c.recs) {
		if c.recs, c.at = c.fetch(), 0; len(c.recs) == 0 {
			return false, nil
		}
	}
	c.encoded = c.key(c.encoded[:0], c.Record())
	return true, nil
}

func (c *cursor) Key() []byte            { return c.encoded }
func (c *cursor) Record() unsafe.Pointer { return c.recs[c.at] }

// Close does nothing: the operator owns the records.
func (c *cursor) Close() {}
