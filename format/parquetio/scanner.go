package parquetio

import (
	"cmp"
	"errors"
	"slices"

	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
)

// scanner implements tablescan.Scanner.
type scanner struct {
	tablescan.Spec
	footers *footers
}

// Scanner is how package table reaches the reader, through probe.With.
func (*options) Scanner(spec tablescan.Spec) tablescan.Scanner { return &scanner{spec, newFooters()} }

func (s *scanner) Open(e tablescan.Env, split plan.Split, deleted func(plan.FileRange) tablescan.Deleted) tablescan.Reader {
	r := newReader(&taskEnv{
		ctx: e.Context, start: e.Start, memory: newMemoryAccount(e.Task, e.Share), footers: s.footers,
		warn: e.Warn, reject: e.Reject, dictionaries: e.Dictionaries,
	}, s.Records, &options{conditions: s.Conditions}, split)
	r.project, r.deletedIn = s.Project, deleted
	return r
}

// Range implements tablescan.Reader.
func (r *reader) Range() plan.FileRange { return r.file.in }

func (s *scanner) Bind(root *parquet.Node) (out tablescan.Binding, _ error) {
	t, err := match(s.Records, &parquet.Footer{Root: root}, false)
	if err != nil {
		return out, err
	}
	conditions, err := (&binder{table: t, root: root, records: s.Records}).bind(s.Conditions)
	if err != nil {
		return out, err
	}
	for i, c := range t.columns {
		if out.Used = append(out.Used, c.node.Column); slices.Contains(conditions.reads(), i) {
			out.Tested = append(out.Tested, c.node.Column)
		}
	}
	out.MayMatch = func(bounds func(int) tablescan.Bounds) bool { return mayMatch(conditions, bounds) }
	return out, cmp.Or(unfitField(t.fields), t.unfitCondition(conditions), checkTextOrder(s.Records, s.Conditions))
}

// unfitField returns why a field can take only the nulls of its column. Unlike a file, a table has not guessed the column's type.
func unfitField(fields []*field) error {
	for _, f := range fields {
		if f.kind == ofNulls && f.node.Logical.Kind != parquet.Null {
			return errors.New(f.unfit)
		}
		if err := unfitField(f.inner); err != nil {
			return err
		}
	}
	return nil
}

// unfitCondition is unfitField for conditions.
func (t *table) unfitCondition(f filter) (err error) {
	switch f := f.(type) {
	case *unfit:
		if t.columns[f.columns[0]].node.Logical.Kind != parquet.Null {
			return f.why
		}
	case *combination:
		for _, part := range f.parts {
			err = cmp.Or(err, t.unfitCondition(part))
		}
	}
	return err
}

func mayMatch(f filter, bounds func(column int) tablescan.Bounds) bool {
	switch f := f.(type) {
	case *combination:
		return slices.ContainsFunc(f.parts, func(part filter) bool { return mayMatch(part, bounds) == f.any }) == f.any
	case *member:
		b := bounds(f.node.Column)
		if some, _ := f.overlap(f.extentWithin(b)); !some || b.MayHave == nil {
			return some
		}
		wanted := f.wanted()
		return wanted == nil || slices.ContainsFunc(wanted, b.MayHave)
	}
	return true
}

// extentWithin returns the extent that a table declares.
func (s statistics) extentWithin(b tablescan.Bounds) extent {
	stats := parquet.Statistics{Min: b.Min, Max: b.Max, Nulls: -1}
	if b.AllNull != b.NoNulls {
		stats.Nulls = int64(one(b.AllNull))
	}
	s.trust = parquet.Trust{Nulls: true, Bounds: true}
	e, _ := s.extent(stats, 1)
	return e
}
