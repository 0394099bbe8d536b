package shuffle

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch/frame"
	"fletch/engine/coro"
	"fletch/shuffle/extent"
)

// Reader reads blocks of one exchange, partition after partition. While its caller works on a portion of a file, the Reader already fetches
// the next portion, and portions from several other workers. It belongs to one coroutine.
type Reader struct {
	c       *coro.Coroutine
	schema  *arrow.Schema
	iter    blockIterator         // while ahead is not nil, it may use and change what iter points to
	ahead   *coro.Future[portion] // the pending call of iter.next
	remote  *remote               // nil if all outputs are on this machine
	portion portion               // its frames are those not returned yet
	rows    int64                 // read of the current block
	err     error                 // sticky
}

// errReaderClosed is the error of a Reader after Close.
var errReaderClosed = errors.New("shuffle reader is closed")

// Next returns the next record, and io.EOF after the last one. The caller owns the record. Its memory is on the Go heap and never reused,
// so strings in it may be kept. If an output is missing, damaged or truncated, the error is a LostError.
func (r *Reader) Next() (arrow.Record, error) {
	if r.err != nil {
		return nil, r.err
	}
	rec, err := r.next()
	if r.err = err; err != nil {
		r.end()
	}
	return rec, err
}

func (r *Reader) next() (arrow.Record, error) {
	for len(r.portion.frames) == 0 {
		if err := r.check(); err != nil {
			return nil, err
		}
		var err error
		if r.portion, err = r.fetch(); err != nil {
			return nil, err
		}
	}
	f := r.portion.frames[0]
	r.portion.frames = r.portion.frames[1:]
	rec, err := r.decode(f)
	if err != nil {
		return nil, err
	}
	r.rows += rec.NumRows()
	return rec, nil
}

// check counts the rows of a block whose last portion has been read.
func (r *Reader) check() error {
	if !r.portion.last {
		return nil
	}
	if r.rows != r.portion.rows {
		return r.iter.lost(r.portion, fmt.Errorf("its block has %d rows, %d were written", r.rows, r.portion.rows))
	}
	r.rows = 0
	return nil
}

// fetch returns the next portion and requests the one after it.
func (r *Reader) fetch() (portion, error) {
	if r.remote != nil {
		if err := r.remote.over(); err != nil {
			return portion{}, err
		}
	}
	if r.ahead == nil {
		if producer, ok := r.iter.at(); ok && producer.Worker != "" {
			return r.fetchRemote(producer.workerEpoch())
		} else if ok {
			if err := r.iter.store.find(r.c, producer.Attempt); err != nil {
				return portion{}, err
			}
		}
		if r.remote != nil {
			r.remote.ahead(0)
		}
		if !r.iter.needsIO() {
			return r.iter.next()
		}
		r.ahead = coro.Go(r.c, r.iter.next)
	}
	p, err := coro.Await(r.c, r.ahead)
	if err != nil {
		return portion{}, err
	}
	r.ahead = nil
	if r.iter.needsIO() {
		r.ahead = coro.Go(r.c, r.iter.next)
	}
	return p, nil
}

func (r *Reader) fetchRemote(from workerEpoch) (portion, error) {
	p, err := r.remote.next(from)
	if err != nil {
		return portion{}, err
	}
	if p.last {
		r.iter.advance()
	}
	return p, nil
}

// decode verifies and decodes a frame. It reads a damaged frame again, from the file or from the other worker: damage in memory or in
// transit may be transient, but damage on the disk is not.
func (r *Reader) decode(f extent.Frame) (arrow.Record, error) {
	rec, err := frame.Decode(f.Bytes, r.schema)
	if err == nil {
		return rec, nil
	}
	p := r.portion
	switch {
	case p.from != nil:
		return r.remote.decodeAgain(p, f, r.schema)
	case p.file == nil:
		return nil, r.iter.lost(p, err)
	}
	return coro.Await(r.c, coro.Go(r.c, func() (arrow.Record, error) {
		var rec arrow.Record
		b := make([]byte, len(f.Bytes))
		err := p.file.ReadAt(b, f.Offset)
		if err == nil {
			rec, err = frame.Decode(b, r.schema)
		}
		if err != nil {
			return nil, r.iter.lost(p, fmt.Errorf("%s: frame at byte %d, read twice: %w", p.file.name, f.Offset, err))
		}
		return rec, nil
	}))
}

// Close ends the Reader. Calls that are under way end by themselves and hold nothing.
func (r *Reader) Close() error {
	r.err = errReaderClosed
	r.end()
	return nil
}

// end releases what is no longer needed.
func (r *Reader) end() {
	r.portion = portion{}
	if r.remote != nil {
		r.remote.close()
	}
}
