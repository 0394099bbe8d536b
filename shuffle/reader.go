package shuffle

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
)

// Reader reads blocks of one exchange, partition after partition. While its caller works on a record, the Reader already reads the next
// blocks from files, and fetches those of other workers. It belongs to one coroutine.
type Reader struct {
	c         *coro.Coroutine
	store     *Store
	producers []Producer
	position               // of the current block
	local     *localBlocks // nil until the first portion is needed
	remote    *remote      // nil until then, and if all outputs are on this machine
	portion   portion      // its frames are those not decoded yet
	rows      int64        // decoded of the current block
	decoder   decoder
	err       error // sticky
	pause     int   // see PauseAt; zero if it reads to the end
	isPaused  bool
}

// position is a block in the order in which blocks are read.
type position struct {
	exchange  int
	partition int
	hi        int // the partition after the last one
	producer  int // an index
}

// advance moves to the next block, of that many producers.
func (p *position) advance(producers int) {
	if p.producer++; p.producer == producers {
		p.producer, p.partition = 0, p.partition+1
	}
}

func (p *position) done() bool { return p.partition >= p.hi }

// lost blames the producer of a portion.
func (p *position) lost(of *portion, err error) error {
	return lost([]string{of.attempt}, p.exchange, of.partition, err)
}

// portion holds consecutive frames of one block. It may have none.
type portion struct {
	attempt   string
	partition int
	frames    []extent.Frame // with offsets in the file, or in the stream of the query
	last      bool           // the block ends here
	rows      int64          // of the whole block
	file      *File          // from which it was read
	from      *origin        // from which it was fetched; for a block in memory, both file and from are nil
}

// errReaderClosed is the error of a Reader after Close.
var errReaderClosed = errors.New("shuffle reader is closed")

// Next returns the next record, and io.EOF after the last one. A record may have rows of several blocks. The caller owns it. Its memory is
// on the Go heap and never reused, so strings in it may be kept. If an output is missing, damaged or truncated, the error is a LostError.
func (r *Reader) Next() (arrow.Record, error) {
	if r.err != nil {
		return nil, r.err
	}
	if r.err = r.fill(); r.err == nil {
		if rec := r.decoder.take(); rec != nil {
			return rec, nil
		}
		if r.isPaused = r.reachesPause() && !r.done(); r.isPaused {
			return nil, io.EOF
		}
		r.err = io.EOF
	}
	r.end()
	return nil, r.err
}

// PauseAt makes Next return io.EOF before a later partition, until the next call. So one Reader serves several runs
// of partitions, whose blocks it requests together and reads ahead.
func (r *Reader) PauseAt(partition int) { r.pause, r.isPaused = partition, false }

// IsPausedAt reports whether the Reader has returned all records before a partition, and can go on from there.
func (r *Reader) IsPausedAt(partition int) bool {
	return r.isPaused && r.err == nil && r.partition == partition
}

func (r *Reader) reachesPause() bool { return r.pause > 0 && r.partition >= r.pause }

// Bytes returns the memory that a Reader needs between its first record and its end, besides prefetches and frames larger than a portion.
func (r *Reader) Bytes() int64 {
	n := int64(mergerBytes + maxFrameBytes) // the last record may be merged or decompressed
	if r.local != nil && r.local.inFiles {
		n += ReadBytes
	}
	if r.remote != nil { // two portions of the current block, and what each stream has fetched when its prefetch was refused
		n += ReadBytes + max(portionBytes, int64(len(r.remote.streams))*minChunkBytes)
	}
	return n
}

// fill decodes frames until a record is complete or nothing is left.
func (r *Reader) fill() error {
	for !r.decoder.full() {
		var err error
		switch p := &r.portion; {
		case len(p.frames) > 0:
			err = r.decode(p.frames[0])
			p.frames = p.frames[1:]
		case p.last && r.rows != p.rows:
			err = r.lost(p, fmt.Errorf("its block has %d rows, %d were written", r.rows, p.rows))
		case p.last:
			r.portion, r.rows = portion{}, 0
			r.advance(len(r.producers))
		case r.done() || r.reachesPause() || len(r.producers) == 0:
			return nil
		default:
			r.portion, err = r.fetch()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch returns the next portion.
func (r *Reader) fetch() (_ portion, err error) {
	if r.local == nil {
		if r.local, err = newLocalBlocks(r.c, r.store, r.producers, r.position); err != nil {
			return portion{}, err
		}
		r.remote = newRemote(r.c, r.store, r.producers, r.exchange, r.partition, r.hi)
	}
	if r.remote == nil {
		return r.local.next()
	}
	if err := r.remote.over(); err != nil {
		return portion{}, err
	}
	if producer := &r.producers[r.producer]; producer.Worker != "" {
		return r.remote.next(producer.workerEpoch())
	}
	r.remote.ahead(0)
	return r.local.next()
}

// decode verifies and decodes a frame. It reads a damaged frame again, from the file or from the other worker: damage in memory or in
// transit may be transient, but damage on the disk is not.
func (r *Reader) decode(f extent.Frame) error {
	p := &r.portion
	rows, err := r.decoder.add(f.Bytes)
	if err != nil && (p.from != nil || p.file != nil) {
		var b []byte
		if b, err = r.again(*p, f); err != nil {
			return err
		}
		rows, err = r.decoder.add(b)
	}
	if err != nil {
		return r.lost(p, err)
	}
	r.rows += int64(rows)
	return nil
}

// again returns an intact copy of a damaged frame.
func (r *Reader) again(p portion, f extent.Frame) ([]byte, error) {
	if p.from != nil {
		return r.remote.fetchAgain(p, f)
	}
	at := r.position
	return coro.Await(r.c, coro.Go(r.c, func() ([]byte, error) {
		b := make([]byte, len(f.Bytes))
		err := p.file.ReadAt(b, f.Offset)
		if err == nil {
			err = frame.Verify(b)
		}
		if err != nil {
			return nil, at.lost(&p, fmt.Errorf("%s: frame at byte %d, read twice: %w", p.file.name, f.Offset, err))
		}
		return b, nil
	}))
}

// Close ends the Reader. Calls that are under way end by themselves and hold nothing.
func (r *Reader) Close() error {
	r.err = errReaderClosed
	r.end()
	return nil
}

// end drops what has been read and not returned.
func (r *Reader) end() {
	if r.remote != nil {
		r.remote.close()
	}
	r.local, r.remote, r.portion, r.decoder = nil, nil, portion{}, decoder{}
}
