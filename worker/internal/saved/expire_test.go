package saved

import (
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/provider"
)

const day = 24 * time.Hour

// openAged opens results for a job that is submitted now.
func openAged(t *testing.T, root string, maxAge time.Duration) *Store {
	t.Helper()
	cfg := configOf[string](t, root)
	cfg.MaxAge, cfg.Submitted = maxAge, time.Now()
	s, err := Open(t.Context(), cfg)
	check(t, err)
	return s
}

func saveNow(t *testing.T, s *Store, request, bytes int) {
	t.Helper()
	check(t, s.Save(t.Context(), batchOf(result[string]{keyOf(request), time.Now().UTC(), int64(request), strings.Repeat("x", bytes)})))
}

// onClock is onBoth with a clock that only the test advances.
func onClock(t *testing.T, test func(t *testing.T, root string)) {
	onBoth(t, func(t *testing.T, root string) { synctest.Test(t, func(t *testing.T) { test(t, root) }) })
}

// TestNightsDoNotAddUp has segments that are merged again and again, and others that never are.
func TestNightsDoNotAddUp(t *testing.T) {
	for _, c := range []struct{ bytes, most int }{{1, 20}, {minSegmentBytes / 2, 11}} {
		onClock(t, func(t *testing.T, root string) {
			for night := range 40 {
				s := openAged(t, root, 5*day)
				saveNow(t, s, night, c.bytes)
				kept := requests(t, s)
				if fresh := upTo(night + 1)[max(night-10, 0):]; len(kept) > c.most || !slices.Equal(kept[max(len(kept)-len(fresh), 0):], fresh) {
					t.Fatalf("night %d has the results of %v", night, kept)
				}
				if all := must(s.Marked(t.Context(), keepMarker)); len(all) > 2 {
					t.Fatalf("night %d has the markers %v", night, all)
				}
				<-time.After(day)
			}
		})
	}
}

func TestMergeDropsOnlyExpiredRows(t *testing.T) {
	onClock(t, func(t *testing.T, root string) {
		s, now := openAged(t, root, day), time.Now().UTC()
		check(t, s.Save(t.Context(), batchOf(result[string]{keyOf(0), now.Add(-day), 0, ""}, result[string]{keyOf(1), now, 1, ""})))
		<-time.After(day + time.Hour)
		for i := range fanIn - 1 {
			saveNow(t, s, 2+i, 1)
			clear(s.small[:]) // the next job merges them
		}
		rows, err := drain[string](openAged(t, root, day).Read(t.Context(), all))
		if err != nil || len(rows) != fanIn || rows[0].Request != 1 || !rows[0].Time.Equal(now) {
			t.Errorf("%v, %v", rows, err)
		}
	})
}

func TestLongestAgeDecides(t *testing.T) {
	for other, keeps := range map[time.Duration]time.Duration{time.Hour: 2 * day, 10 * day: 20 * day, 0: keepAllFor} {
		onClock(t, func(t *testing.T, root string) {
			saveNow(t, openAged(t, root, other), 0, 1)
			<-time.After(keeps)
			for range 2 { // the first job must leave the marker of the other
				if kept := requests(t, openAged(t, root, day)); len(kept) != 1 {
					t.Fatalf("another job has the age %v, and its result is gone after %v", other, keeps)
				}
			}
			<-time.After(time.Second)
			s := openAged(t, root, day)
			if left, ages := files(t, s), must(s.Marked(t.Context(), keepMarker)); len(left) > 0 || slices.Contains(ages, uint64(other)) {
				t.Errorf("another job had the age %v, and %v and %v are left", other, left, ages)
			}
		})
	}
}

func TestExpiryByJobsTimeAndClock(t *testing.T) {
	for _, c := range []struct{ submitted, maxAge time.Duration }{{-3 * day, day}, {100 * day, 3 * day}, {0, math.MaxInt64}} {
		onClock(t, func(t *testing.T, root string) {
			saveNow(t, openAged(t, root, time.Hour), 0, 1)
			<-time.After(4 * day)
			cfg := configOf[string](t, root)
			cfg.MaxAge, cfg.Submitted = c.maxAge, time.Now().Add(c.submitted)
			if kept := requests(t, must(Open(t.Context(), cfg))); len(kept) != 1 {
				t.Errorf("%+v: the result is gone", c)
			}
		})
	}
}

// TestExpiryOfRandomIDs has segments with random numbers in place of their times.
func TestExpiryOfRandomIDs(t *testing.T) {
	onClock(t, func(t *testing.T, root string) {
		s := openAged(t, root, day)
		for i, id := range []uint64{1, math.MaxUint64} {
			p := must(s.write(t.Context(), topLevel, batchOf(result[string]{keyOf(i), time.Now().UTC(), int64(i), ""})))[0]
			content := must(s.folder.Get(t.Context(), provider.Info{Name: p.name(), Size: int64(p.bytes)}))
			check(t, s.folder.Delete(t.Context(), p.name()))
			p.id = id
			check(t, s.folder.Put(t.Context(), p.name(), content))
		}
		for _, want := range []int{2, 2, 0} {
			<-time.After(day)
			if kept := requests(t, openAged(t, root, day)); len(kept) != want {
				t.Errorf("%v are kept, want %d", kept, want)
			}
		}
	})
}
