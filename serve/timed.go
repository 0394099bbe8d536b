package serve

import (
	"io"
	"net/http"
	"slices"
	"time"
)

// TimedWriter writes a long reply. It aborts the reply if the client does not read a portion within the limit.
type TimedWriter struct {
	w       io.Writer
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
		n, err := t.w.Write(portion)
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

// TimedReply returns a reply that is aborted if the client does not read a portion within the limit. It is for handlers that copy a long reply, such as
// proxies.
func TimedReply(w http.ResponseWriter, limit time.Duration) http.ResponseWriter {
	return timedReply{w, NewTimedWriter(w, limit)}
}

type timedReply struct {
	http.ResponseWriter
	out TimedWriter
}

func (r timedReply) Write(p []byte) (int, error) { return r.out.Write(p) }

// FlushError is for http.ResponseController.
func (r timedReply) FlushError() error { return r.out.Flush() }
