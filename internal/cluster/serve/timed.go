package serve

import (
	"net/http"
	"slices"
	"time"
)

// TimedWriter writes a long reply. It aborts the reply if the client does not read a portion within the limit.
type TimedWriter struct {
	http.ResponseWriter
	control *http.ResponseController
	limit   time.Duration
}

// NewTimedWriter returns a writer for a reply, which may take as long as the client reads.
func NewTimedWriter(w http.ResponseWriter, limit time.Duration) TimedWriter {
	return TimedWriter{w, http.NewResponseController(w), limit}
}

// timedPortion is how many bytes the client has to read within the limit.
const timedPortion = 64 << 10

func (t TimedWriter) Write(p []byte) (written int, err error) {
	for portion := range slices.Chunk(p, timedPortion) {
		if err := t.control.SetWriteDeadline(time.Now().Add(t.limit)); err != nil {
			return written, err
		}
		n, err := t.ResponseWriter.Write(portion)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// Flush sends what was written so far.
func (t TimedWriter) Flush() error {
	if err := t.control.SetWriteDeadline(time.Now().Add(t.limit)); err != nil {
		return err
	}
	return t.control.Flush()
}

// FlushError is for http.ResponseController, with which proxies flush.
func (t TimedWriter) FlushError() error { return t.Flush() }
