package csvio

import (
	"reflect"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

type takings struct {
	Town   string
	Amount float64
}

// readEach reads the ranges with one reader, as a task does.
func readEach[T any](t *testing.T, ranges []plan.FileRange, set ...Option) ([]T, error) {
	t.Helper()
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	return readAll(t, codec, newTestReader(t, codec.Schema(), 1<<20, ranges, set...))
}

func TestDelimiterIsDetected(t *testing.T) {
	want := []takings{{"Aldorf, Mill", 12.5}, {"a;\tb|\nc", 1250.5}}
	for _, c := range []struct {
		content string
		options []Option
	}{
		{"Town;Amount\nAldorf, Mill;12,5\n\"a;\tb|\nc\";1.250,5\n", nil},
		{"\ufeff\"Town\";\"Amount\"\r\n\"Aldorf, Mill\";12.5\r\n\"a;\tb|\nc\";1,250.5\r\n", nil},
		{"Amount\tx, y\tTown\n12,50\t\tAldorf, Mill\n1250.500\t\t\"a;\tb|\nc\"\n", nil},
		{"Sales\nTown|Amount\nAldorf, Mill|12.5\n\"a;\tb|\nc\"|1250,5\n", []Option{SkipLines(1)}},
		{"\"Aldorf, Mill\";12.5\n\"a;\tb|\nc\";1250.5\n", []Option{NoHeader()}},
	} {
		whole := storagetest.Put("sales", []byte(c.content))
		for cut := range whole.Size {
			if got, err := readEach[takings](t, cutAt(whole, cut), c.options...); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%q, cut at %d: %v, %v", c.content, cut, got, err)
			}
		}
	}
}

// The decimal mark belongs to the file, as its delimiter does.
func TestFilesWithDifferentDelimiters(t *testing.T) {
	commas := storagetest.Put("commas", []byte("Town,Amount\na,1.250\n"))
	semicolons := storagetest.Put("semicolons.gz", storagetest.Zip(t, ".gz", []byte("Town;Amount\nb;0,125\n")))
	got, err := readEach[takings](t, []plan.FileRange{commas, semicolons, commas})
	if want := []takings{{"a", 1.25}, {"b", 0.125}, {"a", 1.25}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestNumbersWithEitherMark(t *testing.T) {
	for _, field := range []string{"1.250", "1,250", "-12.000", " 1.000 "} {
		for _, first := range []string{"", "sep=;\n"} {
			in := storagetest.Put("either", []byte(first+"x;value\n;"+field+"\n"))
			_, float64Err := readRows[float64](t, in)
			_, float32Err := readRows[float32](t, in)
			_, intErr := readRows[int](t, in)
			_, decimalErr := readRows[engine.Decimal[engine.Places6]](t, in)
			for _, err := range []error{float64Err, float32Err, intErr, decimalErr} {
				faulttest.Want(t, err, fault.User, "csvio.DecimalMark(',')")
			}
		}
	}
	for _, c := range []struct {
		field  string
		option Option
		want   float64
	}{
		{"0.125", nil, 0.125}, {"1.234.567", nil, 1234567}, {"1,234,567", nil, 1234567}, {"1 250,125", nil, 1250.125},
		{"1.250", DecimalMark(','), 1250}, {"1.250", DecimalMark('.'), 1.25}, {"1.250", Delimiter(';'), 1.25},
	} {
		got, err := readRows[float64](t, storagetest.Put("one", []byte("x;value\n;"+c.field+"\n")), c.option)
		if err != nil || !reflect.DeepEqual(got, []float64{c.want}) {
			t.Errorf("%s: %v, %v", c.field, got, err)
		}
	}
}

func TestSeveralDelimitersFit(t *testing.T) {
	_, err := readRows[string](t, storagetest.Put("two", []byte("value;x|value\na;b|c\n")))
	faulttest.Want(t, err, fault.User, "csvio.Delimiter(")

	in := storagetest.Put("two", []byte(strings.Repeat("Aldorf;12,5\n", 3)))
	_, err = readRows[takings](t, in, NoHeader())
	faulttest.Want(t, err, fault.User, "csvio.Delimiter(';')")

	in = storagetest.Put("one", []byte("a;b,1\nc,2\n"))
	if got, err := readRows[takings](t, in, NoHeader()); err != nil || !reflect.DeepEqual(got, []takings{{"a;b", 1}, {"c", 2}}) {
		t.Errorf("%v, %v", got, err)
	}
}
