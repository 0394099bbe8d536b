package https

import (
	"bytes"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/object/retry"
)

// slow is a server without a network. It needs a long time for each answer, and cuts the first one.
type slow struct {
	content []byte
	answers int
}

func (s *slow) RoundTrip(*http.Request) (*http.Response, error) {
	s.answers++
	body := io.Reader(bytes.NewReader(s.content))
	if s.answers == 1 {
		body = io.MultiReader(bytes.NewReader(s.content[:len(s.content)/2]), late{})
	}
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Etag": {`"1"`}}, ContentLength: int64(len(s.content)), Body: io.NopCloser(body),
	}, nil
}

// late is a connection that is cut after a long time.
type late struct{}

func (late) Read([]byte) (int, error) {
	time.Sleep(2 * retry.MaxElapsed)
	return 0, io.ErrUnexpectedEOF
}

// TestLongDownload reads the end of a file first, as some formats do. The server sends the file only as a whole, and is cut off late.
func TestLongDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &slow{content: make([]byte, 4<<20)}
		before := web.Transport
		web.Transport = s
		defer func() { web.Transport = before }()
		f, err := newWhole(t.Context(), "http://127.0.0.1/x", version{true, int64(len(s.content)), "ETag", `"1"`})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.ReadAt(make([]byte, 10), f.Size()-10); err != nil || s.answers != 2 {
			t.Errorf("%d answers, %v", s.answers, err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
}
