package state_test

import (
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

func init() { state.Planner = planlog.New() }
