package state_test

import (
	"fletch/master/planning"
	"fletch/master/state"
)

func init() { state.Planner = planning.New() }
