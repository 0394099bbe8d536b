package csvio

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"pgregory.net/rapid"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// textColumns is the schema of n string columns.
func textColumns(n int) *arrow.Schema {
	var fields []arrow.Field
	for i := range n {
		fields = append(fields, arrow.Field{Name: fmt.Sprint("column", i), Type: arrow.BinaryTypes.String})
	}
	return arrow.NewSchema(fields, nil)
}

func newTestReader(t interface{ Fatal(...any) }, schema *arrow.Schema, maxLine int, ranges []plan.FileRange, set ...Option) *reader {
	l, err := layoutOf(schema)
	if err != nil {
		t.Fatal(err)
	}
	do := func(f func() error) error { return f() }
	return newReader(ranges, schema, l, settings{
		options: newOptions(ranges[0].Path, set), ctx: context.Background(), maxLine: maxLine, memory: inputtest.Ample(), start: atOnce, do: do, alive: func() {},
	})
}

// readText returns all records of string columns.
func readText(t interface{ Fatal(...any) }, r *reader) (rows [][]string, err error) {
	for {
		rec, err := r.Next()
		if err != nil {
			if closeErr := r.Close(); closeErr != nil {
				t.Fatal(closeErr)
			}
			if _, again := r.Next(); !errors.Is(again, err) {
				t.Fatal("after ", err, " came ", again)
			}
			if err == io.EOF {
				err = nil
			}
			return rows, err
		}
		if rec.NumRows() == 0 {
			t.Fatal("a batch without rows")
		}
		for i := range int(rec.NumRows()) {
			var row []string
			for _, c := range rec.Columns() {
				row = append(row, strings.Clone(c.(*array.String).Value(i)))
			}
			rows = append(rows, row)
		}
		rec.Release()
	}
}

// reference reads with encoding/csv, to find out which text is valid and what its fields are. It removes the carriage
// returns before newlines in fields. This package keeps them.
func reference(content []byte, delimiter byte) ([][]string, error) {
	r := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(content, byteOrderMark)))
	r.Comma = rune(delimiter)
	return r.ReadAll()
}

// withoutMarks removes the marks before records, which concatenated files have. This package does the same.
func withoutMarks(rows [][]string) [][]string {
	for _, row := range rows {
		row[0] = strings.TrimLeft(row[0], "\ufeff")
	}
	return rows
}

func withoutReturns(rows [][]string) [][]string {
	for _, row := range rows {
		for i := range row {
			row[i] = strings.ReplaceAll(row[i], "\r\n", "\n")
		}
	}
	return rows
}

// cutAt splits a file into ranges.
func cutAt(whole plan.FileRange, cuts ...int64) (ranges []plan.FileRange) {
	cuts = slices.DeleteFunc(slices.Clone(cuts), func(at int64) bool { return at <= 0 || at >= whole.Size })
	slices.Sort(cuts)
	for i, from := range append([]int64{0}, cuts...) {
		r := whole
		r.Plain = true // only such files are split
		r.Offset, r.Length = from, whole.Size-from
		if i < len(cuts) {
			r.Length = cuts[i] - from
		}
		ranges = append(ranges, r)
	}
	return ranges
}

// tester is what a test and a property have in common.
type tester interface {
	Fatal(...any)
	Fatalf(string, ...any)
}

// setup says how a test reads.
type setup struct {
	delimiter         byte
	readSize, maxLine int
	lookBack          int64
	memory            int64
	cuts              []int64
	options           []Option
}

// outcome is the result of reading some ranges.
type outcome struct {
	rows        [][]string
	quarantined []string // the records that were quarantined, with their places
	size        int64
}

func (o outcome) String() string { return fmt.Sprintf("%q, quarantined %q", o.rows, o.quarantined) }

// checkLikeReference reads a file as a whole, like encoding/csv if that can read it. Then it reads the file's ranges,
// each with a new reader.
func checkLikeReference(t tester, content []byte, how setup) {
	checkWhole(t, content, how)(how.lookBack, how.cuts...)
}

