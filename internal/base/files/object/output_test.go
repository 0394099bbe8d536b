package object_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// buckets are those of the scheme bucket, by name.
var (
	buckets sync.Map
	last    atomic.Int32
)

func init() {
	object.Register("bucket", func(_ context.Context, bucket string, _ url.Values) (object.Client, error) {
		c, _ := buckets.Load(bucket)
		return c.(object.Client), nil
	})
}

// bucket is a bucket whose process can fail or die at one of its requests.
type bucket struct {
	*objecttest.Memory
	name string

	mu     sync.Mutex
	before int     // requests before the fault
	fault  failure // what happens then
	hit    bool
	dead   bool

	delay func() time.Duration // how long a request takes; nil: no time
}

type failure int

const (
	none      failure = iota
	fails             // the request fails
	loses             // it succeeds, but its answer is lost
	dies              // the process dies before it
	diesAfter         // the process dies after it
)

var errBroken = errors.New("the network is broken")

func newBucket() *bucket {
	b := &bucket{Memory: new(objecttest.Memory), name: fmt.Sprint("bucket-", last.Add(1))}
	buckets.Store(b.name, b)
	return b
}

// arm orders a fault at one of the next requests.
func (b *bucket) arm(f failure, before int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault, b.before = f, before
}

// revive replaces a dead process by another one.
func (b *bucket) revive() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.dead = false
}

func (b *bucket) wasHit() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.hit
}

// do makes a request.
func (b *bucket) do(request func() error) error {
	b.mu.Lock()
	now := none
	if b.fault != none && !b.hit {
		if b.before--; b.before < 0 {
			now, b.hit = b.fault, true
		}
	}
	wasDead := b.dead
	b.dead = b.dead || now == dies || now == diesAfter
	var before, after time.Duration
	if b.delay != nil {
		before, after = b.delay(), b.delay()
	}
	b.mu.Unlock()
	time.Sleep(before)
	defer time.Sleep(after)
	if wasDead || now == fails || now == dies {
		return errBroken
	}
	err := request()
	if now != none {
		err = errBroken
	}
	return err
}

func (b *bucket) List(ctx context.Context, prefix string, from object.Cursor) (p object.Page, err error) {
	err = b.do(func() (err error) { p, err = b.Memory.List(ctx, prefix, from); return err })
	return p, err
}

func (b *bucket) Get(ctx context.Context, key, version string, offset, length int64) (r io.ReadCloser, err error) {
	err = b.do(func() (err error) { r, err = b.Memory.Get(ctx, key, version, offset, length); return err })
	return r, err
}

func (b *bucket) Stat(ctx context.Context, key string) (o object.Object, err error) {
	err = b.do(func() (err error) { o, err = b.Memory.Stat(ctx, key); return err })
	return o, err
}

func (b *bucket) Put(ctx context.Context, key string, content []byte, when object.Condition) (v string, err error) {
	err = b.do(func() (err error) { v, err = b.Memory.Put(ctx, key, content, when); return err })
	return v, err
}

func (b *bucket) Delete(ctx context.Context, keys ...string) error {
	return b.do(func() error { return b.Memory.Delete(ctx, keys...) })
}

func (b *bucket) DeleteVersion(ctx context.Context, key, version string) error {
	return b.do(func() error { return b.Memory.DeleteVersion(ctx, key, version) })
}

func (b *bucket) Begin(ctx context.Context, key string) (id string, err error) {
	err = b.do(func() (err error) { id, err = b.Memory.Begin(ctx, key); return err })
	return id, err
}

func (b *bucket) Upload(ctx context.Context, key, upload string, number int, content []byte) (tag string, err error) {
	err = b.do(func() (err error) { tag, err = b.Memory.Upload(ctx, key, upload, number, content); return err })
	return tag, err
}

func (b *bucket) Complete(ctx context.Context, key, upload string, tags []string) error {
	return b.do(func() error { return b.Memory.Complete(ctx, key, upload, tags) })
}

func (b *bucket) Abandon(ctx context.Context, key, upload string) error {
	return b.do(func() error { return b.Memory.Abandon(ctx, key, upload) })
}

func (b *bucket) Unfinished(ctx context.Context, prefix string) (all []object.Upload, err error) {
	err = b.do(func() (err error) { all, err = b.Memory.Unfinished(ctx, prefix); return err })
	return all, err
}

// location returns that of an output in the bucket.
func (b *bucket) location(mode plan.Mode) plan.Location {
	return plan.Location{Path: "bucket://" + b.name + "/dir/out", Suffix: ".txt", Mode: mode}
}

// published returns the contents of the parts that the manifest names, or nothing if there is none.
func (b *bucket) published(t *testing.T) (texts []string) {
	t.Helper()
	text, there := b.text(t, "dir/out/_SUCCESS")
	if !there {
		return nil
	}
	var m struct {
		Parts []struct {
			Name  string
			Bytes int
		}
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		t.Fatal(err)
	}
	for _, p := range m.Parts {
		text, there := b.text(t, "dir/out/"+p.Name)
		if !there || len(text) != p.Bytes {
			t.Errorf("part %s has %d bytes, want %d", p.Name, len(text), p.Bytes)
		}
		texts = append(texts, text)
	}
	return texts
}

