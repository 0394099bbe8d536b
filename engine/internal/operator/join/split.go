package join

import (
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

const (
	// joinBuckets is how many buckets a split makes. With that many, one split is enough for a partition of the usual size in the
	// least memory. Each spill writes a run for each, so more of them would make the runs small.
	joinBuckets = 1 << bucketBits
	bucketBits  = 6
	// lookupBuckets is how many of them a lookup uses, which spills less at a time.
	lookupBuckets = 16
	// hotBucket follows the others after all splits but the first.
	hotBucket = joinBuckets
)

// bucketing says to which bucket a key belongs.
type bucketing struct {
	level int    // the number of splits before this one
	hot   uint64 // the hash of the keys of hotBucket, unless level is zero
	// partitions is the number of partitions of the other input, if each bucket is to match a range of them: see first.
	partitions int
}

// of returns the bucket of a hash.
func (by *bucketing) of(hash uint64, use hashtable.Use) uint32 {
	switch {
	case by.partitions > 0:
		return batch.Partition(hash, by.partitions) * lookupBuckets / uint32(by.partitions)
	case hash == by.hot && by.level > 0:
		return hotBucket
	default:
		return uint32(use.Rank(hash) >> (64 - bucketBits))
	}
}

// first returns the first partition whose keys belong to a bucket or to a later one.
func (by *bucketing) first(bucket int) int {
	return (bucket*by.partitions + lookupBuckets - 1) / lookupBuckets
}

// joinBucket is the spilled records of one input of a join that belong to one bucket.
type joinBucket struct {
	runs        []exec.Run
	rows, bytes int64
	readBytes   int64 // the memory for reading any one run
	// common is the hash that most records have, if there is one (Boyer, Moore: MJRTY, a Fast Majority Vote Algorithm, 1981).
	common uint64
	votes  int64
}

// joinBucketSet is one input of a join, by bucket.
type joinBucketSet [joinBuckets + 1]joinBucket

// joinSplitter adds batches to buckets. Its owner takes the memory for what it holds, and calls spill when that is used up.
type joinSplitter struct {
	task  *exec.Task
	to    *joinBucketSet
	by    bucketing
	held  *spill.Buckets
	bytes int64 // of held

	keyer   *keyed.Keyer
	keyless uint64 // records
	decoder *batch.RowDecoder
	recs    layout.Values
	keys    batch.Vector
	numbers []uint32 // the bucket of each row of a batch
}

func newJoinSplitter(t *exec.Task, in *keyed.Side, by bucketing, to *joinBucketSet) (*joinSplitter, error) {
	typ := in.Type
	held, err := spill.NewBuckets(t, typ.Codec().Schema(), spill.RunBatchBytes)
	return &joinSplitter{task: t, to: to, by: by, held: held, keyer: in.NewKeyer(), decoder: typ.Codec().NewDecoder(), recs: typ.Make(exec.VectorRows)}, err
}

// add retains a batch, and spills if it then holds room bytes.
func (s *joinSplitter) add(rec arrow.Record, room int64) error {
	if err := s.decoder.Reset(rec); err != nil {
		return s.task.Blame(err, nil)
	}
	s.numbers = s.numbers[:0]
	use := hashtable.Of(-2 - s.by.level) // of no node, so that the keys of a bucket do not cluster in any table
	for from := 0; from < s.decoder.Len(); from += exec.VectorRows {
		s.task.Advance()
		n := min(exec.VectorRows, s.decoder.Len()-from)
		s.decoder.Read(s.recs.First, from, n)
		s.keyer.Normalise(&s.keys, s.recs.First, n)
		for i := range s.keys.Words {
			hash := s.keys.Words[i].Hash
			if !s.keyer.Side.HasKey(s.recs.At(i)) { // any bucket will do, and in one they would meet each other a chunk at a time
				s.keyless++
				hash = hashtable.Combining.Rank(s.keyless)
			}
			number := s.by.of(hash, use)
			s.to[number].vote(hash)
			s.numbers = append(s.numbers, number)
		}
	}
	s.keyer.Side.Type.ClearShort(s.recs.First, s.decoder.Len())
	s.bytes += spill.BucketBytes(rec, len(s.to))
	if err := s.held.Add(rec, s.numbers, len(s.to)); err != nil || s.bytes < room {
		return err
	}
	return s.spill()
}

func (b *joinBucket) vote(hash uint64) {
	switch {
	case b.votes == 0:
		b.common, b.votes = hash, 1
	case b.common == hash:
		b.votes++
	default:
		b.votes--
	}
}

// spill writes a run for each bucket that has rows in memory, and releases these.
func (s *joinSplitter) spill() error {
	for number := range s.to {
		b := &s.to[number]
		var w exec.SpillWriter
		err := s.held.Each(number, func(rec arrow.Record) (err error) {
			if w == nil {
				if w, err = s.task.Spill.Create(s.held.Schema); err != nil {
					return err
				}
			}
			b.rows, b.bytes = b.rows+rec.NumRows(), b.bytes+batch.SizeOf(rec)
			return w.Write(rec)
		})
		if err != nil {
			return err
		}
		if w == nil {
			continue
		}
		run, err := w.Close()
		if err != nil {
			return err
		}
		b.runs, b.readBytes = append(b.runs, run), max(b.readBytes, run.ReadBytes())
	}
	s.held.Clear()
	s.bytes = 0
	return nil
}

// drop deletes the bucket's runs.
func (b *joinBucket) drop() {
	for _, run := range b.runs {
		run.Drop()
	}
	b.runs = nil
}

// open returns the records of the bucket.
func (b *joinBucket) open() exec.Source { return &bucketSource{left: b.runs} }

// bucketSource reads runs one after another.
type bucketSource struct {
	left []exec.Run
	src  exec.Source // nil between two runs
}

func (s *bucketSource) Next() (rec arrow.Record, err error) {
	for {
		if s.src == nil {
			if len(s.left) == 0 {
				return nil, io.EOF
			}
			if s.src, err = spill.Open(s.left[0]); err != nil {
				return nil, err
			}
			s.left = s.left[1:]
		}
		if rec, err = s.src.Next(); err != io.EOF { //nolint:errorlint // a wrapped io.EOF is damage, not the end of the input
			return rec, err
		}
		s.Close() //nolint:errcheck // it returns nil
	}
}

// Position returns nothing, as the order of spilled records has no meaning.
func (s *bucketSource) Position(int) string { return "" }

// Close ignores an error of the run: everything that was wanted of it has been read.
func (s *bucketSource) Close() error {
	if s.src != nil {
		s.src.Close() //nolint:errcheck // see above
		s.src = nil
	}
	return nil
}