// checkWhole is the first half of checkLikeReference. It returns the second half, which may be called for many cuts.
func checkWhole(t tester, content []byte, how setup) (checkRanges func(lookBack int64, cuts ...int64)) {
	want, wantErr := reference(content, how.delimiter)
	columns := 1
	if len(want) > 0 {
		columns = len(want[0])
	}
	name := storagetest.Put("reference", content)
	name.Plain = true // otherwise carriage returns without newlines would be read as newlines
	read := func(maxLine int, ranges ...plan.FileRange) (o outcome, err error) {
		for _, in := range ranges {
			r := newTestReader(t, textColumns(columns), maxLine, []plan.FileRange{in}, append(how.options, NoHeader(), Delimiter(rune(how.delimiter)))...)
			r.blocks.readSize, r.blocks.lookBack, r.blocks.memory = how.readSize, how.lookBack, &inputtest.Memory{Limit: how.memory}
			r.blocks.onEscapes = func() {} // each range doubts by its own records, which escape_test.go covers
			r.blocks.reject = func(_ string, offset int64, record []byte, why error) (bool, error) {
				o.quarantined = append(o.quarantined, fmt.Sprintf("%d: %q", offset, record))
				return true, nil
			}
			rows, rangeErr := readText(t, r)
			o.rows, o.size, err = append(o.rows, rows...), o.size+r.BytesRead(), errors.Join(err, rangeErr)
		}
		return o, err
	}
	got, err := read(1<<20, name)
	switch {
	case wantErr != nil, len(how.options) > 0, bytes.Contains(content, []byte("\r\r")): // two carriage returns are part of a line end only in this package
	case err != nil || len(got.quarantined) > 0:
		t.Fatalf("error %v, quarantined records: %q, want %q", err, got.quarantined, want)
	case fmt.Sprintf("%q", withoutMarks(withoutReturns(got.rows))) != fmt.Sprintf("%q", withoutMarks(want)):
		t.Fatalf("got  %q\nwant %q", got.rows, want)
	}
	whole, wholeErr := read(how.maxLine, name)
	return func(lookBack int64, cuts ...int64) {
		how.lookBack, how.cuts = lookBack, cuts
		got, err := read(how.maxLine, cutAt(name, how.cuts...)...)
		switch {
		case wholeErr != nil && err == nil:
			t.Fatalf("cut at %d: read %q, want error %v", how.cuts, got.rows, wholeErr)
		case wholeErr == nil && (err != nil || got.String() != whole.String()):
			t.Fatalf("cut at %d:\n got %v, %v\nwant %v", how.cuts, got, err, whole)
		case wholeErr == nil && got.size != name.Size:
			t.Fatalf("cut at %d: %d bytes were read of %d", how.cuts, got.size, name.Size)
		}
	}
}

// csvText is text of which a large part is valid CSV.
var csvText = rapid.Map(rapid.SliceOfN(rapid.OneOf(
	rapid.SampledFrom([]string{"\n", "\n", "\r\n", ",", ",", `"`, `""`, `","`, "a", "\r", `\"`, ` "`, `" `, `\`, " ", "long text ", "\"\n\"", "\"\r\n\"", "\xef\xbb\xbf"}),
	rapid.SampledFrom([]string{"a,b\n", "\"a\",b\n", "a,\"b\"\r\n", "\"\",\"\"\n", "\"a\nb\",\"c\"\"d\"\n", "\"a,b\",\"\n\"\n", "1,2\n"}),
	rapid.SampledFrom([]string{"a,b\n", "\"a\",b\n", "a,\"b\"\r\n", "\"\",\"\"\n", "\"a\nb\",\"c\"\"d\"\n", "\"a,b\",\"\n\"\n", "1,2\n"}),
	rapid.Map(rapid.IntRange(0, 30), func(n int) string { return strings.Repeat("x", n) }),
), 0, 40), func(fragments []string) []byte { return []byte(strings.Join(fragments, "")) })

// validText is valid CSV with the given number of columns.
var validText = rapid.Custom(func(t *rapid.T) []byte {
	columns := rapid.IntRange(1, 3).Draw(t, "columns")
	field := rapid.OneOf(
		rapid.SampledFrom([]string{"", "a", "1", `""`, `","`, "\"\n\"", `""""`, `"a"`, "\"\r\n,\"\"\n\"", "\"x\ny\"", `"a,b"`}),
		rapid.StringMatching(`[a-z]{0,9}`),
		rapid.Map(rapid.StringMatching("[a,\"\r\n]{0,9}"), func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }),
	)
	end := rapid.SampledFrom([]string{"\n", "\n", "\r\n", "\n\n"})
	var b strings.Builder
	for range rapid.IntRange(0, 30).Draw(t, "records") {
		for i := range columns {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteString(field.Draw(t, "field"))
		}
		b.WriteString(end.Draw(t, "end"))
	}
	return []byte(strings.TrimSuffix(b.String(), rapid.SampledFrom([]string{"", "\n"}).Draw(t, "cut")))
})

// messyText is what people and programs write, including errors.
var messyText = rapid.Custom(func(t *rapid.T) []byte {
	field := rapid.OneOf(
		rapid.SampledFrom([]string{"", "a", "12", `"b"`, `"a,b"`, "\"x\ny\"", `"say ""no"""`, "\"1,2\n3,4\n\""}),
		rapid.SampledFrom([]string{`3" nail`, `3"`, ` "a, b"`, `"c" `, `"3\" nail"`, `"nail 3\""`, `"a \"b\", c"`, `"C:\"`, `"C:\\"`, `he said ""no""`, " ", `\`}),
		rapid.SampledFrom([]string{"b", "7", `"`, `"late`, `"late" shift`, `""x`, `late, again`, "wrapped\ntext", `"` + strings.Repeat("long\n", 9)}),
	)
	columns := rapid.IntRange(1, 4).Draw(t, "columns")
	end := rapid.SampledFrom([]string{"\n", "\n", "\n", "\r\n", ",\n", "\n\n", "\n  \n", ",,\n", ",x\n"})
	var b strings.Builder
	for range rapid.IntRange(0, 40).Draw(t, "records") {
		for i := range columns {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteString(field.Draw(t, "field"))
		}
		b.WriteString(end.Draw(t, "end"))
	}
	return []byte(b.String())
})

// However a file is split, each of its records is read once or quarantined once. If encoding/csv can read the file, the
// records are the same.
func TestLikeEncodingCSV(t *testing.T) {
	for name, texts := range map[string]*rapid.Generator[[]byte]{"any": csvText, "valid": validText, "messy": messyText} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				content := texts.Draw(t, "content")
				checkLikeReference(t, content, setup{
					delimiter: ',',
					readSize:  rapid.IntRange(1, 50).Draw(t, "chunk"),
					maxLine:   rapid.IntRange(1, 60).Draw(t, "maxLine"),
					lookBack:  rapid.Int64Range(1, 100).Draw(t, "lookBack"),
					memory:    rapid.SampledFrom([]int64{1 << 20, 1 << 20, 50, 0}).Draw(t, "memory"),
					cuts:      rapid.SliceOfN(rapid.Int64Range(1, int64(len(content))+1), 0, 8).Draw(t, "cuts"),
					options:   rapid.SampledFrom([][]Option{nil, nil, nil, {NoQuotes()}, {EmptyLines()}, {SkipLines(2)}, {Escape('\\')}, {Escape('\\')}, {Escape('"')}}).Draw(t, "options"),
				})
			})
		})
	}
}

