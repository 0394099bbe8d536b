package shuffle

import (
	"io"

	"fletch/shuffle/extent"
)

// portion holds consecutive frames of one block.
type portion struct {
	attempt   string
	partition int
	frames    []extent.Frame // with offsets in the file, or in the stream of the query
	last      bool           // the block ends here
	rows      int64          // of the whole block
	file      *File          // from which it was read
	from      *stream        // from which it was fetched; for a block in memory, both file and from are nil
	query     Query          // that fetched it
	holder    string         // the worker that answered
}

// blockIterator iterates over the blocks of a Reader in order, one portion at a time, and reads those on this machine. One goroutine at a time
// uses it: the one that runs the coroutine, or an I/O goroutine that reads ahead.
type blockIterator struct {
	store     *Store
	producers []Producer
	exchange  int
	partition int // of the next block
	hi        int
	producer  int        // of the next block, an index of producers
	rest      *fileBlock // of the current block, nil if nothing is left
}

// at returns the producer of the next portion, if there is one.
func (w *blockIterator) at() (Producer, bool) {
	if w.rest != nil || w.done() {
		return Producer{}, false
	}
	return w.producers[w.producer], true
}

// advance moves to the next block.
func (w *blockIterator) advance() {
	if w.producer++; w.producer == len(w.producers) {
		w.producer, w.partition = 0, w.partition+1
	}
}

// next returns the next portion, which may have no frame, and io.EOF after the last one. An error is a LostError or one of this process.
func (w *blockIterator) next() (portion, error) {
	if w.rest != nil {
		return w.read()
	}
	if w.done() {
		return portion{}, io.EOF
	}
	p := portion{attempt: w.producers[w.producer].Attempt, partition: w.partition, last: true}
	w.advance()
	out := w.store.output(p.attempt)
	switch {
	case out == nil:
		return portion{}, w.lost(p, errNoOutput)
	case out.file != nil:
		return w.open(p, out.file)
	}
	block, err := out.block(w.exchange, p.partition)
	if err != nil {
		return portion{}, w.lost(p, err)
	}
	p.rows = block.rows
	p.frames = make([]extent.Frame, len(block.frames))
	for i, f := range block.frames {
		p.frames[i].Bytes = f
	}
	return p, nil
}

// needsIO reports whether the following call of next may block.
func (w *blockIterator) needsIO() bool {
	if w.rest != nil {
		return true
	}
	p, ok := w.at()
	if !ok || p.Worker != "" {
		return false
	}
	out := w.store.output(p.Attempt)
	return out != nil && out.file != nil
}

func (w *blockIterator) done() bool { return w.partition >= w.hi || len(w.producers) == 0 }

// open begins a block in a file and returns its first portion.
func (w *blockIterator) open(p portion, file *File) (portion, error) {
	index, err := file.loadIndex()
	if err != nil {
		return portion{}, w.lost(p, err)
	}
	extents, err := index.partition(w.exchange, p.partition)
	if err != nil {
		return portion{}, w.lost(p, err)
	}
	if len(extents) == 0 {
		return p, nil
	}
	w.rest = newFileBlock(file, p.partition, extents)
	return w.read()
}

// read returns the next portion of the current block.
func (w *blockIterator) read() (portion, error) {
	b := w.rest
	p := portion{attempt: b.file.attempt, partition: b.partition, file: b.file, rows: b.rows}
	var err error
	if p.frames, err = b.read(); err != nil {
		return portion{}, w.lost(p, err)
	}
	if p.last = b.left.Done(); p.last {
		w.rest = nil
	}
	return p, nil
}

func (w *blockIterator) lost(p portion, err error) error {
	return lost([]string{p.attempt}, w.exchange, p.partition, err)
}
