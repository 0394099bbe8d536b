package parquetio

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
	"fletch/format/internal/dirs"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan/where"
)

// filter is a condition on the rows of a file. Rows are numbered from the beginning of a batch, and are in ascending order.
type filter interface {
	// reads returns the columns that match needs, as indices in table.columns.
	reads() []int
	// prune returns the rows of a row group that may match, and what remains to be checked for them. That is nil if all match.
	prune(f *file, g *parquet.Group) (spans[int64], filter, error)
	// match moves the rows that match to the front, and returns them. batches has the columns.
	match(batches []*columnBatch, rows []uint32) ([]uint32, error)
}

// binder finds the columns of conditions in a file, and adds them to its table.
type binder struct {
	*table
	root     *parquet.Node
	path     string
	records  *arrow.Schema
	fallible int // how many conditions may fail for a row
}

// bind returns the filter for a condition. A column that the file lacks may be in the names of its directories.
func (b *binder) bind(c where.Tree) (filter, error) {
	if c.Is == "" {
		return b.combine(c)
	}
	var nodes []*parquet.Node
	for _, name := range columnsOf(c) {
		node, found := lookUp(b.root, name)
		switch inDirectories := dirs.Has(b.path, name) && childOf(b.root, name) == nil; {
		case inDirectories && (c.Other != "" || c.ReadsValues()):
			return nil, fmt.Errorf("the condition on column %q can't be checked, because %q is in the names of directories: filter its records in the job", c.Column, name)
		case inDirectories:
			return constant(dirs.Matches(b.path, c.Condition, b.records)), nil
		case !found:
			return b.bindMissing(c, name, node)
		case node.IsGroup() || node.MaxRep > 0:
			return nil, uncheckable(node, name)
		}
		nodes = append(nodes, node)
	}
	f, err := b.compare(nodes, c)
	if err == nil {
		return f, nil
	}
	return b.newUnfit(c, err, nodes...), nil
}

// bindMissing is bind for a column that the file lacks. nearest is the node that lookUp has returned.
func (b *binder) bindMissing(c where.Tree, name string, nearest *parquet.Node) (filter, error) {
	isField := slices.ContainsFunc(b.records.Fields(), func(f arrow.Field) bool { return convert.NameMatches(f.Name, name) })
	switch {
	case nearest != b.root && (nearest.IsGroup() || nearest.MaxRep > 0) && !isStruct(nearest) && !isField:
		return nil, fmt.Errorf("the condition on column %q can't be checked, because %q is %s: filter its records in the job", name, nearest.Name, shapeOf(nearest))
	case b.partial:
		return constant(c.Match(where.Value{})), nil // no row has a value
	}
	columns := "the columns are " + columnNames(b.root)
	if nearest != b.root && nearest.IsGroup() {
		columns = fmt.Sprintf("the columns in %q are %s", nearest.Name, columnNames(nearest))
	}
	err := fmt.Errorf("the condition on column %q: there is no such column (%s): correct its name", name, columns)
	if b.root.Declared == nil {
		err = fmt.Errorf("%w; if only some files have it, give Read the option parquetio.Partial()", err)
	}
	if nearest.IsGroup() || isField {
		return nil, err
	}
	return b.newUnfit(c, err, nearest), nil // a struct that is always null may have any type
}

func (b *binder) newUnfit(c where.Tree, why error, nodes ...*parquet.Node) filter {
	u := &unfit{why: why, nulls: c.Match(where.Value{})}
	for _, n := range nodes {
		u.columns = append(u.columns, b.levelsOf(n))
	}
	b.fallible++
	return u
}

// columnsOf returns the names in a condition without parts.
func columnsOf(c where.Tree) []string {
	if c.Other == "" {
		return []string{c.Column}
	}
	return []string{c.Column, string(c.Other)}
}

func uncheckable(n *parquet.Node, name string) error {
	advice := "filter its records in the job"
	if isStruct(n) && len(n.Children) > 0 {
		advice = fmt.Sprintf("name a column in it, such as %q, or %s", name+"."+n.Children[0].Name, advice)
	}
	return fmt.Errorf("the condition on column %q can't be checked, because it is %s: %s", name, shapeOf(n), advice)
}

func shapeOf(n *parquet.Node) string {
	if n.Repetition == parquet.Repeated {
		return "repeated " + n.String()
	}
	return n.String()
}

// compare returns the filter for a condition without parts, or an error if its values can't be compared.
func (b *binder) compare(nodes []*parquet.Node, c where.Tree) (filter, error) {
	if c.Is == where.If {
		b.fallible++
		return newFunction(b.table, nodes[0], c)
	}
	raw := !c.Prefix && !c.ReadsValues() && slices.ContainsFunc(c.Values, func(v where.Value) bool { return len(v.Text) == 16 })
	var sides []*statistics
	for i, n := range nodes {
		as := arrow.NULL
		if c.Other != "" {
			raw = nodes[1-i].Type == parquet.FixedLenByteArray
		} else {
			as = typeRead(b.fields, n)
		}
		o := orderingOf(n, as, raw)
		if o == nil {
			return nil, uncheckable(n, columnsOf(c)[i])
		}
		sides = append(sides, &statistics{ordering: o, node: n})
	}
	if c.Other != "" && sides[0].kind != sides[1].kind {
		return nil, fmt.Errorf("the condition on column %q compares it with column %q, but one is %v and the other %v: compare numbers with numbers, "+
			"times with times and strings with strings", c.Column, c.Other, nodes[0], nodes[1])
	}
	if c.ReadsValues() && sides[0].kind != where.Text {
		return nil, fmt.Errorf(`the condition on column %q looks for a string, but it is %v: use "if" with a function of that type`, c.Column, nodes[0])
	}
	for _, v := range c.Values {
		if v.Kind != where.Null && !v.Comparable(where.Value{Kind: sides[0].kind}) {
			return nil, fmt.Errorf("the condition on column %q compares it with %v, but it is %v: give Where a value of the column's type, "+
				"and a time.Time or an engine.Date for times and dates", c.Column, v.Kind, nodes[0])
		}
	}
	for _, s := range sides {
		s.column = b.columnOf(s.node)
	}
	if c.Other != "" {
		return newPair(sides[0], sides[1], c.Is), nil
	}
	if c.ReadsValues() {
		return &substring{sides[0], c.Values[0].Text, c.Is == where.Suffix}, nil
	}
	return newMember(sides[0], c.Condition), nil
}