// Small files with difficult content, read in all ways.
func TestEveryCut(t *testing.T) {
	for _, content := range []string{
		"\xef\xbb\xbf\"a\"\n\"b\"\n",
		"\"\n\"\n\"\n\"\n\",\"\n",              // within quotes, the scan finds the same records except for the first
		"\"\"\"\n\"\"\",\"\"\r\n\"\r\n\",\"\"", // ends in a field without a line end
		"a\n\n\r\n\"\"\nb\r",
		"a,5\"\nb,6\"\n\"c\",d\n",             // quotes that are plain characters
		"a,\"5\\\"\"\nb, \"6\"\n\n\"c\",d,\n", // a backslash escapes a quote
		"a,\"b\nc,\"d\"\ne,\"f\" g\nh,i\n",    // with errors
	} {
		for readSize := 1; readSize < 12; readSize++ {
			for _, maxLine := range []int{1, 4, 8, 100} {
				checkRanges := checkWhole(t, []byte(content), setup{delimiter: ',', readSize: readSize, maxLine: maxLine, memory: 1 << 20})
				for cut := range int64(len(content)) {
					for lookBack := range int64(12) {
						checkRanges(lookBack, cut)
					}
				}
			}
		}
	}
}

func FuzzLikeEncodingCSV(f *testing.F) {
	f.Add([]byte("a,b\n\"c\"\"\",\"d\ne\"\r\n\r\n,"), byte(','), uint16(9), uint16(13), byte(4), byte(20))
	f.Add([]byte("\"\n\",\"\n\"\n\"\",\"\"\n"), byte(','), uint16(2), uint16(5), byte(1), byte(9))
	f.Add([]byte("\xef\xbb\xbf\"a\"\tb\"\nc\td"), byte('\t'), uint16(4), uint16(4), byte(100), byte(100))
	f.Fuzz(func(t *testing.T, content []byte, delimiter byte, a, b uint16, readSize, maxLine byte) {
		if newOptions("", []Option{Delimiter(rune(delimiter))}).Err != nil {
			return
		}
		checkLikeReference(t, content, setup{delimiter, int(readSize) + 1, int(maxLine) + 1, int64(readSize), 1 << 20, []int64{int64(a), int64(b)}, nil})
	})
}

// atOnce reads immediately instead of in parallel.
func atOnce(read func() (chunk, error)) (await, join func() (chunk, error)) {
	p, err := read()
	result := func() (chunk, error) { return p, err }
	return result, result
}
