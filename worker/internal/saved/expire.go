package saved

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
)

// Jobs with different maximum ages may share a directory. So each leaves a marker with its own, and results are removed only when they are
// too old for all.
const (
	keepMarker = "keep" // its digest is exec.SavedSpec.MaxAge
	// keepAllFor is how long the marker of a job without a maximum age counts. It has to lapse, or a job that gets one would keep everything.
	keepAllFor = 100 * 24 * time.Hour
	// expireFor limits how long a task looks for expired segments, because it reports no progress meanwhile. The next job continues.
	expireFor = time.Minute
)

// keptFor returns for how long results are kept for a maximum age: twice as long, so that a run that is resumed later still finds its own.
func keptFor(maxAge time.Duration) time.Duration { return 2 * min(maxAge, math.MaxInt64/2) }

// agreeOnAge sets s.expiry from the markers of all jobs. The job's first task also renews its marker, and removes those that don't count.
func (s *Store) agreeOnAge(ctx context.Context) error {
	if s.cfg.MaxAge == 0 && s.cfg.First > 0 {
		return nil
	}
	markers, err := s.markers(ctx, keepMarker)
	if err != nil {
		return err
	}
	now, longest, keepsAll := time.Now(), s.cfg.MaxAge, s.cfg.MaxAge == 0
	var obsolete []string
	seen := map[time.Duration]bool{}
	for _, m := range slices.Backward(markers) {
		// The newest marker of each age stays. A listing might miss both a marker that is written and one that is deleted meanwhile.
		age, since := time.Duration(min(m.digest, math.MaxInt64)), now.Sub(m.written)
		if seen[age] || age > 0 && since > keptFor(age) || age == 0 && since > keepAllFor {
			obsolete = append(obsolete, m.name)
			continue
		}
		seen[age], longest, keepsAll = true, max(longest, age), keepsAll || age == 0
	}
	if !keepsAll { // a job whose time is in the future must not remove what is still fresh
		s.expiry = now.Add(min(s.cfg.Submitted.Sub(now), 0)).Add(-keptFor(longest))
	}
	if s.cfg.First > 0 {
		return nil
	}
	if err := s.folder.Put(ctx, markerName(keepMarker, now.UnixNano(), uint64(s.cfg.MaxAge)), nil); err != nil || len(obsolete) == 0 {
		return err
	}
	return s.folder.Delete(ctx, obsolete...)
}

// isExpired reports whether no job wants a result of some time any more.
func (s *Store) isExpired(unixNanos int64) bool { return time.Unix(0, unixNanos).Before(s.expiry) }

// mayBeExpired tells by its name whether a segment is worth reading to find out.
func (s *Store) mayBeExpired(p segment) bool {
	newest := time.Unix(int64(p.id>>32), 0)
	return !s.expiry.IsZero() && (newest.Before(s.expiry) || isRandom(newest))
}

// expire deletes a segment if all its rows have expired, and reports whether it is gone.
func (s *Store) expire(ctx context.Context, p segment) (gone bool, _ error) {
	batches, err := s.finishLoad(ctx, s.startLoad(ctx, p))
	if err != nil || slices.ContainsFunc(batches, func(rec arrow.Record) bool { return !s.isExpired(newestOf(rec)) }) {
		return false, err
	}
	if len(batches) == 0 { // it is gone, or damaged
		return true, nil
	}
	if err := s.folder.Delete(ctx, p.name()); err != nil {
		return false, fmt.Errorf("remove old results: %w", err)
	}
	return true, nil
}
