package planner_test

import (
	"fletch/internal/plan/planner"
	"fletch/internal/plan/planner/current"
)

func init() { planner.UseRules(current.Rules()) }
