package format_test

import (
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/driver/probe"
)

// conversion measures how fast both readers turn a column of S into a column of D. Most values are distinct, so Parquet has no dictionary.
func conversion[S, D any](value func(n int64) S) func(*testing.B) {
	const rows = 1 << 18
	return func(b *testing.B) {
		values, random := make([]struct{ V S }, rows), rand.New(rand.NewPCG(1, 2))
		for i := range values {
			values[i].V = value(random.Int64N(1 << 21))
		}
		codec, err := batch.CodecOf[struct{ V D }]()
		if err != nil {
			b.Fatal(err)
		}
		for i, reader := range []probe.Format{probe.With[parquetio.Option](), probe.With[arrowio.Option]()} {
			format := []string{"parquet", "arrow"}[i]
			b.Run(format, func(b *testing.B) {
				in := storagetest.Put(b.Name(), firstPart(b, write(b, format, values)))
				read := 0
				for b.Loop() {
					r, err := reader.Open(&probe.Request{Context: b.Context(), File: in, Schema: codec.Schema()})
					for err == nil {
						rec, next := r.Next()
						if err = next; err == nil {
							read += int(rec.NumRows())
						}
					}
					if !errors.Is(err, io.EOF) || r.Close() != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(b.Elapsed())/float64(read), "ns/row")
			})
		}
	}
}

// halfNull makes every other value null.
func halfNull[S any](value func(int64) S) func(int64) engine.Optional[S] {
	return func(n int64) engine.Optional[S] { return engine.Optional[S]{Value: value(n / 2), Valid: n%2 == 0} }
}

func BenchmarkConversions(b *testing.B) {
	type cents = engine.Decimal[engine.Places2]
	var (
		short   = func(n int64) int32 { return int32(n) }
		long    = func(n int64) int64 { return n }
		amount  = engine.DecimalOf[cents]
		day     = func(n int64) time.Time { return time.Unix(n%100_000*86400, 0) }
		text    = func(n int64) string { return engine.Date(n).String() }
		seconds = func(n int64) time.Duration { return time.Duration(n) * time.Second }
	)
	b.Run("int64", conversion[int64, int64](long))
	b.Run("int64-null", conversion[engine.Optional[int64], engine.Optional[int64]](halfNull(long)))
	b.Run("int32-int64", conversion[int32, int64](short))
	b.Run("int32-int64-null", conversion[engine.Optional[int32], engine.Optional[int64]](halfNull(short)))
	b.Run("int16-int64", conversion[int16, int64](func(n int64) int16 { return int16(n) }))
	b.Run("int64-int32", conversion[int64, int32](long))
	b.Run("decimal", conversion[cents, cents](amount))
	b.Run("decimal-float64", conversion[cents, float64](amount))
	b.Run("decimal-string", conversion[cents, string](amount))
	b.Run("time", conversion[time.Time, time.Time](day))
	b.Run("time-null", conversion[engine.Optional[time.Time], engine.Optional[time.Time]](halfNull(day)))
	b.Run("time-date", conversion[time.Time, engine.Date](day))
	b.Run("duration", conversion[time.Duration, time.Duration](seconds))
	b.Run("string", conversion[string, string](text))
	b.Run("string-date", conversion[string, engine.Date](text))
}
