package csvio

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"pgregory.net/rapid"

	"fletch/format/sink"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
)

// nullWords has words that equal values of each type.
var nullWords = []string{"", "NULL", `\N`, "NA", "-", "0", "-1", "1.5", "NaN", "true", "0s",
	"[]", "1970-01-01T00:00:00Z"}

// drawDialect returns options for writing, and the matching ones for reading.
func drawDialect(t *rapid.T) (d dialect, read []Option) {
	delimiter := rapid.SampledFrom([]rune(",\t;| \x01.-:+=/[")).Draw(t, "delimiter")
	write := []sink.Option{WriteDelimiter(delimiter)}
	read = []Option{Delimiter(delimiter)}
	if rapid.Bool().Draw(t, "no header") {
		write = append(write, WriteNoHeader())
		read = append(read, NoHeader())
	}
	if word := rapid.SampledFrom(nullWords).Draw(t, "null"); word != "" && !strings.ContainsRune(word, delimiter) {
		write = append(write, WriteNull(word))
		read = append(read, Null(word), EmptyStrings())
	}
	if rapid.Bool().Draw(t, "mark") {
		write = append(write, WriteByteOrderMark())
	}
	d, err := newDialect(write)
	if err != nil {
		t.Fatal(err)
	}
	return d, read
}

