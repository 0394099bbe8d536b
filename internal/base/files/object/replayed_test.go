package object_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

// replayed is the Client of a process that the explorer runs. It adds the requests to the process's tree.
//
// The requests must come in a fixed order, so a job has one part, of one chunk. Only abandons are sent concurrently. The checks of
// permissions touch nothing, and are left out.
type replayed struct {
	*explorer
	at     *node
	script []*answer // the next answers
	bucket *snapshot // answers after them

	mu       sync.Mutex
	abandons []*request // since the last other request
}

// probeSuffix ends the key with which a job checks its permissions.
const probeSuffix = "/nothing"

func ask[T any](r *replayed, write bool, do func(*objecttest.Memory) (T, error), words ...string) (T, error) {
	r.sendAbandons()
	a := r.send(&request{strings.Join(words, " "), write, func(m *objecttest.Memory) (any, error) { return do(m) }})
	return a.value.(T), a.err
}

func tell(r *replayed, do func(*objecttest.Memory) error, words ...string) error {
	_, err := ask(r, true, func(m *objecttest.Memory) (bool, error) { return true, do(m) }, words...)
	return err
}

func (r *replayed) send(q *request) (a *answer) {
	if r.requests[q.text] == nil {
		r.requests[q.text] = q
	}
	q = r.requests[q.text]
	if r.at.request != nil && r.at.request != q {
		panic(fmt.Sprintf("after the same answers, a process has sent %q and %q", r.at.request.text, q.text))
	}
	if len(r.script) > 0 {
		a, r.script = r.script[0], r.script[1:]
	} else {
		is := r.serve(r.bucket, q)
		a, r.bucket = is.answer, is.after
	}
	r.at.request = q
	r.at = r.at.child(a)
	return a
}

func (r *replayed) sendAbandons() {
	slices.SortFunc(r.abandons, func(a, b *request) int { return strings.Compare(a.text, b.text) })
	for _, q := range r.abandons {
		r.send(q)
	}
	r.abandons = nil
}

// Limits makes chunks larger than any file, but cheap to allocate.
func (*replayed) Limits() object.Limits { return object.Limits{ChunkBytes: 256} }

func (r *replayed) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	return ask(r, false, func(m *objecttest.Memory) (object.Page, error) { return m.List(ctx, prefix, from) }, "List", prefix, from.Token)
}

func (r *replayed) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	text, err := ask(r, false, func(m *objecttest.Memory) (string, error) {
		body, err := m.Get(ctx, key, version, offset, length)
		if err != nil {
			return "", err
		}
		text, err := io.ReadAll(body)
		return string(text), err
	}, "Get", key, version, fmt.Sprint(offset, length))
	return io.NopCloser(strings.NewReader(text)), err
}

func (r *replayed) Stat(ctx context.Context, key string) (object.Object, error) {
	return ask(r, false, func(m *objecttest.Memory) (object.Object, error) { return m.Stat(ctx, key) }, "Stat", key)
}

func (r *replayed) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	content = slices.Clone(content)
	return ask(r, true, func(m *objecttest.Memory) (string, error) { return m.Put(ctx, key, content, when) },
		"Put", key, fmt.Sprintf("%+v", when), strings.ReplaceAll(string(content), "\n", `\n`))
}

func (r *replayed) Delete(ctx context.Context, keys ...string) error {
	keys = slices.Sorted(slices.Values(keys))
	return tell(r, func(m *objecttest.Memory) error { return m.Delete(ctx, keys...) }, "Delete", strings.Join(keys, " "))
}

func (r *replayed) DeleteVersion(ctx context.Context, key, version string) error {
	if strings.HasSuffix(key, probeSuffix) {
		return nil
	}
	return tell(r, func(m *objecttest.Memory) error { return m.DeleteVersion(ctx, key, version) }, "DeleteVersion", key, version)
}

func (r *replayed) Begin(ctx context.Context, key string) (string, error) {
	return ask(r, true, func(m *objecttest.Memory) (string, error) { return m.Begin(ctx, key) }, "Begin", key)
}

func (r *replayed) Upload(ctx context.Context, key, upload string, number int, content []byte) (string, error) {
	content = slices.Clone(content)
	return ask(r, true, func(m *objecttest.Memory) (string, error) { return m.Upload(ctx, key, upload, number, content) },
		"Upload", key, upload, fmt.Sprintf("%d %q", number, content))
}

func (r *replayed) Complete(ctx context.Context, key, upload string, tags []string) error {
	return tell(r, func(m *objecttest.Memory) error { return m.Complete(ctx, key, upload, tags) }, "Complete", key, upload, strings.Join(tags, " "))
}

func (r *replayed) Abandon(ctx context.Context, key, upload string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.abandons = append(r.abandons, &request{"Abandon " + key + " " + upload, true, func(m *objecttest.Memory) (any, error) {
		return true, m.Abandon(ctx, key, upload)
	}})
	return nil
}

func (r *replayed) Unfinished(ctx context.Context, prefix string) ([]object.Upload, error) {
	if strings.HasSuffix(prefix, probeSuffix) {
		return nil, nil
	}
	return ask(r, false, func(m *objecttest.Memory) ([]object.Upload, error) { return m.Unfinished(ctx, prefix) }, "Unfinished", prefix)
}
