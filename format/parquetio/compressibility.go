package parquetio

import (
	"sort"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// Values from minSampleBytes on are worth a trial compression, of at most maxSampleBytes.
const minSampleBytes, maxSampleBytes = 4 << 10, 64 << 10

// compressibility estimates the compressed size of values that only grow, from their beginning.
type compressibility struct{ sampled, compressed int }

func (c *compressibility) bytesOf(v *flat.Values, t parquet.Type) int64 {
	if v.Size() < minSampleBytes {
		return int64(v.Size())
	}
	sample := maxSampleBytes
	for sample > v.Size() { // in steps, so that the result does not depend on earlier calls
		sample /= 4
	}
	if sample != c.sampled {
		p := borrowPacker()
		defer p.recycle()
		plain := p.plain(beginning(v, sample), t)
		plain.Data = plain.Data[:min(sample, len(plain.Data))]
		c.sampled, c.compressed = sample, len(p.compress(plain))
	}
	return int64(v.Size()) * int64(c.compressed) / int64(c.sampled)
}

// beginning returns the first values, which have at least size bytes.
func beginning(v *flat.Values, size int) *flat.Values {
	if v.Width > 0 {
		return &flat.Values{Width: v.Width, Fixed: v.Fixed[:size]}
	}
	n := sort.Search(v.Len(), func(i int) bool { return 4*i+int(v.Offsets[i]) >= size })
	return &flat.Values{Offsets: v.Offsets[:n+1], Bytes: v.Bytes[:v.Offsets[n]]}
}
