package shuffle

import (
	"sync/atomic"
	"time"
)

const (
	// compressByte is what LZ4 takes to compress and decompress a byte, on a slow core.
	compressByte = 3 * time.Nanosecond
	// pieceBytes is how much of a response is timed at once. It spans several of the bursts in which packets arrive.
	pieceBytes = 128 << 10
	// probeEvery is how many bytes are fetched compressed for each one that shows whether the network is still slow.
	probeEvery = 16
	// The limits of a bottleneck's evidence. A slow disk shows itself in rare, long pauses.
	networkEvidence = 6 * time.Millisecond
	diskEvidence    = 400 * time.Millisecond
)

// bottleneck says whether to compress what goes through the network or to the disk. Its evidence is how much longer recent bytes took than
// compressing them would have. It is safe for concurrent use, but may then lose an observation.
type bottleneck struct {
	limit    time.Duration // of evidence, in both directions
	evidence atomic.Int64
	ioWait   atomic.Int64 // its total after the last slow write
}

func (b *bottleneck) slow() bool { return time.Duration(b.evidence.Load()) > b.limit/4 }

func (b *bottleneck) add(d time.Duration) {
	b.evidence.Store(int64(min(max(time.Duration(b.evidence.Load())+d, -b.limit), b.limit)))
}

// received counts a piece of a response. Busy cores delay a response as much as a slow network, but in a few long gaps, after which the
// pieces are there at once. A slow network delays every piece. So one piece counts little, however long it took.
func (b *bottleneck) received(bytes int, took time.Duration, compressed bool) {
	if cost := time.Duration(bytes) * compressByte; compressed {
		b.add(-cost / probeEvery)
	} else {
		b.add(min(took-cost, cost))
	}
}

// wrote counts a write. Busy cores delay writes too, so its time counts only as far as cores have been idle because of a disk.
func (b *bottleneck) wrote(bytes int64, took time.Duration, ioWait func() time.Duration) {
	cost := time.Duration(bytes) * compressByte
	if took > cost+time.Millisecond { // otherwise it is not worth asking
		total := ioWait()
		took = min(took, max(total-time.Duration(b.ioWait.Swap(int64(total))), 0))
	}
	b.add(took - cost)
}
