package object_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/test/seed"
)

// cutter is a store that cuts some of its answers.
type cutter struct {
	*objecttest.Memory
	mu  sync.Mutex
	cut func() (after int64) // a negative one: the answer is complete
}

func (c *cutter) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	body, err := c.Memory.Get(ctx, key, version, offset, length)
	c.mu.Lock()
	defer c.mu.Unlock()
	after := c.cut()
	if err != nil || after < 0 {
		return body, err
	}
	return io.NopCloser(io.LimitReader(body, after)), nil
}

// TestCutAnswers reads a store that cuts many of its answers.
func TestCutAnswers(t *testing.T) {
	r := seed.Rand(t)
	c := &cutter{Memory: new(objecttest.Memory), cut: func() int64 {
		if r.IntN(2) == 0 {
			return -1
		}
		return r.Int64N(3 << 20)
	}}
	content := string(noise(rand.New(rand.NewPCG(1, 1)), 20<<20))
	put(t, c.Memory, "x", content)
	in := rangeOf(t, serve(c)+"x")
	synctest.Test(t, func(t *testing.T) {
		f, err := provider.OpenRange(t.Context(), in)
		must(t, err)
		text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		if err != nil || string(text) != content {
			t.Errorf("read %d bytes, %v", len(text), err)
		}
		must(t, f.Close())
	})

	// A store that never sends more than a few bytes.
	c.cut = func() int64 { return 5 }
	synctest.Test(t, func(t *testing.T) {
		f, err := provider.OpenRange(t.Context(), in)
		must(t, err)
		begin := time.Now()
		_, err = f.ReadAt(make([]byte, 1000), 0)
		faulttest.Want(t, err, fault.Retryable, "too early")
		if took := time.Since(begin); took < 30*time.Second || took > 2*time.Minute {
			t.Errorf("it gave up after %v", took)
		}
		must(t, f.Close())
	})
}

// TestCancelRead cancels a task while the store only sends empty answers.
func TestCancelRead(t *testing.T) {
	c := &cutter{Memory: new(objecttest.Memory), cut: func() int64 { return 0 }}
	put(t, c.Memory, "x", "text")
	in := rangeOf(t, serve(c)+"x")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f, err := provider.OpenRange(ctx, in)
		must(t, err)
		time.AfterFunc(time.Second, cancel)
		if _, err = f.ReadAt(make([]byte, 4), 0); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		must(t, f.Close())
	})
}

// TestClientAgain opens a bucket again after an error that has passed.
func TestClientAgain(t *testing.T) {
	m := new(objecttest.Memory)
	put(t, m, "x", "text")
	failed := false
	scheme := fmt.Sprint("late", schemes.Add(1))
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) {
		if !failed {
			failed = true
			return nil, errors.New("no credentials yet")
		}
		return m, nil
	})
	if _, err := listing.Splits(t.Context(), []string{scheme + "://bucket/x"}); err == nil {
		t.Error("no error")
	}
	_, err := listing.Splits(t.Context(), []string{scheme + "://bucket/x"})
	must(t, err)
}

// TestClosedConnection reads from a store that closes its connections every time. That must not look like the end of the file.
func TestClosedConnection(t *testing.T) {
	for _, closed := range []error{io.EOF, io.ErrUnexpectedEOF} {
		m := new(objecttest.Memory)
		put(t, m, "x", "text")
		in := rangeOf(t, serve(m)+"x")
		m.Fail = func(string, string) error { return fault.OfMachine(fmt.Errorf("%w: %w", errBroken, closed)) }
		f, err := provider.OpenRange(t.Context(), in)
		must(t, err)
		if _, err = f.ReadAt(make([]byte, 4), 0); errors.Is(err, closed) || !errors.Is(err, errBroken) || !fault.IsOfMachine(err) {
			t.Errorf("the error is %#v", err)
		}
		must(t, f.Close())
	}
}
