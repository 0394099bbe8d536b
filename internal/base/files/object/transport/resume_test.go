package transport_test

import (
	"context"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/transport"
	"fletch/internal/base/plan"
)

// ranges is an object.Getter that notes the offsets of its requests.
type ranges struct {
	http.RoundTripper
	offsets []int64
}

func (g *ranges) Get(ctx context.Context, _, _ string, offset, _ int64) (io.ReadCloser, error) {
	g.offsets = append(g.offsets, offset)
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1/", nil)
	if err != nil {
		return nil, err
	}
	r.Close = true
	response, err := g.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// TestResumeStalled reads a file whose first response stops in the middle.
func TestResumeStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &ranges{RoundTripper: transport.NewServer(t, func(ctx context.Context, number int64, w io.Writer) {
			rest := map[int64]string{1: "6\r\n\r\nabc", 2: "3\r\n\r\ndef"}[number]
			io.WriteString(w, "HTTP/1.1 206 Partial Content\r\nContent-Length: "+rest)
			<-ctx.Done()
		})}
		f := object.ReadAhead(t.Context(), g, "", plan.FileRange{Length: 6, Size: 6})
		began, text := time.Now(), make([]byte, 6)
		_, err := f.ReadAt(text, 0)
		if f.Close(); err != nil || string(text) != "abcdef" || time.Since(began) > 2*time.Second || len(g.offsets) != 2 || g.offsets[1] != 3 {
			t.Errorf("%q after %v, by requests at %v: %v", text, time.Since(began), g.offsets, err)
		}
	})
}
