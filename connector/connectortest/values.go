package connectortest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// bag counts records by their text.
type bag map[string]int

func bagOf[T any](records ...[]T) bag {
	b := bag{}
	for _, record := range slices.Concat(records...) {
		b[textOf(record)]++
	}
	return b
}

// textOf describes a record as the engine encodes it, so a time's zone and a pointer's address don't matter.
func textOf[T any](record T) string {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		return err.Error() // declaring the connector reports it
	}
	builder := codec.NewBuilder(memory.DefaultAllocator)
	if err := builder.Append([]T{record}); err != nil {
		return err.Error() // the real job reports it
	}
	rec := builder.Record()
	fields := make([]string, rec.NumCols())
	for i, column := range rec.Columns() {
		fields[i] = rec.ColumnName(i) + ":" + strings.TrimSuffix(strings.TrimPrefix(column.String(), "["), "]")
	}
	return "{" + strings.Join(fields, " ") + "}"
}

// diff says how b differs from want. It is empty if they are equal.
func (b bag) diff(want bag) string {
	return strings.TrimPrefix(want.beyond(b, "missing")+b.beyond(want, "unexpected or repeated"), "; ")
}

func (b bag) beyond(other bag, label string) string {
	n, example := 0, ""
	for _, text := range slices.Sorted(maps.Keys(b)) {
		if b[text] > other[text] {
			n, example = n+b[text]-other[text], text
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("; %d %s, such as %.300s", n, label, example)
}

// stored returns a split or a receipt as another process gets it.
func stored[V any](value V) (out V, err error) {
	text, err := json.Marshal(&value)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	return out, err
}
