package transfer

import (
	"fmt"
	"math"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/shuffle"
)

// BenchmarkFineExchange measures the CPU time for one block of an exchange with many producers and partitions.
func BenchmarkFineExchange(b *testing.B) {
	for _, place := range []string{"memory", "files", "remote"} {
		for _, rows := range []int{0, 4, 64, 512} {
			b.Run(fmt.Sprintf("%s/%d rows", place, rows), func(b *testing.B) {
				var wrote, read time.Duration
				for b.Loop() {
					w, r := fineExchange(b, place, rows)
					wrote, read = wrote+w, read+r
				}
				blocks := float64(b.N * fineProducers * finePartitions)
				b.ReportMetric(float64(wrote)/blocks, "write-ns/block")
				b.ReportMetric(float64(read)/blocks, "read-ns/block")
			})
		}
	}
}

const fineProducers, finePartitions, fineRange = 64, 256, 32

// fineExchange writes blocks of that many rows, and reads them in ranges of partitions. It returns the CPU time of both.
func fineExchange(b *testing.B, place string, rows int) (wrote, read time.Duration) {
	env := &bench{t: b, registry: NewRegistry(), client: NewClient("job", Access{})}
	env.start()
	env.server = httptest.NewServer(NewHandler(env.registry))
	defer env.server.Close()
	defer env.client.Close()
	config := shuffle.Config{Dir: b.TempDir(), Fetch: env.client}
	if place == "memory" {
		config.MemoryBytes = math.MaxInt64
	}
	store := env.store(config)
	defer store.Close()
	rec, parts := fineBatch(min(rows, 16) * finePartitions)
	from := make([]shuffle.Producer, fineProducers)
	start := cpu(b)
	for i := range from {
		from[i].Attempt = attempt(i)
		env.run(func(c *coro.Coroutine) error {
			share, err := budget.NewPool(1<<30, 1, 1).Join(c)
			if err != nil {
				return err
			}
			w, err := store.NewWriter(c, share, attempt(i))
			if err != nil {
				return err
			}
			port, err := w.Port(1, rec.Schema(), finePartitions)
			for n := 0; n < rows && err == nil; n += 16 {
				err = port.Write(rec, parts)
			}
			if err == nil {
				_, err = w.Commit()
			}
			return err
		})
		if place == "remote" && rows > 0 { // without rows there is no file
			from[i].Worker = env.address()
			env.registry.AddPath("job", attempt(i), filepath.Join(config.Dir, shuffle.FileName(attempt(i))))
		}
	}
	wrote = cpu(b) - start
	env.run(func(c *coro.Coroutine) error {
		for lo := 0; lo < finePartitions; lo += fineRange {
			if _, err := drain(store.NewReader(c, from, 1, rec.Schema(), lo, lo+fineRange)); err != nil {
				return err
			}
		}
		return nil
	})
	return wrote, cpu(b) - start - wrote
}

// fineBatch returns rows of a string and three numbers, spread evenly over the partitions.
func fineBatch(rows int) (arrow.Record, []uint32) {
	number := arrow.Field{Name: "number", Type: arrow.PrimitiveTypes.Int64}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{lines.Field(0), number, number, number}, nil))
	parts := make([]uint32, rows)
	for i := range parts {
		parts[i] = uint32(i * 31 % finePartitions)
		b.Field(0).(*array.StringBuilder).Append(fmt.Sprint("key ", i))
		for _, f := range b.Fields()[1:] {
			f.(*array.Int64Builder).Append(int64(i))
		}
	}
	return b.NewRecord(), parts
}
