package parquet

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// BloomHeadBytes is enough for the header of a Bloom filter.
const BloomHeadBytes = 64

// bloomBlock is the size of a block: eight words, in each of which a value sets one bit.
const bloomBlock = 32

// ReadBloomHeader decodes the header that data begins with. It returns the lengths of the header and of the filter after it.
// They are zero if it is damaged or of an unknown kind.
func ReadBloomHeader(data []byte) (head, filter int) {
	d := &decoder{data: data, typ: thriftStruct}
	known := 0
	d.structure(func(id int) {
		switch id {
		case 1:
			filter = int(int32(d.count()))
		case 2, 3, 4: // the algorithm, the hash and the compression, of each of which there is one
			d.structure(func(id int) {
				if id == 1 {
					known++
				}
			})
		}
	})
	if d.err != nil || known != 3 || filter < bloomBlock || filter%bloomBlock != 0 {
		return 0, 0
	}
	return d.at, filter
}

// InBloom reports whether a filter may have a value, given in the encoding PLAIN but without the length of a string.
func InBloom(filter, value []byte) bool {
	h := xxhash.Sum64(value)
	block := filter[(h>>32)*uint64(len(filter)/bloomBlock)>>32*bloomBlock:][:bloomBlock]
	for i, salt := range [...]uint32{0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31} {
		if binary.LittleEndian.Uint32(block[4*i:])&(1<<(uint32(h)*salt>>27)) == 0 {
			return false
		}
	}
	return true
}