func (b *bucket) text(t *testing.T, key string) (text string, there bool) {
	t.Helper()
	r, err := b.Memory.Get(t.Context(), key, "", 0, 1<<40)
	if errors.Is(err, object.ErrNotFound) {
		return "", false
	}
	all, failed := io.ReadAll(r)
	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return string(all), true
}

// keys returns all keys and unfinished uploads.
func (b *bucket) keys(t *testing.T) (all []string) {
	t.Helper()
	for from := (object.Cursor{}); ; {
		p, err := b.Memory.List(t.Context(), "", from)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range p.Objects {
			all = append(all, o.Key)
		}
		if from.Token = p.Next; p.Next == "" {
			break
		}
	}
	uploads, err := b.Memory.Unfinished(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range uploads {
		all = append(all, "upload of "+u.Key)
	}
	slices.Sort(all)
	return all
}

const job = "words-1f-0"

// attempt returns the name of an attempt of a job.
func attempt(job string, task, number int) string {
	return fmt.Sprintf("%s_0.0_%d_1.%d", job[:strings.LastIndex(job, "-")], task, number)
}

// write commits a part.
func write(o publish.Output, attempt string, partition int, text string) (plan.Part, error) {
	w, err := o.Create(attempt, partition)
	if err != nil {
		return plan.Part{}, err
	}
	if _, err := io.WriteString(w, text); err != nil {
		return plan.Part{}, errors.Join(err, w.Discard())
	}
	return w.Commit()
}

var large = strings.Repeat("0123456789abcde\n", 9<<20/16)

// TestFaults lets each request of a job fail, or be the last one of a process. Then another master finishes: it publishes the output, or it
// aborts the job. Nothing else is left.
func TestFaults(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		for _, f := range []failure{fails, loses, dies, diesAfter} {
			for _, abort := range []bool{false, true} {
				t.Run(fmt.Sprintf("mode %d, fault %d, abort %t", mode, f, abort), func(t *testing.T) {
					for before := 0; faulty(t, mode, f, before, abort); before++ {
					}
				})
			}
		}
	}
}

// faulty runs a job with a fault at one of its requests. It returns false if there were fewer requests.
func faulty(t *testing.T, mode plan.Mode, f failure, before int, abort bool) bool {
	b := newBucket()
	// A part of two chunks costs most of the time, so only make soak combines it with every fault. The others upload one chunk.
	fresh := []string{"one", "", large[:object.InlineBytes+1]}
	if f == fails && !abort || f == diesAfter && abort || os.Getenv(seed.Variable) != "" {
		fresh[2] = large
	}
	var old []string
	if mode != plan.Create {
		old, fresh[2] = []string{"old", ""}, "two" // one mode is enough for large parts, which take more time
		if err := run(b, "words-old-0", plan.Create, old, once); err != nil {
			t.Fatal(err)
		}
	}
	b.arm(f, before)
	twice := func(step func() error) error {
		err := step()
		if err != nil {
			b.revive()
			err = step()
		}
		return err
	}
	var err error
	if abort {
		run(b, job, mode, fresh, once)
		b.revive()
		err = twice(func() error {
			o, err := publish.AdoptOutput(job, b.location(mode))
			if err != nil {
				return err
			}
			return o.Abort()
		})
	} else {
		err = run(b, job, mode, fresh, twice)
	}
	hit := b.wasHit()
	if err != nil {
		t.Errorf("request %d: %v", before, err)
	}
	want := fresh
	if mode == plan.Append {
		want = append(old, fresh...)
	}
	got := b.published(t)
	if !slices.Equal(got, want) && (!abort || !slices.Equal(got, old)) {
		t.Errorf("request %d: published %.20q, want %.20q", before, got, want)
	}
	if left := b.keys(t); len(got) > 0 && len(left) != len(got)+1 || len(got) == 0 && len(left) > 0 {
		t.Errorf("request %d: %d parts, but there is %q", before, len(got), left)
	}
	return hit && !t.Failed()
}

func once(step func() error) error { return step() }

// run writes and publishes an output as a cluster does. Each step is repeated as repeat says, by another process.
func run(b *bucket, job string, mode plan.Mode, texts []string, repeat func(step func() error) error) error {
	parts, err := commit(b, job, mode, texts, repeat)
	if err != nil {
		return err
	}
	return repeat(func() error {
		o, err := publish.AdoptOutput(job, b.location(mode))
		if err != nil {
			return err
		}
		return o.Publish(parts)
	})
}

// commit writes parts that are not published yet.
func commit(b *bucket, job string, mode plan.Mode, texts []string, repeat func(step func() error) error) (parts []plan.Part, err error) {
	loc := b.location(mode)
	if err := repeat(func() error { return publish.Stage(job, loc) }); err != nil {
		return nil, err
	}
	number := 0
	for i, text := range texts {
		err := repeat(func() error {
			o, err := publish.JoinOutput(job, loc)
			if err != nil {
				return err
			}
			number++
			p, err := write(o, attempt(job, i, number), i, text)
			if err == nil {
				parts = append(parts, p)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return parts, nil
}
