package zstdenc

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/zstd"

	"fletch/test/seed"
)

// shape describes a column. Its values come in runs, the runs in batches, and each batch is repeated.
type shape struct {
	width             int    // of numbers
	format            string // of strings, which replace the numbers
	random            bool   // otherwise the values ascend
	run, batch, times int
	distinct          int // so many values at the start don't repeat
	bytes             int
}

func drawShape(r *rand.Rand) shape {
	upTo := func(log int) int { return 1 + r.IntN(1<<r.IntN(log+1)) }
	formats := []string{"", "", "", "%016x", "Customer#%020d", "%020d-%016[1]x"}
	return shape{
		width: 4 << r.IntN(3), format: formats[r.IntN(len(formats))], random: r.IntN(3) > 0,
		run: upTo(4), batch: 16*upTo(10) + r.IntN(16), times: upTo(5), distinct: upTo(15),
		bytes: 1 << (17 + r.IntN(4)),
	}
}

func (c shape) section() Section {
	s := Section{Stride: len(c.appendValue(nil, 0))}
	for i := 0; len(s.Data) < c.bytes; i++ {
		n := i
		if i >= c.distinct {
			run := (i - c.distinct) / c.run
			n = c.distinct + run/(c.batch*c.times)*c.batch + run%c.batch
		}
		s.Data = c.appendValue(s.Data, uint64(n))
	}
	return s
}

func (c shape) appendValue(dst []byte, n uint64) []byte {
	le := binary.LittleEndian
	if c.random {
		n = rand.NewPCG(n, n).Uint64()
	}
	if c.format == "" {
		return le.AppendUint64(le.AppendUint64(dst, n), 0)[:len(dst)+c.width]
	}
	text := fmt.Sprintf(c.format, n)
	return append(le.AppendUint32(dst, uint32(len(text))), text...)
}

// TestSizesOfRandomShapes looks for repeats that a general compressor finds and the encoder's shortcuts miss.
func TestSizesOfRandomShapes(t *testing.T) {
	library, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		t.Fatal(err)
	}
	r, e := seed.Rand(t), new(Encoder)
	for range seed.Cases(100) {
		c := drawShape(r)
		s := c.section()
		frame := e.Append(nil, s)
		checkFrame(t, frame, s.Data)
		// Where little is left of the data, its size depends on which match a search happens to find first.
		luck := len(s.Data) / 32
		if want := len(library.EncodeAll(s.Data, nil)); len(frame) > want*3/2+luck {
			t.Errorf("%+v: %d bytes, but the library needs only %d", c, len(frame), want)
		}
	}
}