// awkwardText has strings that collide with a dialect, or that a reader treats specially at the beginning of a file.
func awkwardText(d dialect) *rapid.Generator[string] {
	pieces := []string{string(rune(d.delimiter)), d.null, `"`, "\n", "\r", " ", "\t", `\`, "a", "\u200b", "\ufeff"}
	return rapid.OneOf(
		rapid.Map(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 3),
			func(s []string) string { return strings.Join(s, "") }),
		rapid.SampledFrom([]string{"", d.null, "sep=", "%PDF-1", "ORCL", "\xff\xfea", "\x1f\x8b\x08"}),
		anyText)
}

// awkwardOptional has empty strings only if the dialect can tell them from no value.
func awkwardOptional(d dialect) *rapid.Generator[batch.Optional[string]] {
	return optional(awkwardText(d).Filter(func(s string) bool { return s != "" || d.null != "" }))
}

// colliding has values whose texts are among nullWords, or contain delimiters.
type colliding struct {
	Int   batch.Optional[int32]
	Float batch.Optional[float64]
	Wait  time.Duration
	At    batch.Optional[time.Time]
	Bytes []byte
	List  []int
}

func drawColliding(t *rapid.T) colliding {
	return colliding{
		Int:   optional(rapid.Int32Range(-20, 20)).Draw(t, "Int"),
		Float: optional(rapid.SampledFrom([]float64{1.5, 1.125, -2.5, 1e30, 7})).Draw(t, "Float"),
		Wait:  time.Duration(rapid.IntRange(0, 20).Draw(t, "Wait")) * 100 * time.Millisecond,
		At:    optional(rapid.SampledFrom([]time.Time{time.Unix(0, 0).UTC(), time.Unix(9, 5).UTC()})).Draw(t, "At"),
		Bytes: rapid.SampledFrom([][]byte{nil, {0x35, 0x42, 0xcb}, {0xfb, 0xff}}).Draw(t, "Bytes"), // NULL and +/8=
		List:  rapid.SampledFrom([][]int{nil, {1}, {-1, 2}}).Draw(t, "List"),
	}
}

// With the matching options, Read returns what was written in any dialect.
func TestRoundTripInDialects(t *testing.T) {
	type texts struct{ A, B string }
	t.Run("string", dialectTrip(awkwardText))
	t.Run("optional string", dialectTrip(awkwardOptional))
	t.Run("optional number", dialectTrip(func(dialect) *rapid.Generator[batch.Optional[int]] {
		return optional(rapid.Int())
	}))
	t.Run("pair", dialectTrip(func(d dialect) *rapid.Generator[batch.KV[string, batch.Optional[string]]] {
		return pairs(awkwardText(d), awkwardOptional(d))
	}))
	t.Run("optional struct", dialectTrip(func(d dialect) *rapid.Generator[batch.KV[bool, batch.Optional[texts]]] {
		value := rapid.Custom(func(t *rapid.T) texts {
			return texts{awkwardText(d).Draw(t, "A"), awkwardText(d).Draw(t, "B")}
		})
		return pairs(rapid.Bool(), optional(value.Filter(func(v texts) bool { return v != texts{} || d.null != "" })))
	}))
	t.Run("colliding", dialectTrip(func(dialect) *rapid.Generator[colliding] { return rapid.Custom(drawColliding) }))
	t.Run("wide", dialectTrip(func(dialect) *rapid.Generator[wide] { return rapid.Custom(drawWide) }))
}

func dialectTrip[T any](record func(dialect) *rapid.Generator[T]) func(t *testing.T) {
	return func(t *testing.T) {
		codec, err := batch.CodecOf[T]()
		if err != nil {
			t.Fatal(err)
		}
		rapid.Check(t, func(t *rapid.T) {
			d, options := drawDialect(t)
			rows := rapid.SliceOfN(record(d), 0, 6).Draw(t, "rows")
			content, err := writeAll(t, codec, d, rows)
			if err != nil {
				checkRefusal(t, codec, d, rows, err)
				return
			}
			cuts := rapid.SliceOfN(rapid.Int64Range(1, int64(max(len(content), 1))), 0, 3).Draw(t, "cuts")
			ranges := cutAt(storagetest.Put("dialects", content), cuts...)
			if len(ranges) == 1 {
				ranges[0].Plain = false           // so the reader examines the beginning
				ranges[0].Encoding = encoding.Nop // strings with many zeros look like UTF-16 in any dialect
			}
			r := newTestReader(t, codec.Schema(), 1<<20, ranges, options...)
			r.blocks.readSize = rapid.IntRange(1, 300).Draw(t, "chunk")
			r.blocks.onEscapes = func() {}         // in a job, the output's manifest settles such doubts
			r.blocks.scanner.weighsEscapes = false // and those about quoted lines
			got, err := readAll(t, codec, r)
			if err != nil {
				t.Fatalf("%v\nin %q", err, content)
			}
			if got, want := fmt.Sprintf("%#v", got), fmt.Sprintf("%#v", rows); got != want {
				t.Fatalf("got  %s\nwant %s\nin %q", got, want, content)
			}
		})
	}
}

// checkRefusal fails unless a record has a value whose text is the null word, or the first one is a line like sep=;.
func checkRefusal[T any](t *rapid.T, codec *batch.Codec[T], d dialect, rows []T, refusal error) {
	plain, err := writeAll(t, codec, commas, rows)
	if err != nil {
		t.Fatal(err)
	}
	hasWord := false
	for cell := range bytes.FieldsFuncSeq(plain, func(r rune) bool { return r == ',' || r == '\n' }) {
		hasWord = hasWord || string(cell) == d.null
	}
	isNull := hasWord && strings.Contains(refusal.Error(), "would be read as no value")
	isDirective := d.noHeader && strings.Contains(refusal.Error(), "would name its delimiter") &&
		codec.Schema().NumFields() == 1
	if !isNull && !isDirective {
		t.Fatal(refusal)
	}
}

// Read ignores the spaces around a null word, so a string needs quotes also if it has some.
func TestStringsLikeTheNullWord(t *testing.T) {
	codec, err := batch.CodecOf[string]()
	if err != nil {
		t.Fatal(err)
	}
	got, err := writeAll(t, codec, dialect{delimiter: ',', null: "NA"}, []string{"NA", "NA ", "NAT"})
	if want := "value\n\"NA\"\n\"NA \"\nNAT\n"; string(got) != want || err != nil {
		t.Errorf("got %q, error %v, want %q", got, err, want)
	}
}

func TestFirstLine(t *testing.T) {
	codec, err := batch.CodecOf[batch.KV[string, string]]()
	if err != nil {
		t.Fatal(err)
	}
	for want, rows := range map[string][]batch.KV[string, string]{
		"\"\"\t\n\t\n":         {{}, {}},
		"\"sep=\"\t\nsep=\t\n": {{Key: "sep="}, {Key: "sep="}},
		"ORCL\t\nIBM\t\n":      {{Key: "ORCL"}, {Key: "IBM"}},
		"\"ORCL\"\t\n\x01\t\n": {{Key: "ORCL"}, {Key: "\x01"}}, // it would look like an ORC file
	} {
		got, err := writeAll(t, codec, dialect{delimiter: '\t', noHeader: true}, rows)
		if string(got) != want || err != nil {
			t.Errorf("got %q, error %v, want %q", got, err, want)
		}
	}
	_, err = writeAll(t, codec, dialect{delimiter: '=', noHeader: true}, []batch.KV[string, string]{{Key: "sep=;\n"}})
	if !strings.Contains(fmt.Sprint(err), "would name its delimiter") {
		t.Errorf("error %v", err)
	}
}

// The writer quotes no more than it has to, as Hadoop's readers know no quotes.
func TestTextOfDialects(t *testing.T) {
	type row struct {
		Name batch.Optional[string]
		Temp batch.Optional[float64]
	}
	rows := []row{{batch.Some("a,b"), batch.Some(-1.5)}, {}, {batch.Some(""), batch.Some(2.0)},
		{Name: batch.Some("NA")}}
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	for want, options := range map[string][]sink.Option{
		"a,b\t-1.5\n\t\n\t2\nNA\t\n":                  {WriteDelimiter('\t'), WriteNoHeader()},
		"Name;Temp\na,b;-1.5\nNA;NA\n;2\n\"NA\";NA\n": {WriteDelimiter(';'), WriteNull("NA")},
		"\ufeffName,Temp\n\"a,b\",-1.5\n,\n,2\nNA,\n": {WriteByteOrderMark(), WriteNull("")},
		"Name.Temp\na,b.\"-1.5\"\n.\n.2\nNA.\n":       {WriteDelimiter(';'), WriteDelimiter('.')},
		"\ufeff\"a,b\",-1.5\n\\N,\\N\n,2\nNA,\\N\n":   {WriteByteOrderMark(), WriteNoHeader(), WriteNull(`\N`)},
		"Name'Temp\na,b'-1.5\n-'-\n'2\nNA'-\n":        {WriteDelimiter('\''), WriteNull("-"), InertFormulas()},
	} {
		d, err := newDialect(options)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := writeAll(t, codec, d, rows); string(got) != want || err != nil {
			t.Errorf("got %q, error %v, want %q", got, err, want)
		}
	}
}
