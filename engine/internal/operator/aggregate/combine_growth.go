package aggregate

import (
	"math"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/layout"
)

// growth decides by bytes whether a combiner folds the records of a key, or defers that until after the shuffle. A set
// that has most of its values is no smaller than these. Building it here only adds the work of encoding, decoding and
// merging it.
//
// It assigns keys to buckets by their hashes. The keys of the first buckets are a sample, and are always folded. Each
// time that the records have doubled, the size of their accumulators tells what folding would do to the others. So
// the combiner resumes folding when accumulators stop growing, as a histogram does. Frequent keys are folded in any
// case, because a single task would have to add all their values.
//
// The values of a key stay in order, because the table is emptied when deferring begins.
type growth struct {
	records   int64                // since the table was empty
	counts    [growthBuckets]int64 // of these records
	judgeAt   int64                // the number of records at which the accumulators are measured next
	deferring bool
	frequent  [growthBuckets]bool
	folded    layout.Values // room for the records of a vector that are not deferred
}

const (
	growthBuckets  = 1 << 10
	sampledBuckets = growthBuckets / 32
	// A bucket is frequent if it has more than one in frequentShare records.
	frequentShare = 64
	// minJudgedKeys is the size of a table below which all keys count as frequent.
	minJudgedKeys = 2 * frequentShare
	// firstJudged is the number of records at which accumulators are first measured.
	firstJudged = 4 * exec.VectorRows
	// minDeferredBytes is the size below which accumulators cost too little to be avoided.
	minDeferredBytes = 512 << 10
	// Accumulators are worth folding if they are minShrinking times smaller than their values in the shuffle. Each
	// value counts with rowCost more bytes, for the work of moving a row.
	minShrinking = 3
	rowCost      = 24
	// measuredValues is how many values are encoded to estimate the size of all.
	measuredValues = 16
)

// newGrowth returns nil if all records have to be folded before the shuffle.
func newGrowth(t *exec.Task, x *Keyed) *growth {
	if x.deferral == nil || t.Search != nil || t.MaxFailed > 0 { // after the shuffle, Add can't blame a record
		return nil
	}
	return &growth{judgeAt: firstJudged}
}

// bucketOf uses other bits of a hash than its partition does, so each partition has some sampled keys.
func bucketOf(hash uint64) uint64 { return hash >> 32 % growthBuckets }

// emptied notes that the table has no keys any more.
func (g *growth) emptied() {
	if g != nil {
		g.records, g.judgeAt = 0, firstJudged
		clear(g.counts[:])
	}
}

// watchesGrowth reports whether records have to pass deferSome.
func (c *combiner) watchesGrowth() bool {
	return c.growth != nil && (c.growth.deferring || c.table.Len() >= minJudgedKeys)
}

// deferSome writes those of n records that are not to be folded, and folds the others. Their keys are in c.keys.
func (c *combiner) deferSome(recs layout.Values, n int) {
	g := c.growth
	if g.records >= g.judgeAt {
		c.judgeGrowth(recs, n)
	}
	g.records += int64(n)
	var buffers [2][exec.VectorRows]int32
	folded, deferred := buffers[0][:0], buffers[1][:0]
	for i := range n {
		bucket := bucketOf(c.keys.Words[i].Hash)
		g.counts[bucket]++
		if g.defers(bucket) {
			deferred = append(deferred, int32(i))
		} else {
			folded = append(folded, int32(i))
		}
	}
	if len(deferred) == 0 {
		c.addOrBypass(recs, n, false)
		return
	}
	c.writeDeferred(recs, deferred)
	if len(folded) == 0 {
		return
	}
	if g.folded.First == nil {
		g.folded = c.keyed.In.Make(exec.VectorRows)
	}
	c.keyed.In.Gather(g.folded.First, recs, folded)
	c.keyer.Normalise(&c.keys, g.folded.First, g.folded.Stride, len(folded))
	c.addOrBypass(g.folded, len(folded), false)
	c.keyed.In.Clear(g.folded.First, len(folded)) // they would keep their batches in memory
}

