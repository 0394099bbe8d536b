package zstdenc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"fletch/test/seed"
)

func checkFrame(t *testing.T, frame, want []byte) {
	t.Helper()
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if got, err := d.DecodeAll(frame, make([]byte, 0, len(want))); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("%d bytes were decoded to %d other ones, error %v", len(want), len(got), err)
	}
}

// compressChecked returns the frame of some sections, which the library must decode. A new encoder
// must make the same frame.
func compressChecked(t *testing.T, e *Encoder, sections ...Section) []byte {
	t.Helper()
	var want []byte
	for _, s := range sections {
		want = append(want, s.Data...)
	}
	frame := e.Append([]byte{1}, sections...)[1:]
	checkFrame(t, frame, want)
	if !bytes.Equal(new(Encoder).Append(nil, sections...), frame) {
		t.Fatal("the frame depends on earlier ones")
	}
	return frame
}

// drawSection mixes literals of a random distribution with copies, whose lengths and offsets have any magnitude.
func drawSection(r *rand.Rand) Section {
	upTo := func(log int) int { return r.IntN(1 << r.IntN(log+1)) }
	s, size := Section{Stride: upTo(7)}, upTo(19)
	first, symbols, skewed := upTo(8), 1+upTo(10), r.IntN(2) == 0
	literalsLog, copyLog, strided := r.IntN(18), r.IntN(18), r.IntN(2) == 0
	for len(s.Data) < size {
		for range 1 + upTo(literalsLog) {
			symbol := r.IntN(symbols)
			if skewed {
				symbol = int(r.ExpFloat64() * float64(symbols) / 8)
			}
			s.Data = append(s.Data, byte(first+symbol))
		}
		offset := upTo(19)
		if strided {
			offset = s.Stride
		}
		offset = min(max(offset, 1), len(s.Data))
		for range upTo(copyLog) {
			s.Data = append(s.Data, s.Data[len(s.Data)-offset])
		}
	}
	s.Data = s.Data[:size:size]
	return s
}

func TestRandomSections(t *testing.T) {
	r, e := seed.Rand(t), new(Encoder)
	for range seed.Cases(500) {
		compressChecked(t, e, drawSection(r), drawSection(r))
	}
}

func FuzzAppend(f *testing.F) {
	f.Add([]byte{}, uint8(0), uint16(0))
	f.Add([]byte{0}, uint8(8), uint16(100))
	f.Add([]byte("one, two, one, two, three"), uint8(5), uint16(20_000))
	e := new(Encoder)
	f.Fuzz(func(t *testing.T, data []byte, stride uint8, times uint16) {
		repeated := bytes.Repeat(data[:min(len(data), 32)], int(times))
		compressChecked(t, e, Section{data, int(stride)}, Section{repeated, int(stride)})
	})
}

func TestMatchBeyondTheWindow(t *testing.T) {
	text := []byte("this text is repeated too late for a match")
	data := slices.Concat(text, make([]byte, 1<<maxWindowLog), text)
	compressChecked(t, new(Encoder), Section{Data: data})
	s := new(searcher)
	s.reset(len(data))
	if _, offset := s.next(data, len(data)-len(text), 1); offset != 0 {
		t.Errorf("a match has the offset %d", offset)
	}
}

func TestSizesOfColumns(t *testing.T) {
	const values = 40_000
	r, le := seed.Rand(t), binary.LittleEndian
	number := func(n uint64) []byte { return le.AppendUint64(nil, n) }
	for name, c := range map[string]struct {
		value     func(i uint64) []byte
		mostBytes float64
	}{
		"constant":    {func(uint64) []byte { return number(7) }, 0.01},
		"ascending":   {number, 1.05},
		"ascending32": {func(i uint64) []byte { return number(i)[:4] }, 1.05},
		"runs":        {func(i uint64) []byte { return number(i / 5) }, 0.25},
		"40 bits":     {func(uint64) []byte { return number(r.Uint64N(1 << 40)) }, 5.05},
		"64 bits":     {func(uint64) []byte { return number(r.Uint64()) }, 8.01},
		"few":         {func(uint64) []byte { return number(r.Uint64N(16) * 0x9e3779b97f4a7c15) }, 1.5},
		"floats":      {func(uint64) []byte { return number(math.Float64bits(r.Float64())) }, 7.6},
		"hexadecimal": {func(uint64) []byte { return fmt.Appendf(number(16)[:4], "%016x", r.Uint64()) }, 8.6},
	} {
		s := Section{Stride: len(c.value(0))}
		for i := range uint64(values) {
			s.Data = append(s.Data, c.value(i)...)
		}
		if got := float64(len(compressChecked(t, new(Encoder), s))) / values; got > c.mostBytes {
			t.Errorf("%s: %.2f bytes for each value, want at most %.2f", name, got, c.mostBytes)
		}
	}
}

// TestUnusualLiterals has a single byte, and weights that are all equal, which the format can't always describe.
func TestUnusualLiterals(t *testing.T) {
	r := seed.Rand(t)
	for _, last := range []int{0, 1, 2, 64, 128, 192, 224} {
		var literals []byte
		for i := range 256 * 20 {
			literals = append(literals, byte(min(i%256, last)))
		}
		r.Shuffle(len(literals), func(i, j int) { literals[i], literals[j] = literals[j], literals[i] })
		e := &Encoder{block: block{literals: literals}}
		checkFrame(t, e.appendBlock(appendFrameHeader(nil, len(literals)), literals, true), literals)
	}
}

// TestNumberedStrings needs matches that keep their offset. Without them, each string takes over two bytes.
func TestNumberedStrings(t *testing.T) {
	const values = 20_000
	var text []byte
	for i := range values {
		text = fmt.Appendf(text, "user%d@example.com", i)
	}
	if n := len(compressChecked(t, new(Encoder), Section{Data: text})); n > values {
		t.Errorf("%d strings take %d bytes", values, n)
	}
}
