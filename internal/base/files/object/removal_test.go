package object_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

func TestRepairAfterDeath(t *testing.T) {
	for _, then := range storagetest.Recoveries {
		for _, others := range []string{"", "b\n"} {
			for _, f := range []failure{loses, dies} {
				t.Run(fmt.Sprintf("%s, %q, fault %d", then, others, f), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { crashRepairs(t, others, then, f) })
				})
			}
		}
	}
}

func crashRepairs(t *testing.T, others string, then storagetest.Recovery, f failure) {
	for before, hit := 0, true; hit; before++ {
		b := newBucket()
		storagetest.CrashRepair(t, b.location(plan.Append).Path, others, then, func(commit func() error) error {
			b.arm(f, before)
			defer b.revive()
			defer b.arm(none, 0)
			return commit()
		})
		if hit = b.wasHit(); t.Failed() || b.hasKeyWith(t, "_temporary/fletch") && !b.hasKeyWith(t, "-late-") {
			t.Fatalf("after a fault at request %d, there is %q", before, b.keys(t))
		}
	}
}

func TestPartLandsAfterRepair(t *testing.T) {
	b := newDelaying(t, true)
	out := b.location(plan.Append).Path
	b.timeOut("dir/out/part-00000-00000-"+attempt("a-1-0", 0, 1)+".txt", 1)
	storagetest.Run{Job: "a-1-0", Name: "a", Parts: []string{"a"}}.Publish(t, out)
	storagetest.Run{Job: "a-2-0", Name: "a", Parts: []string{"A"}, Redoes: "a-1-0"}.Publish(t, out)
	if b.land(); !b.hasKeyWith(t, "a-1_") {
		t.Fatalf("the part has not landed: %q", b.keys(t))
	}
	b.wantListed(t, "A")
}

// The output was copied from a disk, so only the manifest tells its part from another program's file.
func TestRemovedPartOutlivesReservation(t *testing.T) {
	b := newBucket()
	out := b.location(plan.Append).Path
	b.add(t, "dir/out/part-00000.txt", "old")
	b.add(t, manifestKey, `{"job": "old-0", "parts": [{"name": "part-00000.txt", "rows": 1, "bytes": 3}]}`)
	commit := storagetest.Run{Job: "a-1-0", Name: "a", Parts: []string{"a"}, Rebuilds: true}.Stage(t, out)
	b.Fail = func(method, key string) error {
		if method == "Delete" && strings.Contains(key, "part-") {
			return errBroken
		}
		return nil
	}
	if err := commit(); !errors.Is(err, publish.ErrPublished) || errors.Is(err, publish.ErrLeftovers) {
		t.Errorf("the old part is still there, and the error is %v", err)
	}
	b.Fail = nil
	b.wantListed(t, "a")
	must(t, b.Delete(t.Context(), reservation))
	storagetest.Run{Job: "b-1-0", Name: "b", Parts: []string{"b"}}.Publish(t, out)
	b.wantListed(t, "a", "b")
}

func TestRevokeDamagedReservation(t *testing.T) {
	b := newBucket()
	loc := b.location(plan.Append)
	storagetest.Run{Job: "a-1-0", Name: "a", Parts: []string{"a"}, Quarantine: "a\n"}.Publish(t, loc.Path)
	storagetest.Run{Job: "b-1-0", Name: "b", Parts: []string{"b"}}.Stage(t, loc.Path)
	b.add(t, firstPart("b-1-0"), "unpublished")
	b.add(t, reservation, "{")
	if err := publish.Stage("c-1-0", loc); !strings.Contains(fmt.Sprint(err), "fletch runs abandon") {
		t.Errorf("the next job: %v", err)
	}
	ids, err := publish.Reservations(t.Context(), loc)
	must(t, err)
	for _, id := range ids {
		must(t, publish.Revoke(id, loc))
	}
	storagetest.WantRows(t, loc.Path, "a\n", "a")
	must(t, publish.Stage("c-1-0", loc))
}
