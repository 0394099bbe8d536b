package shuffle

import (
	"cmp"
	"os"
	"time"

	"fletch/engine/coro"
)

// Config configures a Store.
type Config struct {
	// Dir is where attempts spill what does not fit in memory. The Store creates it if it is missing.
	Dir string
	// MemoryBytes limits the encoded frames in memory, for all outputs and writers together. If it is zero, all frames go to Dir.
	MemoryBytes int64
	// BufferBytes limits the memory in which one writer collects rows before it encodes them. A second limit is an eighth of the minimum
	// that its share guarantees, but at least 256 KiB. Default: 128 KiB for each partition of its largest exchange, from 8 to 32 MiB, and
	// at least 32 KiB for each.
	BufferBytes int64
	// FrameBytes is the size that frames should have, if the buffers allow it. By default, a writer collects 32 KiB for each
	// partition but at least 1 MiB, and cuts frames at 256 KiB.
	FrameBytes int

	// Durable makes committed outputs outlive the Store and its process, so none stays in the process's memory. MemoryBytes then limits the
	// frames that are not committed yet.
	Durable bool
	// Place, if set, returns an empty file for the output of an attempt, which has that many bytes. It returns nil if the output should go
	// to a file in Dir. It is for Durable outputs. It runs on the attempt's coroutine, and the Store owns the file.
	Place func(c *coro.Coroutine, attempt string, bytes int64) (*os.File, error)
	// Find, if set, returns the file of an output on this machine that another Store has written. It returns nil if the file is in Dir or
	// does not exist. It runs on the reading coroutine, and the Store owns the file.
	Find func(c *coro.Coroutine, attempt string) (*os.File, error)
	// Fetch reads outputs of other workers. It may be nil if no Producer has a Worker.
	Fetch Fetcher
	// AheadBytes limits what all Readers together fetch from other workers before they need it. Default: 64 MiB.
	AheadBytes int64
	// TryTimeout limits one attempt to fetch something. Each MiB to be transferred adds a second. Default: 10 s.
	TryTimeout time.Duration
	// RetryTimeout is how long a Reader keeps retrying a failing worker before it considers the worker's outputs lost. Default: 30 s.
	RetryTimeout time.Duration
}

const (
	defaultBufferBytes  = 8 << 20
	partitionBytes      = 32 << 10  // with less, frames are so small that their fixed costs and their index dominate
	roomyPartitionBytes = 128 << 10 // holds a frame's rows, with unused capacity, and the frame
	roomyBufferBytes    = 32 << 20
	minBufferBytes      = 256 << 10
	bufferShare         = 8 // of the minimum that a Writer's share guarantees
	defaultFrameBytes   = 32 << 10
	minFlushBytes       = 1 << 20
	maxFrameBytes       = 1 << 20
	defaultAheadBytes   = 64 << 20
	defaultTryTimeout   = 10 * time.Second
	defaultRetryTimeout = 30 * time.Second
)

func (c *Config) setDefaults() {
	c.AheadBytes = cmp.Or(c.AheadBytes, defaultAheadBytes)
	c.TryTimeout = cmp.Or(c.TryTimeout, defaultTryTimeout)
	c.RetryTimeout = cmp.Or(c.RetryTimeout, defaultRetryTimeout)
}

// bufferBytes returns the size of a Writer's buffers for that many partitions, if its share guarantees sureBytes.
func (c *Config) bufferBytes(partitions int, sureBytes int64) int64 {
	wanted := cmp.Or(c.BufferBytes, max(defaultBufferBytes, min(int64(partitions)*roomyPartitionBytes, roomyBufferBytes), int64(partitions)*partitionBytes))
	return min(wanted, max(sureBytes/bufferShare, minBufferBytes))
}

// frameBytes returns the size from which the fixed costs of a frame don't matter.
func (c *Config) frameBytes() int64 { return int64(cmp.Or(c.FrameBytes, defaultFrameBytes)) }

// longFrameBytes returns about the size at which a partition's rows are cut into several frames.
func (c *Config) longFrameBytes() int64 { return int64(cmp.Or(c.FrameBytes, mergedBytes)) }

// flushBytes returns how many bytes of rows an exchange should collect. With more, the columns would leave the processor's
// cache while their rows are picked.
func (c *Config) flushBytes(partitions int) int64 {
	return max(int64(partitions)*c.frameBytes(), int64(cmp.Or(c.FrameBytes, minFlushBytes)))
}
