package exec

import (
	"testing"

	"fletch/internal/base/plan"
)

func TestOnlyJoinsSeeOrder(t *testing.T) {
	var (
		mapped  = plan.Node{Kind: plan.Narrow}
		sample  = plan.Node{Kind: plan.Narrow, Order: plan.UsesOrder}
		pipe    = plan.Node{Kind: plan.Narrow, Order: plan.Varies}
		input   = plan.Node{Kind: plan.Exchange}
		join    = plan.Node{Kind: plan.Join, Order: plan.LosesOrder}
		coGroup = plan.Node{Kind: plan.Join, Order: plan.UsesOrder}
		sink    = plan.Node{Kind: plan.Sink}
	)
	for name, c := range map[string]struct {
		chain []plan.Node // each reads the one before, unless it has inputs
		want  bool
	}{
		"a join":            {[]plan.Node{mapped, input, join, sink}, true},
		"a join and a sink": {[]plan.Node{mapped, input, join, {Kind: plan.Sink, Inputs: []int{1}}}, false},
		"a CoGroup":         {[]plan.Node{input, coGroup}, false},
		"a pipe":            {[]plan.Node{pipe, input, join}, false},
		"a later sample":    {[]plan.Node{input, join, sample}, false},
	} {
		task := &Task{program: Program{{}}, stage: new(plan.Stage)}
		for i, n := range c.chain {
			if n.ID = i + 1; n.Inputs == nil {
				n.Inputs = []int{i}
			}
			task.program = append(task.program, &Operator{Node: n})
		}
		if got := task.OnlyJoinsSeeOrder(); got != c.want {
			t.Errorf("before %s: %t", name, got)
		}
	}
}
