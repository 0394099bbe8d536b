package parquet

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/klauspost/compress/snappy"

	"fletch/test/seed"
)

// TestUnpack reads integers of each width in parts of any length, in assembly and in Go.
func TestUnpack(t *testing.T) {
	random, available := seed.Rand(t), vectors
	defer func() { vectors = available }()
	for round := range 330 {
		width := round%32 + 1
		want := make([]uint32, 1+random.IntN(600))
		for i := range want {
			if want[i] = random.Uint32() >> (32 - width); i > 0 && round%3 == 0 && random.IntN(30) > 0 {
				want[i] = want[i-1]
			}
		}
		data := slices.Clip(AppendHybrid(nil, want, width))
		for _, vectors = range []bool{false, available} {
			h, got := &hybrid{data: data, width: width}, make([]uint32, len(want))
			for rest := got; len(rest) > 0; {
				part := rest[:1+random.IntN(len(rest))]
				if err := unpack(h, part); err != nil || greatest(part) != slices.Max(part) {
					t.Fatalf("the greatest of %v is %d, %v", part, greatest(part), err)
				}
				rest = rest[len(part):]
			}
			if !slices.Equal(got, want) {
				t.Fatalf("%d bits, in assembly %t:\n got %v\nwant %v", width, vectors, got, want)
			}
		}
	}
}

// checkSnappy compares unsnappy with the library, and sees that it writes nothing beside its output.
func checkSnappy(t *testing.T, packed []byte) {
	size, err := snappy.DecodedLen(packed)
	if err != nil || size > 1<<20 {
		return
	}
	const margin = 128
	buffer := make([]byte, size+2*margin)
	got := buffer[margin:][:size]
	err = unsnappy(got, packed)
	want, refused := snappy.DecodeStrict(nil, packed)
	if vectors && (err == nil) != (refused == nil) || refused == nil && !bytes.Equal(got, want) {
		t.Fatalf("%x: %v, and the library says %v", packed, err, refused)
	}
	if bytes.Count(buffer[:margin], []byte{0})+bytes.Count(buffer[margin+size:], []byte{0}) != 2*margin {
		t.Fatalf("%x is decoded beyond its output", packed)
	}
}

// TestSnappy has all kinds of elements, copies that overlap themselves, and damage.
func TestSnappy(t *testing.T) {
	random := seed.Rand(t)
	for range 1000 {
		var body []byte
		size := 0
		for range 1 + random.IntN(100) {
			length, offset := 1+random.IntN(64), 1+random.IntN(max(size>>random.IntN(10), 1))
			switch kind := random.IntN(4); {
			case kind == 0 || size == 0:
				if body = append(body, byte(min(length-1, 60))<<2); length > 60 {
					body = append(body, byte(length-1))
				}
				for range length {
					body = append(body, byte(random.Uint32()))
				}
			case kind == 1 && offset < 2048:
				length = 4 + length%8
				body = append(body, byte(offset>>8<<5|(length-4)<<2|1), byte(offset))
			case kind == 2:
				body = binary.LittleEndian.AppendUint16(append(body, byte((length-1)<<2|2)), uint16(offset))
			default:
				body = binary.LittleEndian.AppendUint32(append(body, byte((length-1)<<2|3)), uint32(offset))
			}
			size += length
		}
		packed := append(binary.AppendUvarint(nil, uint64(size)), body...)
		checkSnappy(t, packed)
		packed[random.IntN(len(packed))] = byte(random.Uint32())
		checkSnappy(t, packed)
		checkSnappy(t, packed[:random.IntN(len(packed))])
	}
}

func FuzzSnappy(f *testing.F) {
	f.Add(snappy.Encode(nil, []byte("0123456789 0123456789 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa ababababababababababab "+
		"the literal at the end is long enough for the elements before it to be decoded in assembly")))
	f.Fuzz(checkSnappy)
}
