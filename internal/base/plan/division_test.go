package plan

import (
	"fmt"
	"strings"
	"testing"
)

// TestDivisionReadsEverythingOnce gives three splits, items or partitions to tasks.
func TestDivisionReadsEverythingOnce(t *testing.T) {
	file := Split{Files: []FileRange{{Offset: 10, Length: 10, Size: 20}}}
	splits := []Split{file, file, file}
	ranges := func(bounds ...int64) (shares []Share) {
		for i := 0; i < len(bounds); i += 2 {
			shares = append(shares, Share{Lo: bounds[i], Hi: bounds[i+1]})
		}
		return shares
	}
	sample := func(r SampleRange) []Share {
		return append(ranges(0, 1, 1, 2), Share{Lo: 2, Hi: 3, Sample: &Sample{Ranges: []SampleRange{r}}})
	}
	for _, test := range []struct {
		name    string
		kind    RuleKind
		sampled bool
		shares  []Share
		want    string
	}{
		{"partitions", GroupedPartitions, false, ranges(0, 2, 2, 3), ""},
		{"no task", GroupedPartitions, true, nil, "the 0 tasks"},
		{"twice", GroupedPartitions, false, ranges(0, 2, 1, 3), "reads [1, 3) of 3, after 2"},
		{"a gap", GroupedPartitions, false, ranges(0, 1, 2, 3), "reads [2, 3) of 3, after 1"},
		{"a gap in a sample", SpacedPartitions, true, ranges(0, 1, 2, 3), ""},
		{"nothing", GroupedPartitions, false, ranges(0, 0, 0, 3), "reads [0, 0)"},
		{"too few", EqualItems, false, ranges(0, 2), "read 2 of 3"},
		{"too many", EqualItems, false, ranges(0, 4), "reads [0, 4) of 3"},
		{"splits", EachSplit, false, ranges(0, 1, 1, 2, 2, 3), ""},
		{"a split is left out of a sample", SampledSplits, true, ranges(0, 1, 1, 2), "read 2 of 3"},
		{"two splits", EachSplit, false, ranges(0, 2, 2, 3), "reads 2 splits"},
		{"a sample", SampledSplits, true, sample(SampleRange{Offset: 15, Length: 5}), ""},
		{"a sample in place of everything", EachSplit, false, sample(SampleRange{Offset: 15, Length: 5}), "can't read this sample"},
		{"another file", SampledSplits, true, sample(SampleRange{File: 1, Offset: 15}), "can't read this sample"},
		{"before the split", SampledSplits, true, sample(SampleRange{Offset: 9, Length: 5}), "can't read this sample"},
		{"after the split", SampledSplits, true, sample(SampleRange{Offset: 15, Length: 6}), "can't read this sample"},
	} {
		s := &Spec{Partitions: 3, Sampled: test.sampled, Rule: TaskRule{Kind: test.kind, Items: 3}}
		tasks, err := (&Division{Shares: test.shares}).Tasks(s, splits)
		if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) || err == nil && len(tasks) != len(test.shares) {
			t.Errorf("%s: %d tasks and %v, want %q", test.name, len(tasks), err, test.want)
		}
	}
}
