package table

import (
	"errors"
	"fmt"

	"fletch/internal/base/plan/where"
)

// Options are the options that both formats have.
type Options struct {
	OnlyNew       bool
	SkipChanges   bool
	AllowMismatch bool
	Settings      string // the format's other options that change the rows
	Err           error  // from invalid options

	conditions where.Tree // all parts have to match
	selected   string
}

// Where adds a condition: see parquetio.Where.
func (o *Options) Where(column, comparison string, values []any) {
	c, err := where.Parse(column, comparison, values)
	o.conditions.Parts, o.Err = append(o.conditions.Parts, c), errors.Join(o.Err, err)
}

// Combine adds the conditions that n options have given to inner, of which either any or all have to match.
func (o *Options) Combine(either bool, inner *Options, n int) {
	if n == 0 || len(inner.conditions.Parts) != n {
		inner.Err = errors.New("AnyOf and AllOf take one or more of Where, AnyOf and AllOf: give other options to Read itself")
	}
	inner.conditions.Any = either
	o.conditions.Parts, o.Err = append(o.conditions.Parts, inner.conditions), errors.Join(o.Err, inner.Err)
}

// Select notes that an option selects a snapshot, such as "version 3".
func (o *Options) Select(snapshot string) {
	if o.selected != "" {
		o.Err = errors.Join(o.Err, fmt.Errorf("the options select both %s and %s: leave out one of them", o.selected, snapshot))
	}
	o.selected = snapshot
}
