package form_test

import (
	"encoding/json"
	"math"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/local"
)

func csvOf[T any](t *testing.T, record T, options ...sink.Option) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	if err := runJob(t, local.Config{}, func(job *engine.Job) {
		csvio.WriteWith(engine.FromSlice(job, []T{record}), out, options...)
	}); err != nil {
		t.Fatal(err)
	}
	return content(t, out)
}

func TestFloatsInCSV(t *testing.T) {
	type row struct {
		A, B float64
		C, D float32
	}
	if got := csvOf(t, row{1234567.89, 1e21, 16777216, 0.00001}); got != "A,B,C,D\n1234567.89,1e+21,16777216,0.00001\n" {
		t.Error(got)
	}
}

func TestInertFormulasGoByText(t *testing.T) {
	type row struct {
		A *big.Int `fletch:"@a"`
		B json.Number
		C int8
		D time.Duration `fletch:"=d,e"`
		F float64
		G []byte
		H string
		I string
		J big.Rat
	}
	huge := "-" + strings.Repeat("9", 400)
	r := row{new(big.Int), "-7.5e+3", -1, -time.Hour, math.Inf(-1), []byte{0xf8}, "-1-1", "-", *big.NewRat(-1, 3)}
	r.A.SetString(huge, 10)
	want := `'@a,B,C,"'=d,e",F,G,H,I,J` + "\n" + huge + ",-7.5e+3,-1,'-1h0m0s,'-Inf,'+A==,'-1-1,'-,'-1/3\n"
	if got := csvOf(t, r, csvio.InertFormulas()); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := csvOf(t, r); got != strings.ReplaceAll(want, "'", "") {
		t.Errorf("without the option: %s", got)
	}
}

type (
	maskedText string
	maskedJSON string
)

func (maskedText) MarshalText() ([]byte, error) { return []byte("xxx"), nil }
func (maskedJSON) MarshalJSON() ([]byte, error) { return []byte(`"xxx"`), nil }

func TestNaturalFormMasksStrings(t *testing.T) {
	type row struct {
		A maskedText
		B *maskedJSON
	}
	if got := csvOf(t, row{"secret", new(maskedJSON("secret"))}, sink.Natural()); got != "A,B\nxxx,xxx\n" {
		t.Error(got)
	}
}
