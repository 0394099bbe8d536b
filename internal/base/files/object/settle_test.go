package object_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// delaying is a bucket where some writes time out. The first of them takes effect when land is called.
type delaying struct {
	*bucket
	key      string
	timeouts int
	land     func()
	refusal  error // unless nil, the client retries by itself, and gets this
}

func (d *delaying) timeOut(key string, writes int) { d.key, d.timeouts = key, writes }

func (d *delaying) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	if key != d.key || d.timeouts == 0 {
		return d.bucket.Put(ctx, key, content, when)
	}
	d.timeouts--
	if d.land == nil {
		d.land = func() { d.Memory.Put(ctx, key, content, when) }
	}
	answer := retry.Transient(errBroken, 0)
	if d.refusal == nil {
		return "", answer
	}
	return "", retry.Do(ctx, d.name, func(context.Context) (err error) {
		err, answer = answer, d.refusal
		return err
	})
}

// newDelaying returns a bucket that has an output, unless the next manifest is to be the first.
func newDelaying(t *testing.T, first bool) *delaying {
	d := &delaying{bucket: newBucket()}
	buckets.Store(d.name, d)
	if !first {
		must(t, embedded(d.bucket, "words-old-0", plan.Create, []string{"old"}))
	}
	return d
}

// eachCommit runs a test for each kind of commit. old is what was published before.
func eachCommit(t *testing.T, test func(t *testing.T, b *delaying, mode plan.Mode, shared bool, old []string)) {
	for _, old := range [][]string{nil, {"old"}} {
		for _, mode := range []plan.Mode{plan.Replace, plan.Append} {
			for _, shared := range []bool{false, true} {
				t.Run(fmt.Sprintf("old %q, mode %d, shared %t", old, mode, shared), func(t *testing.T) {
					test(t, newDelaying(t, old == nil), mode, shared, old)
				})
			}
		}
	}
}

func (b *bucket) wantPublished(t *testing.T, want ...string) {
	t.Helper()
	if got := b.published(t); !slices.Equal(got, want) {
		t.Errorf("published %q, want %q", got, want)
	}
}

func wantDoubt(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, publish.ErrMaybePublished) {
		t.Errorf("the error has no doubt: %v", err)
	}
}

// No doubt is left for an abort, a second try or a scheduler's retry.
func TestCommitSettlesTimeout(t *testing.T) {
	eachCommit(t, func(t *testing.T, b *delaying, mode plan.Mode, shared bool, old []string) {
		_, commit := withQuarantine(t, b.bucket, job, mode, shared, "skipped\n")
		b.timeOut(manifestKey, 1)
		must(t, commit())
		b.land()
		if mode == plan.Replace {
			old = nil
		}
		b.wantPublished(t, append(old, job)...)
	})
}

// A first manifest keeps its parts, and any other is fenced.
func TestManifestLandsAfterCleanUp(t *testing.T) {
	eachCommit(t, func(t *testing.T, b *delaying, mode plan.Mode, shared bool, old []string) {
		o, commit := withQuarantine(t, b.bucket, job, mode, shared, "skipped\n")
		b.timeOut(manifestKey, 2)
		wantDoubt(t, commit())
		if shared {
			o = adopt(t, b.bucket, mode)
		}
		if err := o.Abort(); (err != nil) != (old == nil && !shared) {
			t.Errorf("abort: %v", err)
		}
		b.land()
		if old == nil {
			b.wantPublished(t, job)
		} else {
			b.wantPublished(t, old...)
		}
	})
}

func TestWriteLandsAfterRefusedRetry(t *testing.T) {
	for _, key := range []string{manifestKey, firstPart(job)} {
		synctest.Test(t, func(t *testing.T) {
			b := newDelaying(t, false)
			b.refusal = errQuota
			b.timeOut(key, 1)
			if err := embedded(b.bucket, job, plan.Append, []string{"late"}); !errors.Is(err, errQuota) {
				t.Fatal(err)
			}
			b.land()
			b.wantPublished(t, "old")
			b.wantListed(t, "old")
		})
	}
}

