package object_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestAbortAtOnce lets one master publish a job while another one aborts it. One of them is stopped at each of its requests until the other
// one has ended. In the end there is the old output or the new one, and nothing else.
func TestAbortAtOnce(t *testing.T) {
	abort := func(o publish.Output, _ []plan.Part) error { return o.Abort() }
	commit := func(o publish.Output, parts []plan.Part) error { return o.Publish(parts) }
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		for name, step := range map[string][2]func(publish.Output, []plan.Part) error{"publish": {commit, abort}, "abort": {abort, commit}} {
			for _, shown := range []bool{false, true} {
				t.Run(fmt.Sprintf("mode %d, %s is stopped, parts shown %t", mode, name, shown), func(t *testing.T) {
					for before, more := 0, true; more && !t.Failed(); before++ {
						b, old, want, parts := begun(t, mode)
						if shown { // an earlier master has died before it wrote the manifest
							b.Fail = func(method, key string) error {
								if method == "Put" && key == "dir/out/_SUCCESS" {
									return errBroken
								}
								return nil
							}
							adopt(t, b, mode).Publish(parts)
							b.Fail = nil
						}
						var requests atomic.Int32 // parts are completed at the same time
						b.Fail = func(string, string) error {
							if int(requests.Add(1)) == before+1 {
								step[1](adopt(t, b, mode), parts)
							}
							return nil
						}
						step[0](adopt(t, b, mode), parts)
						more = int(requests.Load()) > before
						b.Fail = nil
						b.whole(t, fmt.Sprintf("request %d", before), old, want)
					}
				})
			}
		}
	}
}

// TestReleaseWhilePublishing resumes a job whose process still runs. The process publishes before each request of the release in turn.
func TestReleaseWhilePublishing(t *testing.T) {
	for before, more := 0, true; more; before++ {
		b, old := newBucket(), []string{"old"}
		must(t, run(b, "words-old-0", plan.Create, old, once))
		o, err := publish.NewOutput(job, b.location(plan.Append))
		must(t, err)
		part, err := write(o, attempt(job, 0, 1), 0, "new")
		must(t, err)
		arrived, proceed, published := make(chan struct{}), make(chan struct{}), make(chan error)
		finish := sync.OnceValue(func() error { close(proceed); return <-published })
		var stopped atomic.Bool
		var requests atomic.Int32
		b.Fail = func(method, key string) error {
			if method == "Put" && key == "dir/out/_SUCCESS" && !stopped.Swap(true) {
				close(arrived)
				<-proceed
			} else if stopped.Load() && int(requests.Add(1)) == before+1 {
				finish()
			}
			return nil
		}
		go func() { published <- o.Publish([]plan.Part{part}) }()
		<-arrived
		must(t, publish.ReleaseOutput(job, b.location(plan.Append)))
		more = int(requests.Swap(math.MinInt32)) > before
		want := old
		if finish() == nil {
			want = []string{"old", "new"}
		}
		b.whole(t, fmt.Sprintf("request %d", before), want, want)
	}
}

// TestAbortAnytime is TestAbortAtOnce with three masters whose requests take random times.
func TestAbortAnytime(t *testing.T) {
	first := seed.Get(t)
	for i := range uint64(100) {
		for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
			synctest.Test(t, func(t *testing.T) {
				b, old, want, parts := begun(t, mode)
				random := rand.New(rand.NewPCG(first+i, uint64(mode)))
				b.delay = func() time.Duration {
					if random.IntN(20) == 0 {
						return 300 * time.Millisecond
					}
					return time.Duration(random.IntN(20)) * time.Millisecond
				}
				var all sync.WaitGroup
				for n := range 3 {
					b.mu.Lock() // the others draw their delays
					start := time.Duration(random.IntN(300)) * time.Millisecond
					b.mu.Unlock()
					all.Go(func() {
						time.Sleep(start)
						if o := adopt(t, b, mode); n == 0 {
							o.Abort()
						} else {
							o.Publish(parts)
						}
					})
				}
				all.Wait()
				b.whole(t, fmt.Sprintf("seed %d, mode %d", first+i, mode), old, want)
			})
		}
	}
}

// begun returns a bucket with an output and the parts that a job has committed to change it.
func begun(t *testing.T, mode plan.Mode) (b *bucket, old, want []string, parts []plan.Part) {
	t.Helper()
	b, want = newBucket(), []string{"one", "two"}
	if mode != plan.Create {
		old = []string{"old", "er"}
		must(t, run(b, "words-old-0", plan.Create, old, once))
	}
	parts, err := commit(b, job, mode, want, once)
	must(t, err)
	if mode == plan.Append {
		want = slices.Concat(old, want)
	}
	return b, old, want, parts
}

func adopt(t *testing.T, b *bucket, mode plan.Mode) publish.Output {
	t.Helper()
	o, err := publish.AdoptOutput(job, b.location(mode))
	must(t, err)
	return o
}

// whole checks that there is the old output or the new one, and nothing else.
func (b *bucket) whole(t *testing.T, name string, old, want []string) {
	t.Helper()
	got, left := b.published(t), b.keys(t)
	if !slices.Equal(got, old) && !slices.Equal(got, want) || len(got) > 0 && len(left) != len(got)+1 || len(got) == 0 && len(left) > 0 {
		t.Errorf("%s: published %q; there is %q", name, got, left)
	}
}

// TestDeathBeforeFirstManifest lets a publisher die between its decision and the manifest. A cluster's clean-up can't know that it is dead, and
// finishes the commit. The next process on the machine of a dead one removes the parts, because its user may run the job again.
func TestDeathBeforeFirstManifest(t *testing.T) {
	dead := exec.Command("true")
	must(t, dead.Run())
	for shared, want := range map[bool][]string{true: {job, "next"}, false: {"next"}} {
		b := newBucket()
		_, commit := withQuarantine(t, b, job, plan.Append, shared, "skipped\n")
		b.Fail = func(method, key string) error {
			if method == "Put" && key == manifestKey {
				b.arm(dies, 0)
				return errBroken
			}
			return nil
		}
		if err := commit(); !errors.Is(err, publish.ErrMaybePublished) {
			t.Errorf("shared %t: %v", shared, err)
		}
		b.Fail = nil
		if b.revive(); shared {
			must(t, adopt(t, b, plan.Append).Abort())
		} else {
			b.bury(t, dead.Process.Pid)
		}
		must(t, embedded(b, "words-2e-0", plan.Append, []string{"next"}))
		if got := b.published(t); !slices.Equal(got, want) || b.Has(quarantineKey) != shared {
			t.Errorf("shared %t: published %q, want %q; there is %q", shared, got, want, b.keys(t))
		}
	}
}
