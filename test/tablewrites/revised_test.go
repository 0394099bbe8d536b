package tablewrites

import (
	"fmt"
	"path"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/internal/base/plan"
)

// tail lists the new rows of a table, except those of the partition x.
type tail struct {
	*lake
	skipsChanges bool
}

func (l tail) newRows(job *engine.Job) engine.Dataset[row] {
	ofDelta := []delta.Option{delta.OnlyNewRows(), delta.Where("part", "<", "x")}
	ofIceberg := []iceberg.Option{iceberg.Catalog(l.url), iceberg.OnlyNewRows(), iceberg.Where("part", "<", "x")}
	if l.skipsChanges {
		ofDelta, ofIceberg = append(ofDelta, delta.SkipChanges()), append(ofIceberg, iceberg.SkipChanges())
	}
	if l.catalog == nil {
		return delta.Read[row](job, l.root, ofDelta...)
	}
	return iceberg.Read[row](job, "db.t", ofIceberg...)
}

// list is revised if it has an end.
func (l tail) list(from, at string) (exec.TableListing, error) {
	request := exec.TableRequest{Name: l.root, From: from, At: at, Revised: at != ""}
	return l.newRows(newJob()).Job().Program()[0].ListTable(l.t.Context(), request)
}

func (l tail) now() string { return must(l.list("", "")).Snapshot }

func (l tail) lists(from, at, redos string, commits ...*plan.Removal) exec.TableListing {
	l.t.Helper()
	listing, err := l.list(from, at)
	got := []string{fmt.Sprintf("%d applied, %d reported", len(listing.Applied), len(listing.Revisions))}
	for _, f := range listing.Files {
		got = append(got, path.Base(f.Path))
	}
	want := []string{redos}
	for _, c := range commits {
		want = append(want, c.Files[0].Name)
	}
	slices.Sort(got)
	if slices.Sort(want); err != nil || !slices.Equal(got, want) || at != "" && listing.Snapshot != at {
		l.t.Errorf("got %q of %s (%v), want %q", got, listing.Snapshot, err, want)
	}
	return listing
}

func (l tail) refuses(from, at, why string) {
	l.t.Helper()
	_, err := l.list(from, at)
	l.outcome(err, why)
}

func withTails(t *testing.T, test func(tail)) {
	inBoth(t, func(_ *testing.T, l *lake) { test(tail{lake: l}) })
}

func TestListingFollowsRedos(t *testing.T) {
	withTails(t, func(l tail) {
		a, first := l.commitRun("a1", nil), l.now()
		b, second := l.commitRun("x1", nil), l.now()
		b = l.commitRun("b3", l.commitRun("b2 x2", b))
		c := l.commitRun("c1", new(plan.Removal))
		a = l.commitRun("a2", a)
		reported := l.lists(first, "", "2 applied, 1 reported", b, c).Revisions
		if applied := l.lists("", first, "1 applied, 0 reported", a).Applied; !slices.Equal(applied, reported) {
			l.t.Errorf("one redo has the names %q and %q", applied, reported)
		}
		l.lists(second, "", "0 applied, 3 reported", c)
		l.lists(first, second, "2 applied, 0 reported", b)
		l.lists("", second, "3 applied, 0 reported", a, b)
		l.commitRun("", b)
		l.lists(first, second, "3 applied, 0 reported")
		l.commitRun("a9", &plan.Removal{All: true, ErasesOthers: true})
		l.refuses(second, "", "rebuild the outputs (--id NEW --rebuild)")
		l.refuses("", first, "may have changed")
	})
}

func TestRedoOfTwoRanges(t *testing.T) {
	withTails(t, func(l tail) {
		a, first := l.commitRun("a1", nil), l.now()
		b, second := l.commitRun("b1", nil), l.now()
		both := l.commitRun("c1", &plan.Removal{Files: slices.Concat(a.Files, b.Files)})
		l.lists(first, "", "0 applied, 1 reported", b)
		l.refuses("", first, "may have changed")
		l.refuses(first, second, "may have changed")
		l.lists("", second, "1 applied, 0 reported", both)
	})
}

func TestRevisedListingAfterMaintenance(t *testing.T) {
	withTails(t, func(l tail) {
		a, first := l.commitRun("a1", nil), l.now()
		l.add("b1")
		l.add("b2", l.partitions)
		l.compact()
		l.lists("", first, "0 applied, 0 reported", a)
		must(0, l.Delete(l.t.Context(), l.names(a.Files[0].Name)...))
		l.refuses("", first, "are gone")
		l.add("a2", l.partitions)
		l.refuses("", first, "may have changed")
		l.expire()
		l.refuses("", first, "expired")
	})
}

func TestSkipChangesSkipsRedosOfEarlierRows(t *testing.T) {
	withTails(t, func(l tail) {
		l.skipsChanges = true
		a, first := l.commitRun("a1", nil), l.now()
		a, b := l.commitRun("a2", a), l.commitRun("b2", l.commitRun("b1", nil))
		if warnings := l.lists(first, "", "1 applied, 0 reported", b).Warnings; len(warnings) != 1 {
			l.t.Errorf("got the warnings %q", warnings)
		}
		l.add("a3", l.partitions)
		l.lists("", first, "1 applied, 0 reported", a)
	})
}

func TestRevisedListingHasTheLatestSchema(t *testing.T) {
	l := tail{lake: newLake(t, "delta")}
	a, first := l.commitRun("a1", nil), l.now()
	l.alter(func(columns []any) []any {
		return append(columns, jsonObject{"name": "note", "type": "string", "nullable": true})
	})
	l.commitRun("a2", a)
	source := delta.Read[struct{ Note string }](newJob(), l.root, delta.OnlyNewRows()).Job().Program()[0]
	_, err := source.ListTable(t.Context(), exec.TableRequest{Name: l.root, At: first, Revised: true})
	l.outcome(err, "")
}
