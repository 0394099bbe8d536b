package parquetio

import (
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// Values from minSampleBytes on are worth a trial compression, of at most maxSampleBytes.
const minSampleBytes, maxSampleBytes = 4 << 10, 64 << 10

// compressibility estimates the compressed size of values that only grow, from their beginning.
type compressibility struct{ sampled, compressed int }

func (c *compressibility) bytesOf(v *flat.Values, column *chunkWriter) int64 {
	if v.Size() < minSampleBytes {
		return int64(v.Size())
	}
	sample := maxSampleBytes
	for sample > v.Size() { // in steps, so that the result does not depend on earlier calls
		sample /= 4
	}
	if sample != c.sampled {
		plain := v.Fixed
		if v.Width == 0 {
			plain = parquet.AppendPlain((*column.buffer)[:0], v, column.node.Type)
		}
		c.sampled, c.compressed = sample, len(column.zstd.EncodeAll(plain[:min(sample, len(plain))], nil))
	}
	return int64(v.Size()) * int64(c.compressed) / int64(c.sampled)
}
