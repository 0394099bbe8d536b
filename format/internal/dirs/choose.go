package dirs

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// Choose returns the files whose directories match the conditions of source.InDirectories. The listing has excluded only
// those that it could without the types of the columns. It is an error if the directories of a file do not decide a
// condition. schema is that of the records.
func Choose(files []plan.FileRange, conditions []where.Condition, schema *arrow.Schema) ([]plan.FileRange, error) {
	var chosen []plan.FileRange
	for _, f := range files {
		switch open, match := where.Below(conditions, f.Path); {
		case !match:
		case len(open) > 0:
			return nil, fault.WithClass(fault.User, fmt.Errorf("%s is below no directory that names the column %s, on which InDirectories has a condition", f.Path, open[0].Column))
		case !slices.ContainsFunc(conditions, func(c where.Condition) bool { return !Matches(f.Path, c, schema) }):
			chosen = append(chosen, f)
		}
	}
	return chosen, nil
}

// Matches reports whether the value that the directories of a file give a column satisfies a condition. Unlike a listing, it knows whether
// NULL is a word or a null, and whether a time is an instant or a day. That depends on the column's field, or on the condition's values if
// the records have no such field. The directories must name the column.
func Matches(path string, c where.Condition, schema *arrow.Schema) bool {
	value, _ := valueOf(path, c.Column)
	text := slices.ContainsFunc(c.Values, func(v where.Value) bool { return v.Kind == where.Text })
	if i := slices.IndexFunc(schema.Fields(), func(f arrow.Field) bool { return convert.NameMatches(f.Name, c.Column) }); i >= 0 {
		f := schema.Field(i)
		if value == where.NullDirectory && f.Nullable && c.Is != where.Equal {
			return c.Match(where.Value{}) // it is read as null; only = asks for the empty strings that share its name
		}
		if typeOf(f) == arrow.DATE32 && !where.MayBeNull(value) {
			return c.MatchDate(value)
		}
		text = arrow.IsBaseBinary(typeOf(f))
	}
	if where.MayBeNull(value) && !text {
		return c.Match(where.Value{})
	}
	return c.MatchText(value)
}
