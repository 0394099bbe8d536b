package format_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/cockroachdb/datadriven"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// tableRows is the number of rows that testdata/generate.py writes.
const tableRows = 8

// typesFile is a file with a column of each type.
type typesFile struct {
	probe.Columnar
	in plan.FileRange
}

func openTypes(t *testing.T, name string, format probe.Columnar) typesFile {
	content, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return typesFile{format, storagetest.Put(name, content)}
}

// readAs reads a column into an Optional[V]. It returns the values, with ! for each row that fails. Nulls are left out.
func readAs[V any](t *testing.T, f typesFile, column string) string {
	type record struct {
		Row   int
		Value engine.Optional[V]
	}
	codec, err := batch.CodecOf[record]()
	if err != nil {
		t.Fatal(err)
	}
	fields := codec.Schema().Fields()
	fields[1].Name = column
	read, rejected := 0, 0
	r, err := f.Open(&probe.Request{
		Context: t.Context(), File: f.in, Schema: arrow.NewSchema(fields, nil),
		Reject: func(string, int64, []byte, error) (bool, error) { rejected++; return true, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	values, d := slices.Repeat([]string{"!"}, tableRows), codec.NewDecoder()
	for {
		rec, err := r.Next()
		if errors.Is(err, io.EOF) {
			if read+rejected != tableRows {
				t.Errorf("column %s: of %d rows, %d are read and %d rejected", column, tableRows, read, rejected)
			}
			return strings.Join(slices.DeleteFunc(values, func(v string) bool { return v == "" }), " ")
		}
		if err != nil {
			return "the job fails"
		}
		if err := d.Reset(array.NewRecord(codec.Schema(), rec.Columns(), rec.NumRows())); err != nil {
			t.Fatal(err)
		}
		records := make([]record, rec.NumRows())
		d.Read(records, 0)
		read += len(records)
		for _, r := range records {
			if values[r.Row] = ""; r.Value.Valid {
				values[r.Row] = valueText(r.Value.Value)
			}
		}
	}
}

func valueText(v any) string {
	switch v := v.(type) {
	case string, []byte:
		return fmt.Sprintf("%q", v)
	case time.Time:
		return v.Format(time.RFC3339Nano)
	}
	return fmt.Sprint(v)
}

type (
	entry = engine.KV[string, int8]
	// places30 leaves a decimal eight digits before the point.
	places30 struct{}
)

func (places30) Places() int { return 30 }

var fieldTypes = []struct {
	name string
	read func(*testing.T, typesFile, string) string
}{
	{"bool", readAs[bool]},
	{"int8", readAs[int8]}, {"int16", readAs[int16]}, {"int32", readAs[int32]}, {"int64", readAs[int64]},
	{"uint8", readAs[uint8]}, {"uint16", readAs[uint16]}, {"uint32", readAs[uint32]}, {"uint64", readAs[uint64]},
	{"float32", readAs[float32]}, {"float64", readAs[float64]},
	{"Decimal0", readAs[engine.Decimal[engine.Places0]]}, {"Decimal2", readAs[engine.Decimal[engine.Places2]]}, {"Decimal30", readAs[engine.Decimal[places30]]},
	{"string", readAs[string]}, {"[]byte", readAs[[]byte]}, {"[2]byte", readAs[[2]byte]}, {"[16]byte", readAs[[16]byte]},
	{"Time", readAs[time.Time]}, {"Date", readAs[engine.Date]}, {"Duration", readAs[time.Duration]},
	{"[]int8", readAs[[]int8]}, {"[2]int8", readAs[[2]int8]}, {"KV", readAs[entry]}, {"[]KV", readAs[[]entry]}, {"map", readAs[map[string]int8]},
}

// TestConversions reads each column of one table into each type of field, from Arrow and from Parquet. The script shows the fields that take
// any of a column's values. A line names a format only if the two differ. With only-arrow, Parquet lacks the type.
func TestConversions(t *testing.T) {
	fromArrow := openTypes(t, "types.arrow", probe.With[arrowio.Option]())
	fromParquet := openTypes(t, "types.parquet", probe.With[parquetio.Option]())
	fromPlain := openTypes(t, "types-plain.parquet", probe.With[parquetio.Option]()) // without dictionaries, and with decimals as integers
	var tested []string
	datadriven.RunTest(t, "testdata/conversions", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		show := func(name, values string) {
			if strings.Trim(values, "! ") != "" {
				fmt.Fprintf(&out, "%s: %s\n", name, values)
			}
		}
		column := d.Input
		tested = append(tested, column)
		for _, field := range fieldTypes {
			a := field.read(t, fromArrow, column)
			if d.HasArg("only-arrow") {
				show(field.name, a)
				continue
			}
			p := field.read(t, fromParquet, column)
			if plain := field.read(t, fromPlain, column); plain != p {
				t.Errorf("%s as %s: %s, but %s in the other encoding", column, field.name, p, plain)
			}
			if a == p {
				show(field.name, a)
			} else {
				fmt.Fprintf(&out, "%s from Arrow: %s\n%[1]s from Parquet: %[3]s\n", field.name, a, p)
			}
		}
		return out.String()
	})
	all, err := fromArrow.Describe(&probe.Request{Context: t.Context(), File: fromArrow.in}, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all.Columns[1:] {
		if !slices.Contains(tested, c.Name) {
			t.Errorf("the script lacks the column %s", c.Name)
		}
	}
}
