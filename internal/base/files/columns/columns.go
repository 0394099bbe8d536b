// Package columns describes how the columns that a job appends differ from those of its output. The manifest and the
// formats find the differences.
package columns

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// maxListed is how many changes of each kind an error names.
const maxListed = 8

// Changes holds a phrase for each column that differs. The zero value has none.
type Changes struct{ added, addedNullable, removed, retyped []string }

// CompareDirectories compares the columns in the directories of a part's name with those of sink.By.
func CompareDirectories(part string, by []string) (c Changes) {
	var stored []string
	for directory := range strings.SplitSeq(path.Dir(part), "/") {
		if name, _, ok := strings.Cut(directory, "="); ok {
			stored = append(stored, where.Unescape(name))
		}
	}
	if !slices.Equal(stored, by) {
		note(&c.retyped, "the columns of sink.By from %q to %q", stored, by)
	}
	return c
}

// Add notes a column that only the job has. A nullable one alone is no reason to refuse it.
func (c *Changes) Add(column string, nullable bool) {
	if nullable {
		note(&c.addedNullable, "%.60q", column)
	} else {
		note(&c.added, "%.60q", column)
	}
}

// Remove notes a column that only the output has, unless it is the unnamed index that pandas writes.
func (c *Changes) Remove(column string) {
	if column != "" && !strings.HasPrefix(column, "__index_level_") {
		note(&c.removed, "%.60q", column)
	}
}

// Retype notes a column whose type differs.
func (c *Changes) Retype(column, was, now string) {
	note(&c.retyped, "%.60q from %s to %s", column, was, now)
}

func note(list *[]string, format string, args ...any) {
	switch phrase := fmt.Sprintf(format, args...); {
	case slices.Contains(*list, phrase):
	case len(*list) < maxListed:
		*list = append(*list, phrase)
	case len(*list) == maxListed:
		*list = append(*list, "...")
	}
}

// String is empty if the job may append.
func (c Changes) String() string {
	var clauses []string
	add := func(verb string, phrases []string) {
		if len(phrases) > 0 {
			clauses = append(clauses, "it "+verb+" "+strings.Join(phrases, ", "))
		}
	}
	add("adds", c.added)
	if len(c.added) == 0 && len(c.removed) > 0 { // one of them may be the new name
		add("adds", c.addedNullable)
	}
	add("lacks", c.removed)
	add("changes", c.retyped)
	return strings.Join(clauses, "; ")
}

// Refuse returns the error of a job that would append to an output with a part of other columns, or nil.
func (c Changes) Refuse(to plan.Location, part string) error {
	for _, column := range to.By { // other programs may store these in the files too
		c.removed = slices.DeleteFunc(c.removed, func(phrase string) bool { return phrase == fmt.Sprintf("%.60q", column) })
	}
	if c.String() == "" {
		return nil
	}
	output, _ := plan.SplitOptions(to.Path)
	return fault.WithClass(fault.Permanent, fmt.Errorf("the job can't append other columns to %s than %s has: %v: "+
		"keep the earlier columns and make new ones Optionals, or write to another directory; "+
		"to change the columns of Fletch's parts, first convert them with sink.Replace() and sink.CopyOf",
		output, part, c))
}
