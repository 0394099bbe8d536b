package object_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
)

func firstPart(job string) string { return "dir/out/part-00000-" + attempt(job, 0, 1) + ".txt" }

// wantListed checks the contents of the files that a job finds in the output, in ascending order.
func (b *bucket) wantListed(t *testing.T, want ...string) {
	t.Helper()
	for _, pattern := range []string{"", "/*.txt", "/part-*"} {
		splits, _, err := listing.Find(t.Context(), []string{b.location(plan.Create).Path + pattern})
		must(t, err)
		var got []string
		for _, name := range namesOf(splits, "") {
			text, _ := b.text(t, "dir/out/"+path.Base(name))
			got = append(got, text)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("out%s has %q, want %q", pattern, got, want)
		}
	}
}

func (b *bucket) hasKeyWith(t *testing.T, text string) bool {
	return slices.ContainsFunc(b.keys(t), func(key string) bool { return strings.Contains(key, text) })
}

func (b *bucket) add(t *testing.T, key, text string) {
	_, err := b.Put(t.Context(), key, []byte(text), object.Condition{})
	must(t, err)
}

// After one timeout the job is published, and then replaced. After two it is aborted.
func TestPartLandsAfterCleanUp(t *testing.T) {
	for timeouts, next := range map[int]plan.Mode{1: plan.Replace, 2: plan.Create} {
		synctest.Test(t, func(t *testing.T) {
			b := newDelaying(t, true)
			b.timeOut(firstPart(job), timeouts)
			if err := embedded(b.bucket, job, plan.Append, []string{"late"}); (err == nil) != (timeouts == 1) {
				t.Fatalf("after %d timeouts: %v", timeouts, err)
			}
			must(t, embedded(b.bucket, "words-2e-0", next, []string{"again"}))
			b.land()
			b.add(t, firstPart("other-3f-0"), "copied")
			b.add(t, "dir/out/_temporary/fletch-late-0-earlier-0", "")
			for i := range objecttest.PageKeys { // a page of the listing ends at each key
				b.add(t, fmt.Sprint("dir/out/.hidden-", i), "hidden")
				b.wantListed(t, "again", "copied")
			}
			time.Sleep(25 * time.Hour)
			must(t, embedded(b.bucket, "words-4a-0", plan.Append, []string{"next"}))
			b.wantListed(t, "again", "copied", "next")
			if b.hasKeyWith(t, "_temporary") {
				t.Errorf("there is %q", b.keys(t))
			}
		})
	}
}

// Spark appends to the output, and leaves an empty manifest.
func TestTombstoneSparesPublishedParts(t *testing.T) {
	b := newDelaying(t, true)
	b.timeOut(firstPart(job), 1)
	must(t, embedded(b.bucket, job, plan.Append, []string{"first"}))
	b.land()
	b.add(t, manifestKey, "")
	must(t, embedded(b.bucket, "words-2e-0", plan.Append, []string{"next"}))
	b.wantListed(t, "first", "next")
}

func TestUnnamedPages(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		b := newBucket()
		b.add(t, "dir/out/"+manifest.PageName("1"), "page")
		_, err := b.Begin(t.Context(), "dir/out/"+manifest.PageName("2"))
		must(t, err)
		if must(t, adopt(t, b, mode).Abort()); len(b.keys(t)) != 2 {
			t.Errorf("mode %d: a clean-up without the reservation has left only %q", mode, b.keys(t))
		}
		if must(t, embedded(b, job, mode, []string{"new"})); len(b.keys(t)) != 2 || b.hasKeyWith(t, "ledger") {
			t.Errorf("mode %d: there is %q", mode, b.keys(t))
		}
	}
}
