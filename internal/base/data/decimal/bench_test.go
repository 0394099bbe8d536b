package decimal

import (
	"math"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

type (
	money = Decimal[Places2]
	item  struct {
		price, discount, result money
		amount                  Decimal[Places4]
		float                   float64
		n                       int
	}
)

// Each operation is in a function that gets a record, as in a job. The time of "nothing" is that of the call.
func BenchmarkDecimal(b *testing.B) {
	large := money{units: decimal128.New(math.MaxInt32, 1)}
	var text []byte
	for _, c := range []struct {
		name string
		f    func(*item)
	}{
		{"nothing", func(r *item) { r.result = r.price }},
		{"Add", func(r *item) { r.result = r.price.Add(r.discount) }},
		{"Sub", func(r *item) { r.result = r.price.Sub(r.discount) }},
		{"Cmp", func(r *item) { r.n = r.price.Cmp(r.discount) }},
		{"Times", func(r *item) { r.result = r.price.Times(7) }},
		{"Of", func(r *item) { r.result = Of[Places2](1) }},
		{"MulExact", func(r *item) { r.amount = MulExact[Places4](r.price, r.discount) }},
		{"Mul", func(r *item) { r.result = r.price.Mul(r.discount) }},
		{"Div", func(r *item) { r.result = r.price.Div(r.discount) }},
		{"Float64", func(r *item) { r.float = r.price.Float64() }},
		{"Append", func(r *item) { text = Append(text[:0], r.price.units, 2) }},
		{"Parse", func(r *item) { r.result.units, _ = Parse("1234.56", 2) }},
		{"large Mul", func(r *item) { r.result = large.Mul(r.discount) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			var items [256]item
			for i := range items {
				items[i].price.units, items[i].discount.units = decimal128.FromI64(int64(i*7919)), decimal128.FromI64(int64(1+i%10))
			}
			b.ReportAllocs()
			for i := range b.N {
				c.f(&items[i%len(items)])
			}
		})
	}
}
