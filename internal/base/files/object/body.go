package object

import (
	"errors"
	"fmt"
	"io"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/object/retry"
)

const (
	// maxTruncations is how many bodies in a row may end too early, each after few bytes.
	maxTruncations = 10
	// maxStalls is how many of them the transport may end because they are slow. A slow network must not use up the rest.
	maxStalls = 3
	// minProgressBytes is how much a body must deliver to count as progress.
	minProgressBytes = 64 << 10
	// firstPause and longestPause bound the backoff between these bodies. Together the pauses last at least 40 seconds.
	firstPause   = 200 * time.Millisecond
	longestPause = 20 * time.Second
)

// body reads a part of a file. If the store ends too early, it continues there.
type body struct {
	source  *source
	at, end int64

	open        io.ReadCloser // nil: the next read sends a request
	got         int64         // since the last truncation
	truncations int           // in a row, each after few bytes
	pauses      backoff.Backoff
}

func (f *source) body(at, end int64) *body {
	return &body{source: f, at: at, end: end, pauses: backoff.Backoff{First: firstPause, Max: longestPause}}
}

func (b *body) Read(p []byte) (int, error) {
	for b.at < b.end {
		if b.open == nil {
			s, ctx := b.source, b.source.ctx
			if b.truncations < maxStalls {
				ctx = retry.Resumable(ctx)
			}
			open, err := s.client.Get(ctx, s.key, s.version, b.at, b.end-b.at)
			if err != nil {
				return 0, s.explain(err)
			}
			b.open = open
		}
		n, err := b.open.Read(p[:min(int64(len(p)), b.end-b.at)])
		b.at += int64(n)
		b.got += int64(n)
		if b.at == b.end || err != nil {
			b.close()
		}
		if errors.Is(err, ErrDamaged) { // which may be any of the bytes so far
			return 0, err
		}
		if n > 0 {
			return n, nil
		}
		if err != nil {
			if err := b.pause(err); err != nil {
				return 0, err
			}
		}
	}
	return 0, io.EOF
}

// pause waits before the next request. It returns an error if there should be none.
func (b *body) pause(why error) error {
	if b.got >= minProgressBytes {
		b.truncations = 0
		b.pauses.Reset()
	}
	b.got = 0
	if b.truncations++; b.truncations > maxTruncations {
		if errors.Is(why, io.EOF) {
			why = io.ErrUnexpectedEOF
		}
		return fmt.Errorf("the store ended its response too early %d times, last at byte %d of %d: %w", maxTruncations, b.at, b.source.in.Size, why)
	}
	return b.pauses.Wait(b.source.ctx)
}

// close ends the request.
func (b *body) close() {
	if b.open != nil {
		b.open.Close() //nolint:errcheck // what was read is complete, or is read again
		b.open = nil
	}
}
