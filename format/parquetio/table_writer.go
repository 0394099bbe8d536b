package parquetio

import (
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/tablescan"
)

// Encoding is how package tablesink reaches the writer, through probe.With.
func (*options) Encoding(records *arrow.Schema) (*tablescan.Encoding, error) {
	root, types, err := schemaOf(records, timeNanos(nil))
	if err != nil {
		return nil, err
	}
	e := &tablescan.Encoding{Root: root, Encode: encodingsOf(root, types)}
	for i, n := range leavesOf(nil, root) {
		if e.Types = append(e.Types, storedType(n)); types[i].ID() == arrow.DURATION {
			e.Types[i].Kind = cast.Duration
		}
	}
	e.NewShredder = func() tablescan.Shredder { return newShredder(root, e.Encode) }
	e.NewWriter = func(out io.Writer) (tablescan.Writer, error) {
		s := newShredder(root, e.Encode)
		for _, c := range s.columns {
			c.tally = &tally{node: c.node}
		}
		return s.writeTo(out)
	}
	return e, nil
}

// Size implements tablescan.Writer.
func (w *writer) Size() int64 { return w.out.n }

// Statistics implements tablescan.Writer.
func (w *writer) Statistics(column int) tablescan.Statistics {
	return w.shred.columns[column].tally.result()
}

// Shred implements tablescan.Shredder.
func (s *shredder) Shred(rec arrow.Record, field int) error {
	for _, n := range leavesOf(nil, s.root.Children[field]) {
		c := s.columns[n.Column]
		c.values.Reset()
		c.def, c.rep = c.def[:0], c.rep[:0]
	}
	return s.column(rec, field)
}

// Column implements tablescan.Shredder.
func (s *shredder) Column(column int) (*flat.Values, []uint8) {
	return s.columns[column].values, s.columns[column].def
}
