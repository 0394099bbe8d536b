package transfer

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/shuffle"
)

// One of the 20,000 map tasks that sort 100 TB, on a worker with 8 slots and 24 GiB.
const (
	largeRows       = 50_000_000
	largeRowBytes   = 100
	largeBatchRows  = 5000
	largeShareBytes = 1 << 30
	largeStoreBytes = 12 << 20 // its part of what the tasks of an executor share
)

// BenchmarkLargeOutput writes the output of that task, and fetches each block with a Reader of its own.
func BenchmarkLargeOutput(b *testing.B) {
	for _, partitions := range []int{1024, 8000} {
		b.Run(fmt.Sprint(partitions, " partitions"), func(b *testing.B) {
			for range b.N {
				bench := newBench(b, 0, 0, shuffle.Config{})
				bench.run(func(c *coro.Coroutine) error { return bench.writeLarge(b, c, partitions) })
				bench.run(func(c *coro.Coroutine) error { return bench.fetchLarge(b, c, partitions) })
			}
		})
	}
}

func (b *bench) writeLarge(result *testing.B, c *coro.Coroutine, partitions int) error {
	share, err := budget.NewPool(largeShareBytes, 1, 1).Join(c)
	if err != nil {
		return err
	}
	w, err := b.store(shuffle.Config{Durable: true, Dir: b.dir, MemoryBytes: largeStoreBytes}).NewWriter(c, share, attempt(benchAttempts))
	if err != nil {
		return err
	}
	defer w.Discard()
	port, err := w.Port(1, lines, partitions)
	if err != nil {
		return err
	}
	builder := array.NewStringBuilder(memory.DefaultAllocator)
	builder.AppendValues(slices.Repeat([]string{strings.Repeat("x", largeRowBytes)}, largeBatchRows), nil)
	rec, parts := array.NewRecord(lines, []arrow.Array{builder.NewArray()}, largeBatchRows), make([]uint32, largeBatchRows)
	random, began := rand.New(rand.NewPCG(1, 1)), time.Now()
	for range largeRows / largeBatchRows {
		for i := range parts {
			parts[i] = random.Uint32N(uint32(partitions))
		}
		if err := port.Write(rec, parts); err != nil {
			return err
		}
	}
	if _, err := w.Commit(); err != nil {
		return err
	}
	result.ReportMetric(time.Since(began).Seconds(), "write-s")
	result.ReportMetric(float64(share.Peak())/1e6, "peak-MB")
	return reportFile(result, b.path(benchAttempts), w.Metrics().SpilledBytes)
}

// reportFile reports the size of an output, and that of its index, which the footer states.
func reportFile(result *testing.B, path string, size int64) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	var length [8]byte
	_, err = f.ReadAt(length[:], size-16)
	result.ReportMetric(float64(size)/1e6, "file-MB")
	result.ReportMetric(float64(binary.LittleEndian.Uint64(length[:]))/1e6, "index-MB")
	return err
}

func (b *bench) fetchLarge(result *testing.B, c *coro.Coroutine, partitions int) error {
	from := []shuffle.Producer{{Attempt: attempt(benchAttempts), Worker: b.address()}}
	b.registry.AddPath("job", attempt(benchAttempts), b.path(benchAttempts))
	rows, began := int64(0), time.Now()
	for p := range partitions {
		n, err := drain(b.reader.NewReader(c, from, 1, lines, p, p+1))
		if rows += n; err != nil {
			return err
		}
	}
	if rows != largeRows {
		return fmt.Errorf("%d rows were read, and %d written", rows, largeRows)
	}
	result.ReportMetric(time.Since(began).Seconds(), "fetch-s")
	return nil
}
