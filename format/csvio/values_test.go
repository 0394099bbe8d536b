package csvio

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/test/seed"
)

// commas is the default dialect.
var commas = dialect{delimiter: ','}

// cellText writes a row that has one value.
func cellText(t *testing.T, v values, row int) string {
	v.dialect = commas
	encoder := &rowEncoder{dialect: commas, cells: []*cell{{values: v}}, digits: fourDigits()}
	line, err := encoder.appendRow([]byte("x"), row)
	if err != nil {
		t.Fatal(err)
	}
	return string(line[1 : len(line)-1])
}

// TestNumbers compares the short ways with packages json and strconv.
func TestNumbers(t *testing.T) {
	r := seed.Rand(t)
	float := func(v float64) {
		want, err := json.Marshal(v)
		if err != nil { // NaN and infinities
			want = strconv.AppendFloat(nil, v, 'g', -1, 64)
		}
		if have := cellText(t, values{kind: float64s, floats: []float64{v}}, 0); have != string(want) {
			t.Fatalf("%s is written as %s", want, have)
		}
	}
	integer := func(v int64) {
		if have, want := cellText(t, values{kind: int64s, ints64: []int64{v}}, 0), strconv.FormatInt(v, 10); have != want {
			t.Fatalf("%s is written as %s", want, have)
		}
	}
	for _, v := range []float64{
		0, math.Copysign(0, -1), 1, -1, 1e-4, 9.9999e-5, 0.000123, 999_999.999999, 999_999.9999996, 999_999.9999999999, 1e6, 0.1 + 0.2,
		1234567.89, 999_999_999.999999, 1e9, 1e-6, 1e-7, 1e20, 1e21,
		math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, math.SmallestNonzeroFloat64,
	} {
		float(v)
	}
	for _, v := range []int64{0, 9, 10, 99, 100, 12345, math.MaxInt64, math.MinInt64} {
		integer(v)
		integer(-v)
	}
	for range 300_000 {
		decimal := float64(r.Int64N(2e12)-1e12) / math.Pow10(r.IntN(10))
		float(decimal)
		float(float64(r.Int64N(2e15)) / 1e6)
		float(math.Nextafter(decimal, 0))
		float((r.Float64() - 0.5) * math.Pow10(r.IntN(12)-5))
		integer(int64(r.Uint64()) >> r.IntN(64))
	}
}

// TestTexts writes random texts of all lengths as a part of a column, and compares them with those written one by one.
func TestTexts(t *testing.T) {
	r := seed.Rand(t)
	for range 10_000 {
		alphabet := []string{"abc", "abc \\.\u00a0\ufeff", "a,", "a\"", "a\n", "a\r"}[r.IntN(6)]
		b := array.NewStringBuilder(memory.DefaultAllocator)
		for range 8 {
			var field strings.Builder
			for range r.IntN(20) {
				field.WriteByte(alphabet[r.IntN(len(alphabet))])
			}
			b.Append(field.String())
		}
		from := r.Int64N(8)
		column := array.NewSlice(b.NewStringArray(), from, from+r.Int64N(9-from)).(*array.String)
		v := values{dialect: commas}
		v.reset(column)
		for row := range column.Len() {
			want := string(appendField(nil, []byte(column.Value(row)), ','))
			if have := cellText(t, v, row); have != cmp.Or(want, `""`) {
				t.Fatalf("%q is written as %q, not as %q", column.Value(row), have, want)
			}
		}
	}
}

// TestSpecials puts each byte at each position of fields of all lengths up to three words.
func TestSpecials(t *testing.T) {
	for length := range 25 {
		for at := range length {
			for c := range 256 {
				field := bytes.Repeat([]byte("x"), length)
				field[at] = byte(c)
				if have, want := hasSpecial(field, ','), strings.IndexByte(",\"\n\r", byte(c)) >= 0; have != want {
					t.Fatalf("%q: %v", field, have)
				}
			}
		}
	}
}
