package filename

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/flat"
	"fletch/internal/base/files/pathname"
)

// nameType is a dictionary, so that a batch has its name once, and not once for each row.
var nameType = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}

// placed is a format's reader.
type placed interface {
	engine.Reader
	exec.Placed
}

// reader adds the column of names to the batches of a format's reader. It passes on the optional methods of a source.
type reader struct {
	placed
	records *arrow.Schema
	at      int  // the column of names
	added   bool // the format's batches lack it

	file  string         // of the last batch
	name  *array.Data    // its name, as a dictionary of one entry; nil before the first batch
	zeros *memory.Buffer // indices for the largest batch so far
}

// newReader closes r if it fails.
func newReader(r engine.Reader, records *arrow.Schema, at int) (engine.Reader, error) {
	p, ok := r.(placed)
	if !ok {
		err := errors.New("source.FileName needs a reader with the method Place(row int) (file string, offset int64): add it to the format, or leave out the option")
		return nil, fault.WithClass(fault.Permanent, errors.Join(err, r.Close()))
	}
	return &reader{placed: p, records: records, at: at, zeros: memory.NewBufferBytes(nil)}, nil
}

// Restrict implements exec.Restricted. The formats that take restrictions read the columns of Without.
func (r *reader) Restrict(p exec.Pushdown) {
	p.Restrictions = slices.DeleteFunc(slices.Clone(p.Restrictions), func(x exec.Restriction) bool { return x.Column == r.at })
	for i, x := range p.Restrictions {
		if x.Column > r.at {
			p.Restrictions[i].Column--
		}
	}
	if inner, ok := r.placed.(exec.Restricted); ok {
		inner.Restrict(p)
	}
}

// Next returns the format's next batch that has rows.
func (r *reader) Next() (arrow.Record, error) {
	rec, err := r.placed.Next()
	for err == nil && rec != nil && rec.NumRows() == 0 {
		rec.Release()
		rec, err = r.placed.Next()
	}
	if err != nil || rec == nil {
		return nil, err
	}
	defer rec.Release()
	names, err := r.names(int(rec.NumRows()))
	if err != nil {
		return nil, err
	}
	fields, columns, field := rec.Schema().Fields(), slices.Clone(rec.Columns()), r.records.Field(r.at)
	field.Type = nameType
	end := r.at + 1
	if r.added = len(fields) < r.records.NumFields(); r.added {
		end = r.at
	}
	return array.NewRecord(arrow.NewSchema(slices.Replace(fields, r.at, end, field), nil), slices.Replace(columns, r.at, end, names), rec.NumRows()), nil
}

// names returns the column for the last batch. It is on the Go heap, so it need not be released.
func (r *reader) names(rows int) (arrow.Array, error) {
	file, err := r.batchFile(rows)
	if err != nil {
		return nil, err
	}
	if r.name == nil || file != r.file {
		name, err := pathname.Absolute(file)
		if err != nil {
			return nil, err
		}
		r.file, r.name = file, flat.StringColumn([]int32{0, int32(len(name))}, []byte(name)).Data().(*array.Data)
	}
	if r.zeros.Len() < arrow.Int32Traits.BytesRequired(rows) {
		r.zeros = memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(make([]int32, rows)))
	}
	return array.MakeFromData(array.NewDataWithDictionary(nameType, rows, []*memory.Buffer{nil, r.zeros}, 0, 0, r.name)), nil
}

// batchFile returns the file of the last batch. A reader whose Place is slow has a method for that.
func (r *reader) batchFile(rows int) (string, error) {
	if inner, ok := r.placed.(interface{ BatchFile() string }); ok {
		return inner.BatchFile(), nil
	}
	first, _ := r.Place(0)
	if last, _ := r.Place(rows - 1); last != first {
		return "", fault.WithClass(fault.Permanent, fmt.Errorf("a batch has records of both %s and %s: for source.FileName, the format must end its batch with each file", first, last))
	}
	return first, nil
}

// BytesRead implements exec.Measured.
func (r *reader) BytesRead() int64 {
	if inner, ok := r.placed.(exec.Measured); ok {
		return inner.BytesRead()
	}
	return 0
}

// Print implements exec.Printer, with the columns that the format has read.
func (r *reader) Print(rec arrow.Record, to io.Writer) {
	if r.added {
		schema := arrow.NewSchema(slices.Delete(rec.Schema().Fields(), r.at, r.at+1), nil)
		rec = array.NewRecord(schema, slices.Delete(slices.Clone(rec.Columns()), r.at, r.at+1), rec.NumRows())
		defer rec.Release()
	}
	exec.Print(r.placed, rec, to)
}