// deferringAtOnce returns the consumer of borrowed records, which come one at a time. It encodes those that are
// deferred, and so saves the copy that collect would make of their maps.
func (c *combiner) deferringAtOnce(collect func(exec.Vector) bool) func(exec.Vector) bool {
	g, first := c.growth, []int32{0}
	isSingly := true
	return func(v exec.Vector) bool {
		// collect may still have a part of a longer vector, which no later record of its keys may overtake.
		if isSingly = isSingly && len(v.Rows) == 1; !isSingly || !g.deferring {
			return collect(v)
		}
		rec := c.keyed.In.Values(v.First)
		c.task.Enter(c.keyed.Node)
		c.keyer.Normalise(&c.keys, rec.First, rec.Stride, 1)
		if g.records >= g.judgeAt { // collect may get too few records for that
			c.judgeGrowth(rec, 1)
		}
		bucket := bucketOf(c.keys.Words[0].Hash)
		if !g.defers(bucket) {
			return collect(v)
		}
		if c.benefit.all++; c.benefit.all%exec.VectorRows == 0 {
			c.frequent.Add(&c.keys)
		}
		g.records++
		g.counts[bucket]++
		c.task.MaybeYield()
		c.checkZones(rec, 1)
		c.writeDeferred(rec, first)
		return true
	}
}

func (g *growth) defers(bucket uint64) bool {
	return g.deferring && bucket >= sampledBuckets && !g.frequent[bucket]
}

// writeDeferred writes the numbered records without folding them. Their keys are in c.keys.
func (c *combiner) writeDeferred(recs layout.Values, numbers []int32) {
	x := c.keyed
	rows := x.Moved.Values(c.out.Next())
	x.Moved.Clear(rows.First, len(numbers))
	x.deferral.pack(rows, recs, numbers)
	for i, number := range numbers {
		key := c.keys.Key(int(number))
		*(*string)(rows.At(i)) = key
		c.addZonesOf(unsafe.Add(rows.At(i), accOffset), unsafe.Add(recs.At(int(number)), x.Value.Offset))
		c.assign(c.keys.Words[number].Hash, key)
	}
	c.out.Filled(len(numbers))
	c.task.AbortOn(c.out.Flush()) // the next vector overwrites the keys
}

// judgeGrowth begins or ends deferring. It gets the next n records, to measure their values.
func (c *combiner) judgeGrowth(recs layout.Values, n int) {
	g := c.growth
	g.judgeAt = 2 * g.records
	var sampled int64
	for bucket, count := range g.counts {
		// While records are deferred, the table may have keys of any bucket that was frequent.
		g.frequent[bucket] = count > g.records/frequentShare || g.deferring && g.frequent[bucket]
		if g.isSample(uint64(bucket)) {
			sampled += count
		}
	}
	if sampled == 0 {
		return
	}
	bytesPerRecord := float64(c.sampleBytes()) / float64(sampled)
	grows := minShrinking*bytesPerRecord > float64(c.valueBytes(recs, n)+rowCost)
	switch {
	case !grows:
		g.deferring = false
	case !g.deferring && bytesPerRecord*float64(g.records) >= minDeferredBytes:
		g.deferring = true
		c.benefit.forget() // the table did not get the time to find equal keys
		c.task.AbortOn(c.Empty(false))
	}
}

func (g *growth) isSample(bucket uint64) bool { return bucket < sampledBuckets && !g.frequent[bucket] }

// sampleBytes returns the memory of the sampled accumulators.
func (c *combiner) sampleBytes() (bytes int64) {
	for from := 0; from < c.table.Slots(); {
		var places []uint32
		places, from = c.table.Used(c.places[:], from)
		for _, place := range places {
			if c.growth.isSample(bucketOf(c.table.Hash(place))) {
				bytes += int64(c.acc.Size) + c.pointed.acc(c.table.Acc(place))
			}
		}
		c.task.MaybeYield()
	}
	return bytes
}

// valueBytes returns the mean size that some of n records have in the shuffle if they are deferred, without their keys.
func (c *combiner) valueBytes(recs layout.Values, n int) int {
	x := c.keyed
	numbers := exec.Numbers(make([]int32, min(n, measuredValues)))
	rows := x.Moved.Make(len(numbers))
	x.deferral.pack(rows, recs, numbers)
	keyBytes := 0
	for i := range numbers {
		*(*string)(rows.At(i)) = c.keys.Key(i)
		keyBytes += len(c.keys.Key(i))
	}
	builder := x.Moved.Codec().NewBuilder(c.task.Memory)
	defer builder.Release()
	if builder.Append(rows.First, len(numbers)) != nil { // folding may still make something that can be encoded
		return math.MaxInt32
	}
	return (builder.Bytes() - keyBytes) / len(numbers)
}