// columnOf returns the column of the table that has the values of a node. It adds one if necessary.
func (t *table) columnOf(n *parquet.Node) int {
	if i := slices.IndexFunc(t.columns, func(s *leaf) bool { return s.node.Column == n.Column && s.as != nil }); i >= 0 {
		return i
	}
	t.columns = append(t.columns, &leaf{node: n, path: n.Name, as: arrow.Null, codec: cast.Conversion{Width: n.Width()}})
	return len(t.columns) - 1
}

// combine returns the filter for a condition with parts. It merges those that compare one column with values.
func (b *binder) combine(c where.Tree) (filter, error) {
	all := &combination{any: c.Any}
	var last []filter // so that they fail only for rows that no other part decides
	for _, part := range c.Parts {
		before := b.fallible
		f, err := b.bind(part)
		if err != nil {
			return nil, err
		}
		if b.fallible > before {
			last = append(last, f)
		} else {
			all.add(f)
		}
	}
	if all.parts = append(all.parts, last...); len(all.parts) == 1 {
		return all.parts[0], nil
	}
	return all, nil
}

// combination matches the rows that all of its parts match, or any of them.
type combination struct {
	any   bool
	parts []filter
}

func constant(matches bool) filter { return &combination{any: !matches} }

func (c *combination) add(f filter) {
	if inner, ok := f.(*combination); ok && inner.any == c.any {
		for _, part := range inner.parts {
			c.add(part)
		}
	} else if !slices.ContainsFunc(c.parts, func(part filter) bool { m, ok := part.(*member); return ok && m.merge(f, c.any) }) {
		c.parts = append(c.parts, f)
	}
}

func (c *combination) reads() (columns []int) {
	for _, part := range c.parts {
		columns = append(columns, part.reads()...)
	}
	return columns
}

func (c *combination) prune(f *file, g *parquet.Group) (spans[int64], filter, error) {
	return c.pruneParts(f, g, func(filter, spans[int64]) {})
}

// pruneParts is prune. It passes to visit the rows that may match each part, until a part decides the result.
func (c *combination) pruneParts(f *file, g *parquet.Group, visit func(part filter, match spans[int64])) (spans[int64], filter, error) {
	rows, rest := spans[int64]{first: !c.any}, &combination{any: c.any}
	for _, part := range c.parts {
		some, open, err := part.prune(f, g)
		visit(part, some)
		switch {
		case err != nil, c.any && open == nil, !c.any && some.empty():
			return some, open, err
		case open == nil || some.empty():
			continue
		case c.any:
			rows = rows.or(some)
		default:
			rows = rows.and(some)
		}
		rest.parts = append(rest.parts, open)
	}
	if !c.any && len(rest.parts) == 0 {
		return rows, nil, nil
	}
	return rows, rest, nil
}

func (c *combination) match(batches []*columnBatch, rows []uint32) (_ []uint32, err error) {
	if c.any {
		return matchAny(rows, len(c.parts), func(i int, rows []uint32) ([]uint32, error) { return c.parts[i].match(batches, rows) })
	}
	for i := 0; i < len(c.parts) && len(rows) > 0 && err == nil; i++ {
		rows, err = c.parts[i].match(batches, rows)
	}
	return rows, err
}

// matchAny is filter.match for n alternatives. Each one gets the rows that no earlier one has matched.
func matchAny(rows []uint32, n int, match func(i int, rows []uint32) ([]uint32, error)) ([]uint32, error) {
	matched, open := bufpool.Get(int(rows[len(rows)-1])+1), bufpool.GetSlice[uint32](len(rows))
	defer bufpool.Put(matched)
	defer bufpool.PutSlice(open)
	clear(matched)
	for i := range n {
		left := 0
		for _, row := range rows {
			open[left] = row
			left += int(1 - matched[row])
		}
		if left == 0 {
			break
		}
		found, err := match(i, open[:left])
		if err != nil {
			return nil, err
		}
		for _, row := range found {
			matched[row] = 1
		}
	}
	kept := 0
	for _, row := range rows {
		rows[kept] = row
		kept += int(matched[row])
	}
	return rows[:kept], nil
}

// unfit is a condition on columns whose values can't be compared. That is an error only if there are any, because programs that infer types
// give a column without values an arbitrary one.
type unfit struct {
	columns []int
	nulls   bool // match
	why     error
}

func (u *unfit) reads() []int { return u.columns }

func (u *unfit) prune(*file, *parquet.Group) (spans[int64], filter, error) { return everything, u, nil }

func (u *unfit) match(batches []*columnBatch, rows []uint32) ([]uint32, error) {
	present := slices.Clone(rows)
	for _, column := range u.columns {
		present = batches[column].having(present, true)
	}
	if len(present) > 0 {
		return nil, u.why
	}
	return rows[:len(rows)*one(u.nulls)], nil
}
