package released

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	keyCell   = regexp.MustCompile("\\| `([a-z]+\\.[a-z-]+)` \\|")
	metricRow = regexp.MustCompile("^\\| `(fletch_\\w+)` \\| (\\w+) \\|([^|]*)\\|")
	fieldRow  = regexp.MustCompile("^\\| (`[^|]+`) \\| ([^|]+) \\|")
	quoted    = regexp.MustCompile("`(\\w+)`")
	link      = regexp.MustCompile(`\[([^]]+)\]\([^)]+\)`)
)

// TestReference checks that the released configuration keys, metrics and fields of --json are still there. It reads
// them from the reference, which the tests of cmd/fletch compare with the code. A running cluster shows only some.
func TestReference(t *testing.T) {
	have := slices.Concat(keysAndMetrics(t), jsonFields(t))
	slices.Sort(have)
	recorded(t, "testdata/reference.txt", slices.Compact(have))
}

func keysAndMetrics(t *testing.T) (all []string) {
	for _, line := range lines(t, "../../docs/reference/settings.md") {
		if key := keyCell.FindStringSubmatch(line); key != nil {
			all = append(all, "key "+key[1])
		}
		if metric := metricRow.FindStringSubmatch(line); metric != nil {
			all = append(all, "metric "+metric[1]+" "+metric[2])
			for _, label := range quoted.FindAllStringSubmatch(metric[3], -1) {
				all = append(all, "metric "+metric[1]+" label "+label[1])
			}
		}
	}
	return all
}

// jsonFields returns each field with the heading of its object, and its type.
func jsonFields(t *testing.T) (all []string) {
	object := ""
	for _, line := range lines(t, "../../docs/reference/json-output.md") {
		if heading, ok := strings.CutPrefix(line, "### "); ok {
			object = strings.ToLower(heading)
		}
		if row := fieldRow.FindStringSubmatch(line); row != nil && object != "" {
			for _, name := range quoted.FindAllStringSubmatch(row[1], -1) {
				all = append(all, "json "+object+" ."+name[1]+" "+link.ReplaceAllString(row[2], "$1"))
			}
		}
	}
	return all
}
