package parquetio

import (
	"math"
	"slices"

	"fletch/engine/exec"
	"fletch/format/internal/parquet"
	"fletch/internal/base/plan/where"
)

// cutoff matches the rows that may still be among the first of an order. Rows that equal the cutoff match, so ties are left to the TopN.
type cutoff struct {
	*statistics
	exec.Restriction
	seeded  *member      // from the statistics of the file; may be nil
	value   *where.Value // of the TopN, when it was last asked
	current *member      // for both; nil: all rows match
}

// seed finds a cutoff before any row is read: the last value of a row group that has n rows for the TopN. Without it, the latest rows of a
// file in the order of time would be found only after all others.
func (c *cutoff) seed(s *scan, n int64) {
	if c.keys.Width == 0 || c.float || c.digits != nil {
		return
	}
	for i := range s.file.footer.Groups {
		g := &s.file.footer.Groups[i]
		e := c.extentOf(s.file, g)
		if e.keys == nil || e.nulls || g.Rows < n || !s.allMatch(g) {
			continue
		}
		if c.seeded == nil {
			c.seeded = &member{statistics: c.statistics, numbers: everything, nulls: c.Nulls}
		}
		if c.current = c.seeded; c.Descending {
			c.seeded.numbers = c.seeded.numbers.and(from(keyAt(e.keys, 0)))
		} else if last := keyAt(e.keys, 1); last < math.MaxInt64 {
			c.seeded.numbers = c.seeded.numbers.and(from(last + 1).not())
		}
	}
}

// allMatch reports whether the footer shows that all rows of a group match the conditions.
func (s *scan) allMatch(g *parquet.Group) bool {
	return s.deleted == nil && !slices.ContainsFunc(s.filter.parts, func(f filter) bool {
		if m, ok := f.(*member); ok {
			_, all := m.overlap(m.extentOf(s.file, g))
			return !all
		}
		return f != s.cutoff
	})
}

// update returns the filter for the latest cutoff, or nil if there is none.
func (c *cutoff) update() *member {
	v := c.Cutoff()
	if v == c.value {
		return c.current
	}
	m := newMember(new(*c.statistics), where.Condition{Is: where.LessEqual, Values: []where.Value{*v}})
	if c.Descending { // unlike >=, this matches NaN
		m = newMember(new(*c.statistics), where.Condition{Is: where.Less, Values: []where.Value{*v}})
		m.numbers, m.texts = m.numbers.not(), m.texts.not()
	}
	if m.nulls = c.Nulls; c.seeded != nil {
		m.merge(c.seeded, false)
	}
	c.value, c.current = v, m
	return m
}

// excludes reports whether no row of a group matches, by the footer. A group may have been planned long before it is read.
func (c *cutoff) excludes(f *file, g *parquet.Group) bool {
	if c == nil {
		return false
	}
	c.extentOf(f, g) // so that the statistics are reviewed once, and not for each cutoff
	m := c.update()
	if m == nil {
		return false
	}
	some, _ := m.overlap(m.extentOf(f, g))
	return !some
}

func (c *cutoff) reads() []int { return []int{c.column} }

// prune leaves itself to be checked in any case, because it may get tighter.
func (c *cutoff) prune(f *file, g *parquet.Group) (spans[int64], filter, error) {
	return spans[int64]{first: !c.excludes(f, g)}, c, nil
}

func (c *cutoff) idle() bool { return c.update() == nil }

func (c *cutoff) match(batches []*columnBatch, rows []uint32) ([]uint32, error) {
	if d := batches[c.column].dict; d != nil {
		defer delete(d.verdicts, c.current) // those of earlier cutoffs would add up
	}
	return c.current.match(batches, rows)
}
