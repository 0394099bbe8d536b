package jsonio

import (
	"bufio"
	"cmp"
	"io"
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/drift"
	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
)

// CompareColumns says how the writer's columns differ from the first records of an earlier part.
func (w *writer) CompareColumns(name string, part *io.SectionReader) (string, error) {
	text, err := input.Decompress(name, part, func(int) error { return nil })
	if err != nil {
		return "", err
	}
	records := bufio.NewScanner(text)
	records.Buffer(nil, math.MaxInt)
	var sample drift.Sample
	var read int64
	for n := 0; sample.Wants(n, read) && records.Scan(); n++ {
		read += int64(len(records.Bytes()))
		if err := sample.JSON(records.Text(), w.field); err != nil {
			return "", cmp.Or(records.Err(), err)
		}
	}
	if read == 0 {
		return "", cmp.Or(records.Err(), io.ErrUnexpectedEOF)
	}
	return sample.Changes(), records.Err()
}

// memberPaths returns the paths of some fields, and of all members within them. A sample of a part would miss those
// that records omit.
func memberPaths(prefix string, fields []arrow.Field) (paths []string) {
	for _, f := range fields {
		paths = append(paths, prefix+f.Name)
		paths = append(paths, memberPaths(prefix+f.Name+".", membersOf(f))...)
	}
	return paths
}

// membersOf returns the fields of the objects in a column, also within arrays.
func membersOf(f arrow.Field) []arrow.Field {
	if inner, ok := jsontext.Boxed(f); ok {
		return membersOf(inner)
	}
	if list, ok := f.Type.(arrow.ListLikeType); ok {
		return membersOf(list.ElemField())
	}
	if object, ok := f.Type.(*arrow.StructType); ok && !jsontext.IsTime(object) {
		return object.Fields()
	}
	return nil
}
