package planner

// rules are those of package current, which imports this one. So the external test package has to provide them.
var rules Rules

func UseRules(r Rules) { rules = r }
