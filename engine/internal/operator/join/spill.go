package join

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
)

// graceJoin joins two inputs that are too large for the share (Kitsuregawa, Tanaka, Moto-oka: Application of Hash to Data Base
// Machine and Its Architecture, 1983). It splits both into buckets by the hashes of their keys, spills these, and joins each pair of
// buckets in memory. A pair that is still too large is split again. No split divides the records of one key. If these are too many
// in both inputs, it joins a chunk of them at a time.
type graceJoin struct {
	task *exec.Task
	join *Operator
	out  *exec.Output
	// taken is the memory of the join. It keeps that until its end, as downstream operators may take the rest of the share.
	taken int64
}

// bucketPair is a bucket of both inputs.
type bucketPair [2]*joinBucket

func (p bucketPair) drop() {
	p[leftSide].drop()
	p[rightSide].drop()
}

// run joins two inputs, of which some batches are in memory.
func (g *graceJoin) run(l, r *joinInput) error {
	defer func() { g.task.Share.Give(g.taken) }()
	inputs := [2]*joinInput{l, r}
	var sets [2]joinBucketSet
	for side, in := range inputs { // first what is in memory, so that the task holds little when it waits
		ended := in.ended
		in.ended = true
		err := g.split(&sets, side, in, bucketing{}, in.taken)
		in.ended = ended
		in.release()
		if err != nil {
			return err
		}
	}
	if err := g.reserve(g.task.Share.Sure() / 2); err != nil {
		return err
	}
	for side, in := range inputs {
		if err := g.split(&sets, side, in, bucketing{}, g.taken); err != nil {
			return err
		}
	}
	return g.joinAll(&sets, 0)
}

// split adds the records of src to the buckets of one side. It spills whenever it holds room bytes.
func (g *graceJoin) split(sets *[2]joinBucketSet, side int, src exec.Source, by bucketing, room int64) error {
	s, err := newJoinSplitter(g.task, g.join.In[side], by, &sets[side])
	if err != nil {
		return err
	}
	defer s.held.Clear()
	err = g.task.EachBatch(src, func(rec arrow.Record) error {
		defer rec.Release() // deferred, as a cancelled run is unwound
		return s.add(rec, room)
	})
	if err != nil {
		return err
	}
	return s.spill()
}

// reserve makes the memory of the join at least n bytes.
func (g *graceJoin) reserve(n int64) error {
	if n <= g.taken {
		return nil
	}
	err := g.task.Await(n - g.taken)
	if err == nil {
		g.taken = n
	}
	return err
}

// joinAll joins the pairs that a split has made, and deletes them, until no more results are wanted.
func (g *graceJoin) joinAll(sets *[2]joinBucketSet, level int) error {
	for i := range sets[leftSide] {
		pair := bucketPair{&sets[leftSide][i], &sets[rightSide][i]}
		if err := g.joinPair(pair, level, i == hotBucket); err != nil || !g.out.More() {
			return err
		}
		pair.drop()
	}
	return nil
}

// joinPair joins one pair of buckets. If hot is true, all their keys have the same hash.
func (g *graceJoin) joinPair(pair bucketPair, level int, hot bool) error {
	l, r := pair[leftSide], pair[rightSide]
	if l.rows+r.rows == 0 {
		return nil
	}
	side := rightSide
	if g.join.tableBytes(leftSide, l.rows, l.bytes) < g.join.tableBytes(rightSide, r.rows, r.bytes) {
		side = leftSide
	}
	build, reading := pair[side], max(l.readBytes, r.readBytes)
	if err := g.reserve(2 * reading); err != nil { // for large records: a chunk has at least one batch
		return err
	}
	switch room := g.taken - reading; {
	case build.rows == 0 || g.join.tableBytes(side, build.rows, build.bytes) <= room:
		defer g.countOnce(pair)()
		src := build.open()
		defer src.Close()
		return g.probe(g.join, side, &joinInput{task: g.task, memory: g.task.Share, src: src, rows: build.rows}, pair)
	case hot:
		return g.joinChunks(pair, room)
	default:
		return g.splitAndJoin(pair, bucketing{level: level + 1, hot: build.common}, room)
	}
}

// countOnce counts the rows of a pair, whether its join skips them or reads them several times. The function that it returns follows the join.
func (g *graceJoin) countOnce(pair bucketPair) (end func()) {
	g.task.CountRows(int(pair[leftSide].rows + pair[rightSide].rows))
	return g.task.UncountRows()
}

// splitAndJoin joins a pair by splitting it.
func (g *graceJoin) splitAndJoin(pair bucketPair, by bucketing, room int64) error {
	var sets [2]joinBucketSet
	for side := range pair {
		src := pair[side].open()
		defer src.Close()
		if err := g.split(&sets, side, src, by, room); err != nil {
			return err
		}
	}
	pair.drop()
	return g.joinAll(&sets, by.level)
}

// probe applies a join to some records of one side and the other side of a pair, and releases these records.
func (g *graceJoin) probe(j *Operator, side int, build *joinInput, pair bucketPair) error {
	defer build.release()
	src := pair[1-side].open()
	defer src.Close()
	return j.hash(g.task, side, build, src, g.out)
}

// joinChunks joins a pair of which no side fits into room. Each chunk of the left records meets all right ones. That does not tell
// which right records have no match, so if these are wanted, the sides then change places.
func (g *graceJoin) joinChunks(pair bucketPair, room int64) error {
	defer g.countOnce(pair)()
	if err := g.chunksOf(leftSide, pair, room); err != nil || !g.out.More() || !g.join.Alone[rightSide] {
		return err
	}
	return g.chunksOf(rightSide, pair, room)
}

func (g *graceJoin) chunksOf(side int, pair bucketPair, room int64) error {
	src := pair[side].open()
	defer src.Close()
	for ended := false; !ended; {
		chunk := &joinInput{task: g.task, memory: g.task.Share, src: src}
		// The next batch may double the table.
		for !chunk.ended && (chunk.rows == 0 || g.join.tableBytes(side, chunk.rows, chunk.bytes) < room/2) {
			if _, err := chunk.read(); err != nil {
				chunk.release()
				return err
			}
		}
		ended, chunk.ended = chunk.ended, true // the rest of src is for later chunks
		if chunk.rows == 0 {
			break
		}
		if err := g.probe(g.join.ofChunk(side), side, chunk, pair); err != nil || !g.out.More() {
			return err
		}
	}
	return nil
}
