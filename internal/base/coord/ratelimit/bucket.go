package ratelimit

import "time"

// The Arbiter's memory is capped, because a job's code can send anything. A job at its cap slows down only itself.
const (
	maxBuckets    = 1 << 20
	maxJobBuckets = maxBuckets / 4
	// pauseSize is how many buckets a paused one counts as, because every process keeps a copy of the pause.
	pauseSize = 16
)

// bucket is the state of a Bucket. It is dropped once its times have passed. All times are ages of the Arbiter.
type bucket struct {
	entry[bucket] // in buckets.due; the rank is the Bucket

	waiting ordered[request] // the requests that it blocks, the oldest first
	free    time.Duration    // when the cost of its calls is paid; zero before the first grant
	paused  time.Duration    // until when

	// The latest grant.
	lastID, lastRank uint64
	lastStart        time.Duration

	job  string // whose cap it counts against
	size int
}

// admits returns the earliest start of a request. If the latest grant was for the same ID, it came too late or was lost. Its cost is not
// paid twice, which matters if it is a minute.
func (b *bucket) admits(id uint64, cost time.Duration) time.Duration {
	switch {
	case cost <= 0:
		return b.paused
	case id == b.lastID:
		return max(b.paused, b.lastStart)
	}
	return max(b.paused, b.free)
}

// buckets holds the buckets that are in use.
type buckets struct {
	all   map[Bucket]*bucket
	due   ordered[bucket]
	sizes map[string]int // by job
	size  int
}

func (t *buckets) hasRoom(job string, size int) bool {
	return size == 0 || t.size+size <= maxBuckets && t.sizes[job]+size <= maxJobBuckets
}

// use returns a bucket, which counts with at least the given size from now on. The caller must schedule it.
func (t *buckets) use(id Bucket, job string, size int) *bucket {
	b := t.all[id]
	if b == nil {
		b = &bucket{}
		b.value, b.rank, t.all[id] = b, uint64(id), b
	}
	if b.size < size {
		t.count(b.job, -b.size)
		b.job, b.size = job, size
		t.count(job, size)
	}
	return b
}

func (t *buckets) count(job string, size int) {
	t.size += size
	if t.sizes[job] += size; t.sizes[job] == 0 {
		delete(t.sizes, job)
	}
}

// schedule sets when a bucket is due: when a request can start, or else when it can be dropped. Due times are compared with the horizon,
// which is up to LookAhead ahead.
func (t *buckets) schedule(b *bucket) {
	at := max(b.free, b.paused)
	if len(b.waiting) == 0 {
		at += LookAhead
	}
	b.move(&t.due, at)
}

func (t *buckets) drop(b *bucket) {
	b.remove()
	delete(t.all, Bucket(b.rank))
	t.count(b.job, -b.size)
}
