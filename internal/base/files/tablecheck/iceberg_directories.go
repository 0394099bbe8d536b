package tablecheck

import (
	"slices"
	"strings"

	"fletch/internal/base/plan/where"
)

// misreadDirectory returns a directory of an Iceberg table for which a condition on text gives another answer than for its rows, or an empty
// string. Iceberg writes a space as + and a null as null, which in all other directories stand for themselves.
func misreadDirectory(conditions []where.Condition, live snapshot) (first string) {
	for _, c := range conditions {
		if slices.ContainsFunc(c.Values, func(v where.Value) bool { return v.Kind != where.Text && v.Kind != where.Null }) {
			continue
		}
		for name := range live {
			for dir := range strings.SplitSeq(name[:max(strings.LastIndexByte(name, '/'), 0)], "/") {
				column, text, ok := where.Directory(dir)
				if !ok || !strings.EqualFold(column, c.Column) {
					continue
				}
				_, meant, _ := where.Directory(strings.ReplaceAll(dir, "+", " "))
				right := c.MatchText(meant)
				if text == "null" {
					right = c.Match(where.Value{})
				}
				if right != c.MatchText(text) && (first == "" || dir < first) {
					first = dir
				}
			}
		}
	}
	return first
}
