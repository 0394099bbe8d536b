package shuffle

import (
	"context"
	"fmt"
	"io"
	"strings"
)

// Producer names the output of an attempt and the worker that holds it.
type Producer struct {
	Attempt string
	Worker  string // host:port of its shuffle service; empty for an output on this machine
	Epoch   uint64 // the worker's epoch in which it holds the output: see Store.SetEpochs; zero never ends
}

// Fetcher asks other workers for outputs of this Store's job. Each method makes one try, blocks, ends with its context and is safe for
// concurrent use. An error is a *GoneError, a *RefusedError, or transient.
type Fetcher interface {
	// Fetch returns what q names and its length, which is known before the first byte arrives.
	Fetch(ctx context.Context, worker string, q Query) (io.ReadCloser, int64, error)
	// Verify asks a worker to check its copy of a block. It returns nil if the copy is intact.
	Verify(ctx context.Context, worker string, exchange, partition int, attempt string) error
}

// Query names a part of a stream of blocks: for each partition from Lo to Hi-1, the blocks of the attempts in their order.
// A block is a header, and then its extents as in the file. The header is little-endian:
//
//	"FLBK", length of the body (32 bits), CRC32C of the body, CRC32C of these 12 bytes
//	body, padded to a multiple of 8 bytes: length of the attempt's name, the name, exchange, partition, number of extents
//	  for each extent: rows, number of frames, the length of each frame
type Query struct {
	Exchange, Lo, Hi int
	Attempts         []string
	Offset           int64
	Limit            int64 // bytes; the part ends with the first whole unit that reaches it
	Compress         bool  // on the way, if the worker can; offsets and lengths are those without compression
}

// GoneError means that a worker does not have outputs, or that they are damaged.
type GoneError struct {
	Attempts []string
	Reason   string
}

func (e *GoneError) Error() string {
	return fmt.Sprintf("%s: %s", strings.Join(e.Attempts, ", "), e.Reason)
}

// RefusedError means that a worker will not answer a query, however often it is repeated.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return "refused: " + e.Reason }
