package object_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestMasters lets several masters publish the same output. Requests take random times, some fail, and some masters are stopped for a while.
// Whoever follows the manifest sees the old output or the new one.
func TestMasters(t *testing.T) {
	first := seed.Get(t)
	for i := range uint64(100) {
		for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
			name := fmt.Sprintf("seed %d, mode %d", first+i, mode)
			synctest.Test(t, func(t *testing.T) { masters(t, name, rand.New(rand.NewPCG(first+i, uint64(mode))), mode) })
		}
	}
}

func masters(t *testing.T, name string, random *rand.Rand, mode plan.Mode) {
	b := newBucket()
	old, fresh := []string{"old", "er"}, []string{"one", "two", "three"}
	if mode == plan.Create {
		old = nil
	} else if err := run(b, "words-old-0", plan.Create, old, once); err != nil {
		t.Fatal(err)
	}
	want := fresh
	if mode == plan.Append {
		want = slices.Concat(old, fresh)
	}
	loc := b.location(mode)
	parts, err := commit(b, job, mode, fresh, once)
	if err != nil {
		t.Fatal(err)
	}
	b.delay = func() time.Duration {
		if random.IntN(50) == 0 {
			return time.Second
		}
		return time.Duration(random.IntN(20)) * time.Millisecond
	}
	b.arm(fails, random.IntN(60))
	var all sync.WaitGroup
	var ended atomic.Int32
	for range 3 {
		b.mu.Lock() // the others draw their delays
		start := time.Duration(random.IntN(300)) * time.Millisecond
		b.mu.Unlock()
		all.Go(func() {
			defer ended.Add(1)
			time.Sleep(start)
			o, err := publish.AdoptOutput(job, loc)
			for range 3 {
				if err == nil {
					err = o.Publish(parts)
				}
				if !errors.Is(err, errBroken) {
					break
				}
				err = nil
			}
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	for ended.Load() < 3 {
		if got, ok := b.follow(t); ok && !slices.Equal(got, old) && !slices.Equal(got, want) {
			t.Errorf("%s: a reader sees %q", name, got)
		}
		time.Sleep(7 * time.Millisecond)
	}
	all.Wait()
	if got := b.published(t); !slices.Equal(got, want) || len(b.keys(t)) != len(want)+1 {
		t.Errorf("%s: published %q, want %q; there is %q", name, got, want, b.keys(t))
	}
}

// follow reads the parts that the manifest names. ok is false if one of them is gone, and the reader has to begin again.
func (b *bucket) follow(t *testing.T) (texts []string, ok bool) {
	text, there := b.text(t, "dir/out/_SUCCESS")
	var m struct{ Parts []struct{ Name string } }
	if there {
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Error(err)
		}
	}
	for _, p := range m.Parts {
		time.Sleep(5 * time.Millisecond)
		part, there := b.text(t, "dir/out/"+p.Name)
		if !there {
			if now, _ := b.text(t, "dir/out/_SUCCESS"); now == text {
				t.Errorf("%s is missing, but the manifest still names it", p.Name)
			}
			return nil, false
		}
		texts = append(texts, part)
	}
	return texts, true
}

// TestOneReserves lets several jobs begin the same output at once: on a cluster, and each in its own process.
func TestOneReserves(t *testing.T) {
	first := seed.Get(t)
	for i := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			b := newBucket()
			random := rand.New(rand.NewPCG(first+i, 0))
			b.delay = func() time.Duration { return time.Duration(random.IntN(3)) * time.Millisecond }
			var all sync.WaitGroup
			var begun atomic.Int32
			for n := range 6 {
				all.Go(func() {
					job, loc := fmt.Sprintf("words-%d-0", n), b.location(plan.Create)
					var err error
					if n%2 == 0 {
						err = publish.Stage(job, loc)
					} else {
						_, err = publish.NewOutput(job, loc)
					}
					if err == nil {
						begun.Add(1)
					} else if _, ok := errors.AsType[*leases.ReservedError](err); !ok {
						t.Errorf("seed %d: %v", first+i, err)
					}
				})
			}
			all.Wait()
			if begun.Load() != 1 {
				t.Errorf("seed %d: %d jobs have begun, want 1", first+i, begun.Load())
			}
		})
	}
}

// TestAbortedMeanwhile lets one master abort a job while another one, which has been stopped for long, completes its parts.
func TestAbortedMeanwhile(t *testing.T) {
	for _, text := range []string{"small", large} {
		b := newBucket()
		loc := b.location(plan.Create)
		parts, err := commit(b, job, plan.Create, []string{text}, once)
		if err != nil {
			t.Fatal(err)
		}
		aborting := false
		b.Fail = func(_, key string) error {
			if aborting || !strings.Contains(key, "/part-") {
				return nil
			}
			aborting = true
			o, err := publish.AdoptOutput(job, loc)
			return errors.Join(err, o.Abort())
		}
		o, err := publish.AdoptOutput(job, loc)
		if err != nil {
			t.Fatal(err)
		}
		if err := o.Publish(parts); err == nil || !aborting {
			t.Errorf("published after an abort: %v", err)
		}
		if left := b.keys(t); len(left) > 0 {
			t.Errorf("there is %q", left)
		}
	}
}
