package planner

import "testing"

// scaled are the default rules, and rules are the same without their Scale.
var scaled, rules = *DefaultRules(), *DefaultRules().unscaled()

// If this fails, stored checkpoints are computed again. A new field changes the hash too: update unnamedRules if the
// field's default value divides records as before.
func TestDefaultRulesHaveNoID(t *testing.T) {
	if id := DefaultRules().ID(); id != "" {
		t.Errorf("the default rules have the ID %s", id)
	}
}
