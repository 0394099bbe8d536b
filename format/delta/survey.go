package delta

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// The newest commits and files decide the spelling, so that appending to a large table stays cheap.
const (
	surveyedCommits = maxFetches
	surveyedFiles   = 10_000
)

// survey is what a table shows of how its writers spell partition values.
type survey struct {
	of    *snapshot
	times *partitionTimes

	// The versions in the last commit of Spark; zero if there is none.
	spark int
	delta [2]int

	localTimes   bool // a timestamp looks like Spark's local time
	foreignZoned bool // a timestamp has a zone, and is not from Fletch
	exponents    bool // a decimal has one
	doubted      *doubt
}

func newSurvey(of *snapshot) *survey {
	return &survey{of: of, times: newPartitionTimes(of, func(*table.Field) bool { return true })}
}

// read looks at the table, unless all writers agree on the types of its partitions.
func (s *survey) read(ctx context.Context, maxFiles int) error {
	varies := func(f *table.Field) bool { return isInstant(f) || f.Scale > maxPlainPlaces }
	if !slices.ContainsFunc(s.of.schema.partitions, varies) {
		return nil
	}
	if err := s.findSpark(ctx); err != nil {
		return err
	}
	seen := 0
	err := s.of.segment.replay(ctx, nil, func(a *fileAction) error {
		if seen++; seen > maxFiles {
			return errFound
		}
		if _, doubts := s.times.constants(a); len(doubts) > 0 {
			s.doubted = &doubts[0]
		}
		s.times.observe(a)
		s.noteSpelling(a)
		return nil
	})
	return table.Ignore(err, errFound)
}

func (s *survey) findSpark(ctx context.Context) error {
	l := s.of.log
	commits := slices.Clone(l.commits[max(len(l.commits)-surveyedCommits, 0):])
	slices.Reverse(commits)
	err := eachCommit(ctx, l.store, commits, func(f logFile) error {
		const engine = "Apache-Spark/%d.%s Delta-Lake/%d.%d"
		var spark, major, minor int
		info, err := infoOf(ctx, l.store, f)
		if _, other := fmt.Sscanf(info.EngineInfo, engine, &spark, new(string), &major, &minor); other == nil {
			s.spark, s.delta = spark, [2]int{major, minor}
			return errFound
		}
		return err
	})
	return table.Ignore(err, errFound)
}

func (s *survey) noteSpelling(a *fileAction) {
	for _, f := range s.of.schema.partitions {
		switch text := partitionValue(a.PartitionValues, f.Stored[0]); {
		case f.Kind == table.Decimal:
			s.exponents = s.exponents || strings.Contains(text, "E")
		case !isInstant(f) || text == "":
		case hasZone(text):
			s.foreignZoned = s.foreignZoned || !strings.HasPrefix(a.Path, "fletch-")
		case len(text) < len(localLayout): // six digits of a fraction may be from any writer
			s.localTimes = true
		}
	}
}

// wantsLocalTimes reports whether Spark would write local times. If nothing tells, a job that names a zone says so.
func (s *survey) wantsLocalTimes() bool {
	switch {
	case len(s.times.columns) == 0:
		return false
	case s.spark > 0 && slices.Compare(s.delta[:], []int{3, 3}) < 0:
		return true
	}
	return !s.foreignZoned && (s.localTimes || s.of.zone != nil && s.spark == 0)
}

// spelling follows Spark. Unless the job names the zone, times are written with one, so they are right in any zone.
func (s *survey) spelling() spelling {
	out := spelling{exponents: s.spark < 4 && (s.spark > 0 || s.exponents)}
	if s.wantsLocalTimes() {
		out.zone = s.of.zone
	}
	return out
}

func (h head) Review(ctx context.Context, mode tablesink.Mode) (string, error) {
	s, files, replaces := newSurvey(h.snapshot), surveyedFiles, mode == tablesink.ReplacePartitions
	if replaces {
		files = math.MaxInt
	}
	if err := s.read(ctx, files); err != nil {
		return "", err
	}
	advice := zoneAdvice(writeZone)
	switch {
	case s.times.contradictsOption():
		return h.log.store.Root + ": " + s.times.contradiction(writeZone), nil
	case h.zone != nil:
	case replaces && s.doubted != nil:
		return "", table.Errorf("%s, so ReplacePartitions() could remove the wrong rows: add %s",
			s.times.explain(s.doubted), advice)
	case s.wantsLocalTimes():
		return "", table.Errorf("the table's partition values are in a local time whose zone it does not record, "+
			"so Spark's dynamic overwrite would miss the new rows: add %s", advice)
	}
	return "", nil
}
