package object_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"fletch/engine/plan"
	"fletch/storage"
)

func thirdParty(ignoresAbsent, ignoresVersion bool) *bucket {
	b := newBucket()
	b.ThirdParty, b.IgnoresAbsent, b.IgnoresVersion = true, ignoresAbsent, ignoresVersion
	return b
}

func (b *bucket) wantProbe(t *testing.T, want bool) {
	t.Helper()
	if got, err := storage.IgnoresConditions(t.Context(), b.location(plan.Create)); got != want || err != nil {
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
	if _, err := storage.IgnoresConditions(t.Context(), b.location(plan.Create)); err == nil {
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
	if !errors.Is(err, storage.ErrNotStaged) || !strings.Contains(fmt.Sprint(err), "the commit is lost") {
		t.Errorf("got %v", err)
	}
	b.Fail = nil
	must(t, embedded(b, "words-2e-0", plan.Append, []string{"new"})) // as the error advises
	if got := b.published(t); !slices.Equal(got, []string{"old", "new"}) || len(b.keys(t)) != 3 {
		t.Errorf("published %q; there is %q", got, b.keys(t))
	}
}