// The user finds no manifest and runs the job again on another machine, which can't tell that the process has ended.
func TestRerunAfterUnsettledManifestAppendsOnce(t *testing.T) {
	for _, dies := range []bool{false, true} {
		b := newDelaying(t, true)
		o, commit := withQuarantine(t, b.bucket, job, plan.Append, false, "skipped\n")
		b.timeOut(manifestKey, 2)
		wantDoubt(t, commit())
		if dies {
			b.killHolder(t)
			publish.SweepOutput(b.location(plan.Append).Path)
		} else if o.Abort() == nil {
			t.Error("the abort does not report what it leaves")
		}
		if text, _ := b.text(t, reservation); strings.Contains(text, `"decided"`) {
			t.Errorf("dies %t: a takeover would publish %s", dies, text)
		}
		must(t, adopt(t, b.bucket, plan.Append).Abort())
		must(t, embedded(b.bucket, "words-2e-0", plan.Append, []string{"again"}))
		b.wantPublished(t, "again")
	}
}

// killHolder makes the reservation that of a dead process.
func (b *bucket) killHolder(t *testing.T) {
	dead := exec.Command("true")
	must(t, dead.Run())
	b.bury(t, dead.Process.Pid)
}

func TestSweepOfFullBucket(t *testing.T) {
	b := newBucket()
	withQuarantine(t, b, job, plan.Append, false, "skipped\n")
	b.killHolder(t)
	b.Fail = func(method, _ string) error {
		if method == "Put" {
			return errQuota
		}
		return nil
	}
	publish.SweepOutput(b.location(plan.Append).Path)
	if left := b.keys(t); len(left) > 0 {
		t.Errorf("there is %q", left)
	}
}

func TestDecisionLandsLate(t *testing.T) {
	b := newDelaying(t, true)
	o, commit := withQuarantine(t, b.bucket, job, plan.Create, false, "skipped\n")
	b.timeOut(reservation, 2)
	wantDoubt(t, commit())
	b.land()
	must(t, o.Abort())
	if left := b.keys(t); len(left) > 0 {
		t.Errorf("there is %q", left)
	}
}

// errQuota is a refusal to which the clients give no class.
var errQuota = errors.New("the quota is exceeded")

func TestRefusedManifestLeavesNothing(t *testing.T) {
	for _, first := range []bool{true, false} {
		b := newDelaying(t, first).bucket
		before := b.keys(t)
		b.Fail = func(method, key string) error {
			if method == "Put" && key == manifestKey {
				return errQuota
			}
			return nil
		}
		err := embedded(b, job, plan.Append, []string{"new"})
		if err == nil || errors.Is(err, publish.ErrMaybePublished) || !slices.Equal(b.keys(t), before) {
			t.Errorf("first %t: there is %q after the error %v", first, b.keys(t), err)
		}
	}
}

// slowParts is a bucket that refuses the first part while the second one is in flight.
type slowParts struct {
	*bucket
	cancelled bool
}

func (s *slowParts) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	switch {
	case strings.Contains(key, "/part-00000"):
		time.Sleep(time.Second)
		return "", fault.Permanentf("access denied")
	case strings.Contains(key, "/part-00001"):
		time.Sleep(2 * time.Second)
		s.cancelled = ctx.Err() != nil
	}
	return s.bucket.Put(ctx, key, content, when)
}

func TestFailedPartCancelsNoWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &slowParts{bucket: newBucket()}
		buckets.Store(b.name, b)
		err := embedded(b.bucket, job, plan.Create, []string{"one", "two"})
		if left := b.keys(t); err == nil || b.cancelled || len(left) > 0 {
			t.Errorf("cancelled: %t; there is %q after the error %v", b.cancelled, left, err)
		}
	})
}
