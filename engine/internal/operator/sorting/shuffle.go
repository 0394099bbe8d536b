package sorting

import (
	"encoding/binary"
	"math"
	"unsafe"

	"github.com/zeebo/xxh3"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/zone"
)

// HashKey returns the key that puts records into a pseudorandom order: XXH3-128 of the record as a key. Users rely on a seed giving the same
// order in every release. With 128 bits, only equal records tie, so the order of the input does not matter.
func HashKey(t *exec.Task, node int, typ *exec.Type, seed uint64) exec.SortKey {
	keyer, err := batch.RowKeyerOf(typ.Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	var scratch []byte
	keyZones := keyer.Zones()
	return func(dst []byte, rec unsafe.Pointer) []byte {
		t.Enter(node)
		// The seed is part of the text. As XXH3's own seed it is only xored with short texts, so seeds would give related orders.
		text := keyer.Append(binary.LittleEndian.AppendUint64(scratch[:0], seed), rec)
		if cap(text) <= exec.BatchBytes {
			scratch = text
		}
		hash := xxh3.Hash128(text)
		if zones := keyZones.Of(rec); len(zones) > 0 { // this orders only equal instants, as others differ in hash.Hi
			hash.Lo ^= zone.Digest(zones) >> 32
		}
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, hash.Hi), hash.Lo)
	}
}

// UniformBounds returns the bounds of uniformly distributed keys, which need no sample.
func UniformBounds(partitions int) exec.Records {
	width := math.MaxUint64 / uint64(partitions)
	bounds := make([]Bound, partitions-1)
	for i := range bounds {
		bounds[i].Key = binary.BigEndian.AppendUint64(nil, uint64(i+1)*width)
	}
	return exec.Records{First: unsafe.Pointer(unsafe.SliceData(bounds)), Len: len(bounds)}
}
