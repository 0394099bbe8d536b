package state_test

import (
	"fletch/internal/planning"
	"fletch/master/state"
)

func init() { state.Planner = planning.New() }
