package state

import (
	"time"

	"fletch/internal/base/plan"
)

// Planner is package planlog, which imports this one. So the external test package has to provide it.
var Planner interface {
	Submit(Submit) Command
	Listed(*Job, plan.Listing, time.Time) Command
	Next(*Job, time.Time) Command
	Replan(*Job, Fail, []plan.Split) Command
}
