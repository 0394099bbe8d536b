package plan_test

import (
	"maps"
	"strconv"
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

func TestLimitsOfFlags(t *testing.T) {
	long, many := strings.Repeat("x", plan.MaxFlagName+1), plan.Flags{}
	for i := range 10_001 {
		many[strconv.Itoa(i)] = plan.IgnoredFlag
	}
	for want, flags := range map[string]plan.Flags{
		"the name of a flag":   {long: plan.IgnoredFlag},
		"the digest of a flag": {"day": strings.Repeat("x", 5000)},
		"10001 flags":          many,
	} {
		g := &plan.Graph{Job: "flags", Flags: flags}
		if err := g.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
}

func TestEndedJobKeepsFlags(t *testing.T) {
	g := &plan.Graph{Flags: plan.Flags{"day": "01234567"}, Run: &plan.RunSpec{}}
	if kept := plan.Compact(g, 0); !maps.Equal(kept.Flags, g.Flags) || plan.GraphBytes(kept) == 0 {
		t.Errorf("it keeps %v, in %d bytes", kept.Flags, plan.GraphBytes(kept))
	}
}
