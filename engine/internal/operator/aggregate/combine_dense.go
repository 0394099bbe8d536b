package aggregate

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/layout"
)

// denseAccs takes the place of a combiner's table while its keys are integers in a limited range, as IDs often are. It
// has an accumulator for each number of that range. So it needs no hashing, and a fraction of the table's cache lines.
// At most one of the two has keys, which keeps the accumulators of a key in the order of their records.
type denseAccs struct {
	lowest int64    // the key of the first accumulator
	used   []uint64 // a bit for each accumulator; nil while the table is in use
	accs   layout.Values
	bytes  int64 // taken from the share
	tried  int64 // the combiner's records when it last considered an array
}

const (
	// denseKeys is the least range of an array. A table with fewer keys stays in the processor's cache.
	denseKeys = 8 << 10
	// An array is considered from denseTrialKeys on. That is early, because the table's keys are written twice.
	denseTrialKeys = 1 << 10
	// An array has at most maxDenseBytes, and denseRecordBytes for each record so far: clearing it takes time, too.
	maxDenseBytes    = 32 << 20
	denseRecordBytes = 128
)

// takeDense folds n records into the array, and reports whether it could.
func (c *combiner) takeDense(recs layout.Values, n int) bool {
	d := &c.dense
	if d.used == nil && !c.considersDense() {
		return false
	}
	var buffer [exec.VectorRows]int64
	key, keys := c.keyed.Key[0], buffer[:n]
	keyed.Widen(key.Type.Kind(), keys, recs.Field(key.Offset))
	for !d.locate(keys, c.at[:n]) {
		if !c.renewDense(slices.Min(keys), slices.Max(keys)) {
			return false
		}
	}
	used := d.used
	for i, at := range c.at[:n] {
		c.fresh[i] = used[at/64]>>(at%64)&1 == 0
		used[at/64] |= 1 << (at % 64)
	}
	c.keyed.Fold.Add(Folding{Fresh: c.fresh[:n], at: c.at[:n], accs: d.accs, values: recs.Field(c.keyed.Value.Offset)})
	c.keyer.Normalise(&c.keys, recs.At(c.frequent.Next(n)), recs.Stride, 1)
	c.frequent.Add(&c.keys)
	return true
}

// considersDense reports whether to try an array now. It does so each time that the records have doubled.
func (c *combiner) considersDense() bool {
	manyKeys := c.table.Len() >= denseTrialKeys || c.benefit.bypassing > 0
	if !manyKeys || c.benefit.all < 2*c.dense.tried {
		return false
	}
	c.dense.tried = c.benefit.all
	if len(c.keyed.Key) != 1 || c.pointed.acc != nil || c.keyed.Fold.Sends || c.task.Search != nil {
		return false
	}
	key := c.keyed.Key[0].Type
	// A type that encodes itself may make one key of several numbers. keyCodes serves shorter integers.
	return c.keyer.Exact() && key.Kind() <= reflect.Uint64 && key.Size() >= 4
}

// locate stores the places of keys, and reports whether all are in the range.
func (d *denseAccs) locate(keys []int64, at []uint32) bool {
	lowest, size := d.lowest, 64*uint64(len(d.used))
	for i, key := range keys {
		if uint64(key-lowest) >= size {
			return false
		}
		at[i] = uint32(key - lowest)
	}
	return true
}

// renewDense writes all accumulators, and starts an array for the earlier range and some further keys. It returns false
// if the table is to be used instead.
func (c *combiner) renewDense(lowest, highest int64) bool {
	d := &c.dense
	if d.used != nil {
		lowest, highest = min(lowest, d.lowest), max(highest, d.lowest+64*int64(len(d.used)))
		c.task.AbortOn(c.writeDense())
	}
	span := uint64(highest - lowest)
	if span < denseKeys || span > maxDenseBytes { // a small table is enough for keys that come in order
		return false
	}
	margin := int64(span / 16)
	words := (int64(span)+2*margin)/64 + 1
	bytes := words * (8 + 64*int64(c.acc.Size))
	if bytes > min(maxDenseBytes, denseRecordBytes*c.benefit.all, c.task.Share.Sure()/2) {
		return false
	}
	c.task.AbortOn(c.Empty(true))
	if !c.task.Share.Take(bytes) {
		return false
	}
	d.lowest, d.used, d.accs, d.bytes = lowest-margin, make([]uint64, words), c.acc.Make(64*int(words)), bytes
	return true
}

// writeDense sends the array's accumulators to their partitions, and releases it.
func (c *combiner) writeDense() error {
	if c.dense.used == nil {
		return nil
	}
	defer c.releaseDense()
	recs := c.keyed.In.Make(exec.VectorRows)
	places := make([]int32, 0, exec.VectorRows)
	for i, word := range c.dense.used {
		for ; word != 0; word &= word - 1 {
			places = append(places, int32(64*i+bits.TrailingZeros64(word)))
		}
		if len(places) > exec.VectorRows-64 || len(places) > 0 && i == len(c.dense.used)-1 {
			if err := c.sendDense(places, recs); err != nil {
				return err
			}
			places = places[:0]
		}
	}
	return nil
}

// sendDense writes the accumulators at some places. The keyer reads keys from records, for which recs has room.
func (c *combiner) sendDense(places []int32, recs layout.Values) error {
	field := c.keyed.Key[0]
	keys, short := recs.Field(field.Offset), field.Type.Size() == 4
	for i, place := range places {
		if key := c.dense.lowest + int64(place); short {
			*(*int32)(keys.At(i)) = int32(key)
		} else {
			*(*int64)(keys.At(i)) = key
		}
	}
	c.keyer.Normalise(&c.keys, recs.First, recs.Stride, len(places))
	out := c.keyed.Moved.Values(c.out.Next())
	for i, place := range places {
		key := c.keys.Key(i)
		*(*string)(out.At(i)) = key
		if c.acc.Size > 0 {
			c.acc.Copy(unsafe.Add(out.At(i), accOffset), c.dense.accs.At(int(place)))
		}
		c.assign(c.keys.Words[i].Hash, key)
	}
	c.keyed.dropKeyCopies(out.First, len(places))
	c.out.Filled(len(places))
	c.task.MaybeYield()
	return c.out.Flush()
}

func (c *combiner) releaseDense() {
	c.task.Share.Give(c.dense.bytes)
	c.dense = denseAccs{tried: c.dense.tried}
}
