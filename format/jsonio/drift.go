package jsonio

import (
	"bufio"
	"cmp"
	"io"
	"math"

	"fletch/format/internal/drift"
	"fletch/format/internal/input"
	"fletch/internal/base/files/columns"
)

// CompareColumns says how the writer's columns differ from the first records of an earlier part.
func (w *writer) CompareColumns(name string, part *io.SectionReader, _ bool) (none columns.Changes, _ error) {
	text, err := input.Decompress(name, part, func(int) error { return nil })
	if err != nil {
		return none, err
	}
	records := bufio.NewScanner(text)
	records.Buffer(nil, math.MaxInt)
	var sample drift.Sample
	var read int64
	for n := 0; sample.Wants(n, read) && records.Scan(); n++ {
		read += int64(len(records.Bytes()))
		if err := sample.JSON(records.Text(), w.field); err != nil {
			return none, cmp.Or(records.Err(), err)
		}
	}
	if read == 0 {
		return none, cmp.Or(records.Err(), io.ErrUnexpectedEOF)
	}
	return sample.Changes(), records.Err()
}
