package fileio_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"fletch/engine"
	"fletch/format/fileio"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/local"
)

func init() {
	provider.Register("watched", watched{})
	object.Register("bucket", func(_ context.Context, name string, _ url.Values) (object.Client, error) {
		b, _ := buckets.Load(name)
		return b.(*objecttest.Memory), nil
	})
}

// watched has files of zeros. They refuse to be used on a coroutine.
type watched struct{}

const watchedBytes = 1 << 20

func (watched) List(_ context.Context, name string) ([]provider.Info, error) {
	return []provider.Info{{Name: name, Size: watchedBytes}}, nil
}
func (w watched) Open(context.Context, string) (provider.File, error) { return w, nil }
func (watched) Size() int64                                           { return watchedBytes }

func (w watched) ReadAt(p []byte, _ int64) (int, error) {
	if err := w.Close(); err != nil {
		return 0, err
	}
	clear(p)
	return len(p), nil
}

func (watched) Close() error {
	if bytes.Contains(debug.Stack(), []byte("fletch/engine/coro.(*Coroutine)")) {
		return errors.New("this call blocks a runner")
	}
	return nil
}

func TestAnyGoroutineMayRead(t *testing.T) {
	for name, run := range map[string]func(t *engine.Task, read func() error) error{
		"the function": func(_ *engine.Task, read func() error) error { return read() },
		"Do":           (*engine.Task).Do,
		"a goroutine": func(_ *engine.Task, read func() error) error {
			ended := make(chan error)
			go func() { ended <- read() }()
			return <-ended
		},
	} {
		var kept io.Reader
		got, err := local.Collect(t.Context(), fileio.Process(engine.NewJob("test"), "watched://a", func(t *engine.Task, _ fileio.File, r io.Reader, emit func(int64)) error {
			var n int64
			err := run(t, func() (err error) { n, err = io.Copy(io.Discard, r); return err })
			emit(n)
			kept = r
			return err
		}))
		if err != nil || !slices.Equal(got, []int64{watchedBytes}) {
			t.Fatalf("%s: %v, %v", name, got, err)
		}
		_, err = kept.Read(make([]byte, 1))
		expectError(t, err, "after its function had returned")
	}
}

func TestCancelEndsReading(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var n int64
	_, err := local.Collect(ctx, fileio.Process(engine.NewJob("test"), "watched://a", func(t *engine.Task, _ fileio.File, r io.Reader, _ func(int)) error {
		cancel()
		<-t.Context().Done()
		n, _ = io.Copy(io.Discard, r)
		return nil
	}))
	if err == nil || n > 0 {
		t.Errorf("read %d bytes: %v", n, err)
	}
}

var buckets sync.Map // *objecttest.Memory by name

// bucket makes a bucket in an object store.
func bucket(t *testing.T, name string, objects map[string]string) *objecttest.Memory {
	t.Helper()
	known, _ := buckets.LoadOrStore(name, &objecttest.Memory{}) // the store keeps its client if the test is repeated
	b := known.(*objecttest.Memory)
	for key, content := range objects {
		if _, err := b.Put(t.Context(), key, []byte(content), object.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

func TestSmallObjectsAreFetchedAhead(t *testing.T) {
	objects := map[string]string{}
	var want []string
	for i := range 8 {
		objects[fmt.Sprint("in/", i)] = "x"
		want = append(want, fmt.Sprint(i, "=x"))
	}
	var all sync.WaitGroup // no request is answered before all have arrived
	all.Add(len(objects))
	bucket(t, "small", objects).Fail = func(method, _ string) error {
		if method == "Get" {
			all.Done()
			all.Wait()
		}
		return nil
	}
	expect(t, "bucket://small/in", nil, want...)
}

func TestZipInStoreTakesFewRequests(t *testing.T) {
	var members []string
	for i := range 2000 {
		members = append(members, fmt.Sprint(i), strings.Repeat("x", 3000))
	}
	b := bucket(t, "zips", map[string]string{"a.zip": zipOf(t, members...)})
	before := b.Requests()["Get"]
	got, err := local.Collect(t.Context(), fileio.Process(engine.NewJob("test"), "bucket://zips/a.zip", names, fileio.Members()))
	if gets := b.Requests()["Get"] - before; err != nil || len(got) != 2000 || gets > 20 {
		t.Errorf("%d members in %d requests: %v", len(got), gets, err)
	}
}
