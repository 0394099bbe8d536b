package planner

import (
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

func TestSkewed(t *testing.T) {
	g, err := plantest.Parse("a = items 1 1 | shuffle hash 8\nb = items 1 1 | shuffle hash 8\njoin a b | write out")
	if err != nil {
		t.Fatal(err)
	}
	stages, err := rules.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	if stages, err = rules.Settle(g, stages, plan.Facts{}); err != nil {
		t.Fatal(err)
	}
	const M = 1 << 20
	for _, test := range []struct {
		name string
		a, b []int64
		want plan.Skew
	}{
		{"even", []int64{40 * M, 40 * M, 40 * M, 40 * M, 40 * M, 40 * M, 40 * M, 40 * M}, nil, plan.Skew{}},
		{"small", []int64{0, 0, 32 * M, 0, 0, 0, 0, 0}, nil, plan.Skew{}},
		{"one", []int64{0, 0, 32*M + 1, 0, 0, 0, 0, 0}, nil, plan.Skew{Partition: 2, Bytes: 32*M + 1, MeanBytes: 4 * M}},
		{"four times the mean", []int64{40 * M, 40 * M, 0, 0, 0, 0, 0, 0}, nil, plan.Skew{}},
		{"both sides together", []int64{0, 20 * M, 0, 0, 0, 0, 0, 4 * M}, []int64{0, 20 * M, 0, 0, 0, 0, 0, 4 * M}, plan.Skew{Partition: 1, Bytes: 40 * M, MeanBytes: 6 * M}},
		{"nothing", []int64{0, 0, 0, 0, 0, 0, 0, 0}, nil, plan.Skew{}},
	} {
		t.Run(test.name, func(t *testing.T) {
			facts := plan.Facts{Bytes: map[int][]int64{1: test.a}}
			if test.b != nil {
				facts.Bytes[3] = test.b
			}
			got := rules.Skewed(g, &stages[2], facts)
			if got == nil {
				got = &plan.Skew{}
			}
			if *got != test.want {
				t.Errorf("got %+v, want %+v", *got, test.want)
			}
			if other := rules.Skewed(g, &stages[0], facts); other != nil {
				t.Errorf("a source has %+v", other)
			}
		})
	}
}
