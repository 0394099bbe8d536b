package object_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

func thirdParty(ignoresAbsent, ignoresVersion bool) *bucket {
	b := newBucket()
	b.ThirdParty, b.IgnoresAbsent, b.IgnoresVersion = true, ignoresAbsent, ignoresVersion
	return b
}

func (b *bucket) wantProbe(t *testing.T, want bool) {
	t.Helper()
	if got, err := publish.IgnoresConditions(t.Context(), b.location(plan.Create)); got != want || err != nil {
		t.Errorf("the probe says %t, %v, want %t", got, err, want)
	}
}

func TestProbeFindsEitherIgnoredCondition(t *testing.T) {
	for kind := range 8 {
		b := thirdParty(kind&1 != 0, kind&2 != 0)
		b.Hashes = kind&4 != 0
		b.wantProbe(t, b.IgnoresAbsent || b.IgnoresVersion)
		if left := b.keys(t); len(left) > 0 {
			t.Errorf("the probe leaves %q", left)
		}
	}
}

func TestProbeInRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cloud, other := newBucket(), thirdParty(false, false)
		var got []int
		for _, b := range []*bucket{cloud, other, other} {
			got = append(got, b.inRow(func() { b.wantProbe(t, false) }))
		}
		if want := []int{0, 3, 0}; !slices.Equal(got, want) {
			t.Errorf("requests in a row: %v, want %v", got, want)
		}
	})
}

func TestProbeWhoseObjectIsRemoved(t *testing.T) {
	b := thirdParty(false, false)
	var puts atomic.Int32
	b.Fail = func(method, key string) error {
		if method == "Put" && puts.Add(1) <= 6 {
			return b.Memory.Delete(t.Context(), key)
		}
		return nil
	}
	b.wantProbe(t, false)
}

func TestFailedProbeIsRepeated(t *testing.T) {
	b := thirdParty(true, true)
	b.arm(fails, 0)
	if _, err := publish.IgnoresConditions(t.Context(), b.location(plan.Create)); err == nil {
		t.Error("the probe has not failed")
	}
	b.wantProbe(t, true)
}

func TestJobRemovesTheObjectOfAKilledProbe(t *testing.T) {
	b := newBucket()
	put(t, b.Memory, "dir/out/_temporary/probe-KILLED", "x")
	must(t, embedded(b, job, plan.Create, []string{"new"}))
	if keys := b.keys(t); len(keys) != 2 {
		t.Errorf("there is %q", keys)
	}
}

// TestOvertakenWithoutConditions lets another job append just before each request of a job. Whichever succeeds must be
// in the output.
func TestOvertakenWithoutConditions(t *testing.T) {
	for at, reached := int32(1), true; reached; at++ {
		b := thirdParty(true, true)
		must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
		var requests atomic.Int32
		want := []string{"old"}
		b.Fail = func(string, string) error {
			if requests.Add(1) == at && embedded(b, "words-2e-0", plan.Append, []string{"other"}) == nil {
				want = append(want, "other")
			}
			return nil
		}
		if embedded(b, job, plan.Append, []string{"new"}) == nil {
			want = append(want, "new")
		}
		b.Fail, reached = nil, requests.Load() >= at
		got := slices.Sorted(slices.Values(b.published(t)))
		if slices.Sort(want); len(want) < 2 || !slices.Equal(got, want) || len(b.keys(t)) != len(want)+1 {
			t.Errorf("request %d: published %q, want %q; there is %q", at, got, want, b.keys(t))
		}
	}
}

func TestOverwrittenManifestIsAnError(t *testing.T) {
	b := thirdParty(true, true)
	must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
	old, _ := b.text(t, manifestKey)
	var written atomic.Bool
	b.Fail = func(method, key string) error {
		if method == "Put" && key == manifestKey {
			written.Store(true)
		} else if method == "DeleteVersion" && key == reservation && written.Load() {
			put(t, b.Memory, manifestKey, old)
		}
		return nil
	}
	err := embedded(b, job, plan.Append, []string{"new"})
	if !errors.Is(err, publish.ErrNotStaged) || !strings.Contains(fmt.Sprint(err), "the commit is lost") {
		t.Errorf("got %v", err)
	}
	b.Fail = nil
	must(t, embedded(b, "words-2e-0", plan.Append, []string{"new"})) // as the error advises
	if got := b.published(t); !slices.Equal(got, []string{"old", "new"}) || len(b.keys(t)) != 3 {
		t.Errorf("published %q; there is %q", got, b.keys(t))
	}
}

