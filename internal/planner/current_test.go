package planner_test

import (
	"fletch/internal/planner"
	"fletch/internal/planner/current"
)

func init() { planner.UseRules(current.Rules()) }
