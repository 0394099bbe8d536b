package ledger

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"math"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// A connector stores one value: a manifest without parts on one line, followed by the index.

// ParseValue returns what the value of a connector has. ok is false if it is damaged.
func ParseValue(value []byte) (_ consumed.Output, ok bool) {
	line, index, ok := bytes.Cut(value, []byte("\n"))
	output := consumed.Output{File: consumed.InMemory(index)}
	if !ok || json.Unmarshal(line, &output.Manifest) != nil {
		return consumed.Output{}, len(value) == 0
	}
	return output, true
}

// OpenValue returns the ledger in the value of a connector, as it is after what other programs have done.
func OpenValue(ctx context.Context, name string, value []byte, audit plan.Audit, store Store) (*Ledger, error) {
	output, ok := ParseValue(value)
	l, err := Open(name, output, store)
	if err != nil {
		return nil, err
	}
	if l.contents = audit.Contents; !ok || audit.StateLost {
		l.head.Lost = 1
		return l, l.head.encode(&l.Manifest.State)
	}
	if l.contents == plan.ReplacedRecords && len(l.Manifest.Commits) > 0 {
		l.head.Recreated = l.head.Number + 1
	}
	if l.contents == plan.UnrecordedRecords {
		l.contents, l.head.Unrecorded = plan.SomeRecords, true
	}
	return l, l.restore(ctx, audit)
}

// Value returns the next value of a connector, after Finish. id is that of the commit.
func (c *Commit) Value(id string) ([]byte, error) {
	next := manifest.Manifest{Consumed: c.Manifest.Consumed, State: c.Manifest.State}
	var index bytes.Buffer
	var err error
	if c.Index != nil {
		next.Consumed, err = c.Index.Apply(&index, manifest.ConsumedName, id, c.ledger.indexReader(), c.ledger.Manifest)
	} else if c.ledger.File != nil {
		_, err = index.ReadFrom(c.ledger.indexReader())
	}
	if c.Manifest.Consumed = next.Consumed; err == nil && c.proposal != nil {
		c.countIndex() // Finish has not seen the next index
		err = c.ledger.head.encode(&next.State)
	}
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(next)
	return bytes.Join([][]byte{line, index.Bytes()}, []byte("\n")), err
}

func (l *Ledger) indexReader() io.Reader { return io.NewSectionReader(l.File, 0, math.MaxInt64) }
