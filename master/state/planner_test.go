package state

import (
	"time"

	"fletch/internal/plan"
)

// Planner is package planning, which imports this one. So the external test package has to provide it.
var Planner interface {
	Submit(Submit) Command
	Listed(*Job, plan.Listing, time.Time) Command
	Next(*Job, time.Time) Command
	Damaged(*Job, Fail) Fail
	Replan(j *Job, source int, splits []plan.Split, reason string, at time.Time) Replan
}
