package api

import "io"

// chunk is a message with the next portion of something long.
type chunk interface{ GetData() []byte }

// ReadChunks returns a reader for the portions that next returns, after the first bytes.
func ReadChunks[C chunk](first []byte, next func() (C, error)) io.Reader {
	return &chunks[C]{rest: first, next: next}
}

type chunks[C chunk] struct {
	rest []byte
	next func() (C, error)
}

func (r *chunks[C]) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		c, err := r.next()
		if err != nil {
			return 0, err
		}
		r.rest = c.GetData()
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