// TestOverlapWithoutConditions stalls the reservation of one job, which then overwrites that of another one. That job
// goes on just before one of the first job's later requests. A job may succeed only with a complete output.
func TestOverlapWithoutConditions(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace} {
		for stop, stopped := 1, true; stopped; stop++ {
			for resume, resumed := 1, true; resumed; resume++ {
				synctest.Test(t, func(t *testing.T) { stopped, resumed = overlap(t, mode, stop, resume) })
			}
		}
	}
}

// stalling is the client of one job.
type stalling struct {
	object.Client
	before func(method, key string)
}

func (s stalling) Limits() object.Limits { return object.Limits{ThirdParty: true} }

func (s stalling) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	s.before("List", prefix)
	return s.Client.List(ctx, prefix, from)
}

func (s stalling) Put(ctx context.Context, key string, text []byte, when object.Condition) (string, error) {
	s.before("Put", key)
	return s.Client.Put(ctx, key, text, when)
}

func (s stalling) Delete(ctx context.Context, keys ...string) error {
	s.before("Delete", keys[0])
	return s.Client.Delete(ctx, keys...)
}

// runThrough runs a job with one part, which holds its ID. It calls before for its writes and listings.
func runThrough(b *bucket, id string, mode plan.Mode, before func(method, key string)) error {
	client := object.Probed(stalling{b.Memory, before}, b.IgnoresAbsent)
	o := object.NewOutput(client, id, id, b.location(mode), object.InlineBytes, false)
	if err := o.Reserve(false); err != nil {
		return err
	}
	part, err := write(o, attempt(id, 0, 1), 0, id)
	if err == nil {
		err = o.Publish([]plan.Part{part})
	}
	return errors.Join(err, o.Abort())
}

// overlap runs the second job up to its request stop, and the rest of it before the first job's request resume. It
// reports whether the jobs have made these requests.
func overlap(t *testing.T, mode plan.Mode, stop, resume int) (stopped, resumed bool) {
	const first, second = "words-1a-0", "words-2b-0"
	b := thirdParty(true, true)
	if mode == plan.Replace {
		must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
	}
	var firstErr, secondErr error
	var started bool
	gate := make(chan struct{})
	finish := sync.OnceFunc(func() { close(gate); synctest.Wait() })
	firstErr = runThrough(b, first, mode, func(method, key string) {
		if started {
			if resume--; resume == 0 {
				resumed = true
				finish()
			}
		} else if started = method == "Put" && key == reservation; started {
			go func() {
				secondErr = runThrough(b, second, mode, func(string, string) {
					if stop--; stop == 0 {
						stopped = true
						<-gate
					}
				})
			}()
			synctest.Wait()
		}
	})
	finish()
	got := b.parts(t)
	isComplete := slices.Equal(got, []string{first}) || slices.Equal(got, []string{second})
	if (firstErr == nil || secondErr == nil) && !isComplete {
		t.Errorf("mode %v: the jobs end with %v and %v, and leave %q", mode, firstErr, secondErr, got)
	}
	return stopped, resumed
}

// parts returns the contents of the parts that a program finds which lists the output.
func (b *bucket) parts(t *testing.T) (texts []string) {
	for _, key := range b.keys(t) {
		if strings.HasPrefix(key, "dir/out/part-") {
			text, _ := b.text(t, key)
			texts = append(texts, text)
		}
	}
	return texts
}

// A store that passes the probe may still let the late request of an ended job remove or restore a reservation.
func TestLateRequestForTheReservation(t *testing.T) {
	for name, c := range map[string]struct {
		mode    plan.Mode
		removed string
	}{
		"removes that of the next job":      {plan.Replace, reservation},
		"restores its own after a takeover": {plan.Create, "dir/out/" + object.PartName(attempt(job, 0, 1), 0, ".txt")},
	} {
		b := thirdParty(false, false)
		if c.mode == plan.Replace {
			must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
		}
		err := runThrough(b, job, c.mode, func(method, key string) {
			if method == "Put" && key == manifestKey {
				must(t, b.Memory.Delete(t.Context(), c.removed))
			}
		})
		if !strings.Contains(fmt.Sprint(err), "its parts are not those that _SUCCESS names") {
			t.Errorf("a request that %s: %v; the parts are %q", name, err, b.parts(t))
		}
	}
}
