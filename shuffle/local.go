package shuffle

import (
	"fmt"

	"fletch/engine/coro"
	"fletch/internal/base/data/extent"
)

const (
	// portionBytes is how much of the blocks in files is read at once.
	portionBytes = 1 << 20
	// ReadBytes is the memory that a Reader takes for blocks in files: what it has read, and what it reads meanwhile.
	ReadBytes = 2 * portionBytes
)

// localBlocks is what a Reader reads on this machine. It belongs to the Reader's coroutine.
type localBlocks struct {
	c        *coro.Coroutine
	portions []portion
	ahead    *coro.Future[[]portion] // the pending call of scan.next
	scan     *localScan              // while ahead is not nil, it belongs to that call
	inFiles  bool                    // some outputs are, so scan.next may block
}

// newLocalBlocks looks up the outputs of those producers that are on this machine. The position is at the start of a partition.
func newLocalBlocks(c *coro.Coroutine, s *Store, producers []Producer, at position) (*localBlocks, error) {
	l := &localBlocks{c: c, scan: &localScan{position: at}}
	l.scan.attempts, l.scan.outputs = s.outputsOf(producers)
	for i, out := range l.scan.outputs {
		if attempt := l.scan.attempts[i]; out == nil {
			var err error
			if out, err = s.find(c, attempt); err != nil {
				return nil, err
			}
			if out == nil {
				return nil, lost([]string{attempt}, at.exchange, at.partition, errNoOutput)
			}
			l.scan.outputs[i] = out
		}
		l.inFiles = l.inFiles || out.file != nil
	}
	return l, nil
}

// next returns the next portion.
func (l *localBlocks) next() (_ portion, err error) {
	if len(l.portions) == 0 {
		if l.portions, err = l.read(); err != nil {
			return portion{}, err
		}
	}
	p := l.portions[0]
	l.portions = l.portions[1:]
	return p, nil
}

// read returns the next portions and requests those after them.
func (l *localBlocks) read() ([]portion, error) {
	if !l.inFiles {
		return l.scan.next()
	}
	if l.ahead == nil {
		l.ahead = coro.Go(l.c, l.scan.next)
	}
	portions, err := coro.Await(l.c, l.ahead)
	if err != nil {
		return nil, err
	}
	if l.ahead = nil; !l.scan.done() {
		l.ahead = coro.Go(l.c, l.scan.next)
	}
	return portions, nil
}

// localScan reads blocks on this machine in the Reader's order. A file is open only during a call, so a Reader can be abandoned at any moment.
type localScan struct {
	position
	attempts []string
	outputs  []*output     // of attempts
	left     extent.Cursor // of the current block, if that is in a file and has been begun
	rows     int64         // of that block
	reads    Reads
	expected int // portions of the next call
}

// next returns at least one portion: those of up to MaxBlocks blocks, with up to portionBytes from files. An error is a LostError or one of
// this process.
func (s *localScan) next() ([]portion, error) {
	portions, sections := make([]portion, 0, s.expected), make([][]extent.Section, 0, s.expected)
	for used, more := 0, true; more && !s.done() && len(portions) < MaxBlocks; {
		p, err := s.open()
		if err != nil {
			return nil, s.lost(&p, err)
		}
		taken, length := s.left.Take(used)
		for _, section := range taken {
			s.reads.Add(p.file, section.Bytes, section.Offset)
		}
		if p.last = s.left.Done(); p.last {
			s.advance(len(s.outputs))
		}
		portions, sections = append(portions, p), append(sections, taken)
		used, more = used+length, p.last
	}
	s.expected = len(portions)
	failed, err := s.reads.Do()
	for i := range portions {
		switch p := &portions[i]; {
		case len(sections[i]) == 0:
		case p.file == failed:
			return nil, s.lost(p, err)
		case failed == nil:
			if p.frames, err = extent.Frames(sections[i], p.file.ReadAt); err != nil {
				return nil, s.lost(p, fmt.Errorf("%s: %w", p.file.name, err))
			}
		}
	}
	return portions, nil
}

// open returns a portion of the current block, and begins that if necessary. Of a block in memory, the portion has all frames.
func (s *localScan) open() (portion, error) {
	out := s.outputs[s.producer]
	p := portion{attempt: s.attempts[s.producer], partition: s.partition, file: out.file}
	switch {
	case out.file == nil:
		block, err := out.block(s.exchange, s.partition)
		p.rows, p.frames = block.rows, make([]extent.Frame, len(block.frames))
		for i, f := range block.frames {
			p.frames[i].Bytes = f
		}
		return p, err
	case s.left.Done():
		extents, err := out.file.extents(s.exchange, s.partition)
		if err != nil {
			return p, err
		}
		s.left, s.rows = extent.NewCursor(extents, portionBytes), 0
		for _, e := range extents {
			s.rows += e.Rows
		}
	}
	p.rows = s.rows
	return p, nil
}
