package delta

import (
	"context"
	"fmt"

	"fletch/format/internal/table"
)

// scanner finds the files that a job reads of a snapshot.
type scanner struct {
	*snapshot
	scan    *table.Scan
	times   *partitionTimes
	doubted *doubt // one on which the job's rows depend
	until   int64  // the last version whose appends count; it precedes the snapshot only with Scan.Revised
}

func newScanner(s *snapshot, scan *table.Scan) *scanner {
	return &scanner{snapshot: s, scan: scan, times: newPartitionTimes(s, scan.Uses), until: s.version}
}

func (s *scanner) run(ctx context.Context, probing bool) error {
	list := s.scanAll
	if s.scan.Since != "" {
		list = s.scanAppended
	} else if s.until < s.version {
		list = s.scanAllRevised
	}
	switch err := list(ctx); {
	case err != nil:
		return err
	case s.times.contradictsOption():
		s.scan.Assume(s.times.contradiction(readZone))
	case s.doubted == nil:
	case s.doubted.twice:
		s.scan.Assume(fmt.Sprintf("%v, and is read as the earlier time, as in Spark", s.doubted))
	case probing:
		s.scan.Assume(fmt.Sprintf("%s, so it is shown as UTC: a job needs %s",
			s.times.explain(s.doubted), zoneAdvice(readZone)))
	default:
		return table.Errorf("%s: add %s", s.times.explain(s.doubted), zoneAdvice(readZone))
	}
	return nil
}

func (s *scanner) scanAll(ctx context.Context) error {
	stats := s.schema.statsType(s.scan.Tested)
	return s.segment.replay(ctx, stats, func(a *fileAction) error { return s.offer(a, s.scan.Add) })
}

// offer calls add with the file of an action, unless none of its rows can match.
func (s *scanner) offer(a *fileAction, add func(table.File) error) (err error) {
	s.times.observe(a)
	constants, doubts := s.times.constants(a)
	stats := newStatistics(orZero(a.Stats))
	if s.doubted == nil && len(doubts) > 0 && s.mayMatch(stats, constants, doubts) {
		s.doubted = &doubts[0]
	}
	if !s.mayMatch(stats, constants, nil) {
		return nil
	}
	if a.Size <= 0 {
		return damaged("the file %.200q has no size", a.Path)
	}
	f, root := table.File{Size: a.Size, Rows: stats.rows, Constants: constants}, s.log.store.Root
	if f.Location, err = locate(root, a.Path); err == nil && a.DeletionVector != nil {
		f.Vector, err = a.DeletionVector.resolve(root)
	}
	if err != nil {
		return err
	}
	return add(f)
}

// mayMatch reports whether some rows of a file may match, with any of the times that the doubts allow.
func (s *scanner) mayMatch(stats *statistics, constants []table.Constant, doubts []doubt) bool {
	return s.scan.MayMatch(func(f *table.Field) table.Bounds {
		for _, d := range doubts {
			if d.column == f {
				return table.Bounds{Min: f.Int(d.first.UnixMicro()), Max: f.Int(d.last.UnixMicro()), NoNulls: true}
			}
		}
		for _, c := range constants {
			if c.ID == f.ID {
				return table.Exactly(c.Value)
			}
		}
		return stats.bounds(f, s.schema.statsPaths[f])
	})
}
