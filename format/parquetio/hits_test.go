package parquetio

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"

	"fletch/engine"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
)

// hit is a row of a log.
type hit struct {
	ID     int64
	Key    engine.Optional[int64]
	Small  int8
	Size   uint64
	Ratio  float64
	Single engine.Optional[float32]
	Price  engine.Optional[cents]
	Day    engine.Date
	At     time.Time
	Flag   bool
	Word   engine.Optional[string] // in a small dictionary
	URL    string                  // in a large one
	Text   engine.Optional[string] // long, and in none
}

func drawHits(r *rand.Rand, n int) []hit {
	all := make([]hit, n)
	for i := range all {
		url, text := r.IntN(1+r.IntN(1000)), r.IntN(20_000)
		all[i] = hit{
			ID: int64(i), Key: engine.Some(r.Int64N(5000) - 100), Small: int8(r.Uint32()), Size: r.Uint64() >> r.IntN(64), Ratio: float64(r.IntN(999)) / -10,
			Single: sometimes(r, float32(r.IntN(999))/10), Price: sometimes(r, engine.DecimalOf[cents](r.Int64N(999)-99).Div(engine.DecimalOf[cents](100))),
			Day: engine.Date(i/900 - 5), At: time.UnixMilli(int64(i/3*7 - r.IntN(9))).UTC(), Flag: r.IntN(2) == 0,
			Word: sometimes(r, oneOf(r, "", "a", "ab", "яблоко", "a word of more than sixteen bytes")),
			URL:  fmt.Sprint("http://example/", url, strings.Repeat("/path", url%23*url%70)),
			Text: sometimes(r, strings.Repeat(fmt.Sprint(text, " слово "), text%25+1)),
		}
		if h := &all[i]; r.IntN(150) == 0 {
			h.Key, h.Ratio = engine.Optional[int64]{Valid: r.IntN(9) == 0}, oneOf(r, math.NaN(), math.Inf(1), math.Inf(-1), 0)
			h.URL, h.Text = oneOf(r, h.URL, ""), engine.Some(strings.Repeat(h.URL, oneOf(r, 0, 0, 1, 200)))
		}
	}
	return all
}

var hitSeed = maphash.MakeSeed()

// digest differs for different hits.
func (h hit) digest() uint64 {
	if math.IsNaN(h.Ratio) {
		h.Ratio = math.Pi
	}
	return maphash.Comparable(hitSeed, h)
}

// writeHits writes a file in which the column Text is PLAIN and compressed with Snappy, as DuckDB writes long strings.
func writeHits(t *testing.T, path string, all []hit, groupRows, pageRows int) {
	writePaddedHits(t, path, all, groupRows, pageRows, 0)
}

// writePaddedHits adds unused bytes to the first row group, so that tasks divide it.
func writePaddedHits(t *testing.T, path string, all []hit, groupRows, pageRows, padding int) {
	codec, _ := batch.CodecOf[hit]()
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	b, last := codec.NewBuilder(memory.DefaultAllocator), len(w.shred.columns)-1
	for group := range slices.Chunk(all, groupRows) {
		w.shred.columns[last].dict = nil
		for page := range slices.Chunk(group, pageRows) {
			err = errors.Join(err, b.Append(page), w.Write(b.Record()))
			for _, c := range w.shred.columns {
				c.endPage(w.rows)
			}
		}
		if len(w.groups) == 0 {
			w.shred.columns[0].data.add(make([]byte, padding))
		}
		err = errors.Join(err, toSnappy(w.shred.columns[last]), w.endGroup())
		w.groups[len(w.groups)-1].Columns[last].Codec = parquet.Snappy
	}
	err = errors.Join(err, w.Close())
	if err := errors.Join(err, os.WriteFile(path, out, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func toSnappy(c *chunkWriter) error {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer d.Close()
	c.data.bytes = 0
	for i, page := range c.data.pages {
		h, n, _ := parquet.ReadPageHeader(page)
		body, err := d.DecodeAll(page[n:], nil)
		if err != nil {
			return err
		}
		packed := nearSnappy(body)
		h.Compressed, h.CRC = len(packed), crc32.ChecksumIEEE(packed)
		c.data.pages[i] = append(parquet.AppendPageHeader(nil, &h), packed...)
		c.places[i].Start, c.places[i].Bytes = int64(c.data.bytes), int64(len(c.data.pages[i]))
		c.data.bytes += len(c.data.pages[i])
	}
	return nil
}

// nearSnappy compresses 64 KiB at a time, as Google's encoder does.
func nearSnappy(body []byte) []byte {
	packed := binary.AppendUvarint(nil, uint64(len(body)))
	for part := range slices.Chunk(body, 64<<10) {
		block := snappy.Encode(nil, part)
		_, n := binary.Uvarint(block)
		packed = append(packed, block[n:]...)
	}
	return packed
}
