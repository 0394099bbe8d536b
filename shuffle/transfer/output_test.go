package transfer

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/coro"
	"fletch/shuffle"
)

func TestCopy(t *testing.T) {
	b := newBench(t, 3000, 1000, shuffle.Config{})
	path := filepath.Join(t.TempDir(), "copy")
	if err := b.client.Copy(t.Context(), b.address(), attempt(0), path); err != nil || !bytes.Equal(mustRead(t, path), mustRead(t, b.path(0))) {
		t.Fatalf("the copy differs: %v", err)
	}
	size := len(mustRead(t, path))
	b.damage(1, size/2)
	b.damage(2, size-1)
	for _, name := range []string{attempt(1), attempt(2), "unknown"} {
		if err := b.client.Copy(t.Context(), b.address(), name, path+name); !errors.As(err, new(*shuffle.GoneError)) {
			t.Errorf("%s: %v, want it to be damaged or missing", name, err)
		}
	}
	cut := newProxy(b, b.address, func(before int, sent []byte) int { return min(len(sent), size/2-before) })
	if err := b.client.Copy(t.Context(), cut.address(), attempt(0), path+"cut"); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("half of a copy: %v", err)
	}
}

// TestReaderFollowsMoves scatters the outputs over new workers again and again while they are read. Each time, the previous workers are gone.
func TestReaderFollowsMoves(t *testing.T) {
	b := newBench(t, 9000, 1000, shuffle.Config{AheadBytes: 1, FrameBytes: 64 << 10}) // so a block takes several requests
	at, servers := producers(b.address()), []*httptest.Server{b.server}
	latest := uint64(1)
	for i := range at {
		at[i].Epoch = latest
	}
	move := func(workers int) {
		gone := servers
		servers = nil
		var standing []uint64
		for w := range workers {
			latest++
			registry := NewRegistry()
			server := httptest.NewServer(NewHandler(registry))
			t.Cleanup(server.Close)
			servers, standing = append(servers, server), append(standing, latest)
			for i := w; i < len(at); i += workers {
				registry.AddPath("job", attempt(i), b.path(i))
				to := shuffle.Producer{Attempt: attempt(i), Worker: server.Listener.Addr().String(), Epoch: latest}
				b.reader.Move(at[i], to)
				at[i] = to
			}
		}
		b.reader.SetEpochs(standing, latest)
		for _, server := range gone {
			server.Close()
		}
	}
	var got []string
	b.run(func(c *coro.Coroutine) error {
		r := b.reader.NewReader(c, slices.Clone(at), 1, lines, 0, benchPartitions)
		defer r.Close()
		for n := 0; ; n++ {
			rec, err := r.Next()
			if err == io.EOF {
				return nil
			} else if err != nil {
				return err
			}
			column := rec.Column(0).(*array.String)
			for i := range column.Len() {
				got = append(got, column.Value(i))
			}
			move(1 + n%3)
		}
	})
	if !slices.Equal(got, b.want) {
		t.Errorf("%d rows came back, %d were written, and they are not the same", len(got), len(b.want))
	}
}

// TestLargeBlocksTakeFewRequests reads without memory for prefetching, as a reader of a thousand workers does.
func TestLargeBlocksTakeFewRequests(t *testing.T) {
	b := newBench(t, 3000, 1000, shuffle.Config{AheadBytes: 1, FrameBytes: 8 << 10})
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		b.server.Config.Handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	if err := b.read(server.Listener.Addr().String()); err != nil || requests.Load() > 2*benchAttempts*benchPartitions {
		t.Errorf("%d requests: %v", requests.Load(), err)
	}
}
