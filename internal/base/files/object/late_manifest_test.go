package object_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// endInDoubt runs a job whose manifest is still on its way when another process has cleaned up.
func (d *delaying) endInDoubt(t *testing.T, mode plan.Mode, aborts bool) {
	o, commit := withQuarantine(t, d.bucket, job, mode, false, "skipped\n")
	d.timeOut(manifestKey, 2)
	wantDoubt(t, commit())
	if aborts {
		o.Abort()
	}
	d.killHolder(t)
	publish.SweepOutput(d.location(mode).Path)
}

func TestFirstManifestLandsAfterSweep(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		for _, aborts := range []bool{false, true} {
			b := newDelaying(t, true)
			b.add(t, "dir/out/"+manifest.PageName("1"), "page")
			b.endInDoubt(t, mode, aborts)
			failing, _ := withQuarantine(t, b.bucket, nextID, mode, false, "skipped\n")
			must(t, failing.Abort())
			if !b.hasKeyWith(t, "ledger") || !b.hasKeyWith(t, "_temporary/"+job+"/") {
				t.Errorf("mode %d: there is only %q", mode, b.keys(t))
			}
			if splits, _, err := listing.Find(t.Context(), []string{b.location(mode).Path}); err == nil {
				t.Errorf("mode %d: a reader finds %v", mode, splits)
			}
			b.land()
			b.wantPublished(t, job)
			must(t, embedded(b.bucket, "words-2e-0", plan.Append, []string{"next"}))
			b.wantListed(t, "next", job)
			b.add(t, manifestKey, "") // as Spark does when it appends
			b.wantListed(t, "next", job)
		}
	}
}

func TestFirstManifestLandsAfterRerun(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		b := newDelaying(t, true)
		b.endInDoubt(t, mode, false)
		must(t, embedded(b.bucket, nextID, mode, []string{"again"}))
		b.land()
		b.wantPublished(t, "again")
		if left := b.keys(t); len(left) != 3 {
			t.Errorf("mode %d: there is %q, want a part, the manifest and a tombstone", mode, left)
		}
	}
}

func TestFirstManifestLandsDuringRerun(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		b := newDelaying(t, true)
		b.endInDoubt(t, mode, false)
		o, commit := withQuarantine(t, b.bucket, nextID, mode, false, "skipped\n")
		b.land()
		if err := commit(); err == nil || errors.Is(err, publish.ErrMaybePublished) {
			t.Errorf("mode %d: the rerun ends with %v", mode, err)
		}
		must(t, o.Abort())
		b.wantListed(t, job)
	}
}

func TestFirstManifestNeverLands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDelaying(t, true)
		b.endInDoubt(t, plan.Append, false)
		time.Sleep(25 * time.Hour)
		failing, _ := withQuarantine(t, b.bucket, nextID, plan.Append, false, "skipped\n")
		must(t, failing.Abort())
		if left := b.keys(t); len(left) > 0 {
			t.Errorf("there is %q", left)
		}
	})
}

// Other programs would read the records twice.
func TestRerunFailsIfHiddenPartsStay(t *testing.T) {
	b := newDelaying(t, true)
	b.endInDoubt(t, plan.Append, false)
	b.Fail = func(method, key string) error {
		if method == "Delete" && key == firstPart(job) {
			return errBroken
		}
		return nil
	}
	_, commit := withQuarantine(t, b.bucket, nextID, plan.Append, true, "skipped\n")
	for try := range 2 {
		if err := commit(); !errors.Is(err, publish.ErrPublished) || !strings.Contains(err.Error(), "still be there") {
			t.Errorf("try %d ends with %v", try, err)
		}
	}
}

func TestSweepFencesManifest(t *testing.T) {
	b := newDelaying(t, false)
	b.endInDoubt(t, plan.Replace, false)
	b.land()
	b.wantPublished(t, "old")
}
