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

	"fletch/engine/plan"
	"fletch/storage"
	"fletch/storage/object"
	"fletch/storage/object/retry"
)

// delaying is a bucket where the next write of a key fails, and takes effect when land is called.
type delaying struct {
	*bucket
	key  string
	land func()
}

func (d *delaying) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	if key != d.key || d.land != nil {
		return d.bucket.Put(ctx, key, content, when)
	}
	d.land = func() { d.Memory.Put(ctx, key, content, when) }
	return "", errBroken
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

// The clean-up finishes a first commit, and fences any other.
func TestManifestLandsAfterCleanUp(t *testing.T) {
	dead := exec.Command("true")
	must(t, dead.Run())
	for first, want := range map[bool][]string{true: {job}, false: {"old"}} {
		for _, mode := range []plan.Mode{plan.Replace, plan.Append} {
			for _, cleaner := range []string{"owner", "cluster", "sweep"} {
				t.Run(fmt.Sprintf("first %t, mode %d, %s", first, mode, cleaner), func(t *testing.T) {
					b := newDelaying(t, first)
					o, publish := withQuarantine(t, b.bucket, job, mode, cleaner == "cluster", "skipped\n")
					b.key = manifestKey
					if err := publish(); !errors.Is(err, storage.ErrMaybePublished) {
						t.Errorf("the error has no doubt: %v", err)
					}
					switch cleaner {
					case "owner":
						must(t, o.Abort())
					case "cluster":
						must(t, adopt(t, b.bucket, mode).Abort())
					case "sweep":
						b.bury(t, dead.Process.Pid)
						storage.SweepOutput(b.location(mode).Path)
					}
					b.land()
					if got := b.published(t); !slices.Equal(got, want) {
						t.Errorf("published %q, want %q", got, want)
					}
				})
			}
		}
	}
}

func TestDecisionLandsLate(t *testing.T) {
	b := newDelaying(t, true)
	_, publish := withQuarantine(t, b.bucket, job, plan.Create, true, "skipped\n")
	b.key = reservation
	err := publish()
	b.land()
	must(t, adopt(t, b.bucket, plan.Create).Abort())
	if got := b.published(t); len(got) != 1 || !errors.Is(err, storage.ErrMaybePublished) {
		t.Errorf("published %q after the error %v", got, err)
	}
}

// Credentials that may not write the manifest can neither fence nor finish the commit.
func TestRefusedManifestLeavesNothing(t *testing.T) {
	for _, first := range []bool{true, false} {
		b := newDelaying(t, first).bucket
		before := b.keys(t)
		b.Fail = func(method, key string) error {
			if method == "Put" && key == manifestKey {
				return retry.Permanentf("access denied")
			}
			return nil
		}
		err := embedded(b, job, plan.Append, []string{"new"})
		if err == nil || errors.Is(err, storage.ErrMaybePublished) || !slices.Equal(b.keys(t), before) {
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
		return "", retry.Permanentf("access denied")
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
