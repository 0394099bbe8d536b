package object_test

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// absent is a store that has never answered this process, and does not until it is back.
type absent struct {
	*objecttest.Memory
	back atomic.Pointer[time.Time]
}

func (a *absent) reach(ctx context.Context) error {
	return retry.Do(ctx, "s3://bucket", func(context.Context) error {
		if back := a.back.Load(); back != nil && time.Now().Before(*back) {
			return transport.Connection(retry.NeverReached(ctx, &net.DNSError{IsNotFound: true}))
		}
		return nil
	})
}

func (a *absent) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	if err := a.reach(ctx); err != nil {
		return nil, err
	}
	return a.Memory.Get(ctx, key, version, offset, length)
}

func (a *absent) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	if err := a.reach(ctx); err != nil {
		return "", err
	}
	return a.Memory.Put(ctx, key, content, when)
}

func (a *absent) Begin(ctx context.Context, key string) (string, error) {
	if err := a.reach(ctx); err != nil {
		return "", err
	}
	return a.Memory.Begin(ctx, key)
}

// TestOutageOfNewProcess lets an executor begin while the store is gone for a minute. The master has reached the store, so its address is right.
func TestOutageOfNewProcess(t *testing.T) {
	write := func(size int) func(*testing.T, plan.FileRange, plan.Location) {
		return func(t *testing.T, _ plan.FileRange, loc plan.Location) {
			o, err := publish.JoinOutput(job, loc)
			must(t, err)
			w, err := o.Create("words-1f_0.0_0_1.1", 0)
			must(t, err)
			_, err = w.Write(make([]byte, size))
			must(t, err)
			_, err = w.Commit()
			must(t, err)
		}
	}
	for name, first := range map[string]func(*testing.T, plan.FileRange, plan.Location){
		"read": func(t *testing.T, in plan.FileRange, _ plan.Location) {
			f, err := provider.OpenRange(t.Context(), in)
			must(t, err)
			defer f.Close()
			_, err = f.ReadAt(make([]byte, 4), 0)
			must(t, err)
		},
		"small part": write(10),
		"upload":     write(1 << 20),
	} {
		t.Run(name, func(t *testing.T) {
			a := &absent{Memory: new(objecttest.Memory)}
			put(t, a.Memory, "x", "text")
			root := serve(a)
			in, loc := rangeOf(t, root+"x"), plan.Location{Path: root + "out"}
			must(t, publish.Stage(job, loc))
			synctest.Test(t, func(t *testing.T) {
				a.back.Store(new(time.Now().Add(time.Minute)))
				first(t, in, loc)
			})
		})
	}
}

// A job renews all its leases together, so a store that is gone must not hold up the next renewal.
func TestRenewalEndsWithItsContext(t *testing.T) {
	a := &absent{Memory: new(objecttest.Memory)}
	o, err := publish.NewOutput(job, plan.Location{Path: serve(a) + "out", Lease: time.Minute})
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		a.back.Store(new(start.Add(time.Hour)))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := o.(leases.Leased).Renew(ctx); err == nil || time.Since(start) > time.Second {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}
