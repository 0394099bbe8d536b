package parquetio

import (
	"slices"
	"testing"

	"fletch/engine"
	"fletch/internal/base/data/decimal"
	"fletch/local"
)

// dollars has the methods of a decimal, but its text is no number.
type dollars engine.Decimal[engine.Places2]

func (d dollars) String() string   { return "$" + engine.Decimal[engine.Places2](d).String() }
func (d dollars) Float64() float64 { return engine.Decimal[engine.Places2](d).Float64() }
func (d dollars) MarshalJSON() ([]byte, error) {
	return engine.Decimal[engine.Places2](d).MarshalJSON()
}

func TestDecimalWithItsOwnText(t *testing.T) {
	type sale struct{ Price dollars }
	const rows, step = 60_000, 7919 // coprime, so each price occurs once
	saleOf := func(i int64) sale { return sale{dollars(decimal.Of[engine.Places2](i))} }
	job, path := engine.NewJob("write"), t.TempDir()+"/sales"
	Write(engine.Map(engine.Range(job, 0, rows), func(i int64) sale { return saleOf(i * step % rows) }), path)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	byPrice := engine.Asc(func(s sale) dollars { return s.Price })
	for name, cheapest := range map[string]engine.Dataset[sale]{
		"cutoff":    engine.TopN(Read[sale](engine.NewJob("top"), path), 3, byPrice),
		"condition": engine.SortBy(Read[sale](engine.NewJob("where"), path, Where("Price", "<", saleOf(3).Price)), byPrice),
	} {
		got, err := local.Collect(t.Context(), cheapest)
		if want := []sale{saleOf(0), saleOf(1), saleOf(2)}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, error %v, want %v", name, got, err, want)
		}
	}
}
