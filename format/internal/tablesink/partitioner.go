package tablesink

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/flat"
	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
)

// partitioner finds the partitions of rows.
type partitioner struct {
	shredder tablescan.Shredder
	sources  []source
	values   []table.Value // of the current row
	key      []byte
}

// source is the column of a partition field that is not always null.
type source struct {
	leaf
	field     int // in partitioner.values
	name      string
	transform Transform
	result    table.Value // not nil

	stored *flat.Values
	def    []uint8
	next   int // in stored
}

func newPartitioner(format Format, d *Definition, b *binding) (*partitioner, error) {
	p := &partitioner{shredder: b.NewShredder(), values: make([]table.Value, len(d.Partitions))}
	for i, field := range d.Partitions {
		column := d.Source(field)
		transform, err := format.Transform(field.Transform, column.Field)
		if err != nil {
			return nil, err
		}
		if l, written := b.leaves[column.Field]; written && field.Transform != Void {
			p.sources = append(p.sources, source{leaf: l, field: i, name: column.Path, transform: transform, result: table.Value{}})
		}
	}
	return p, nil
}

// each calls visit with the table.Key of the next rows, until it has had all.
func (p *partitioner) each(rec arrow.Record, visit func(key []byte, rows int)) (err error) {
	if len(p.sources) == 0 {
		visit(table.AppendKey(nil, p.values), int(rec.NumRows()))
		return nil
	}
	for i := range p.sources {
		s := &p.sources[i]
		if err := p.shredder.Shred(rec, s.within); err != nil {
			return err
		}
		s.stored, s.def = p.shredder.Column(s.Column)
		s.next = 0
	}
	for row := range int(rec.NumRows()) {
		for i := range p.sources {
			s := &p.sources[i]
			if p.values[s.field] = nil; s.MaxDef > 0 && s.def[row] < s.MaxDef {
				continue
			}
			if p.values[s.field], err = s.transform(s.result[:0], s.value(s.stored.At(s.next))); err != nil {
				return fmt.Errorf("the partition column %q %w", s.name, err)
			}
			s.result, s.next = p.values[s.field], s.next+1
		}
		if p.key = table.AppendKey(p.key[:0], p.values); len(p.key) > maxKeyBytes {
			return fmt.Errorf("the partition values have %d bytes, and the limit is %d", len(p.key), maxKeyBytes)
		}
		visit(p.key, 1)
	}
	return nil
}

// maxKeyBytes keeps the table's metadata readable, which has the values for each file.
const maxKeyBytes = 4 << 10

// check returns an error unless the table's columns can hold all values of a batch.
func (p *partitioner) check(rec arrow.Record) error {
	for i := range int(rec.NumCols()) {
		if err := p.shredder.Shred(rec, i); err != nil {
			return err
		}
	}
	return nil
}
