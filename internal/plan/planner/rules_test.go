package planner

// scaled are the rules of package current, which imports this one. So the external test package has to provide them. Rules are the same without
// their Scale.
var scaled, rules Rules

func UseRules(r Rules) {
	scaled, rules = r, r
	rules.Scale = Scale{}
}
