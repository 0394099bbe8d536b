package executor

import (
	"context"
	"time"

	"fletch/internal/cluster/api"
	"fletch/worker/attempt"
)

// putProfileTime is how long the agent may take to accept a profile. By then it has killed an executor that it has told to end.
const putProfileTime = 20 * time.Second

// startProfile starts the CPU profile. The plugin must be open, because the profile lists the files that are mapped at its start.
func (x *executor) startProfile() {
	var err error
	if x.stopProfile, err = attempt.StartProfile(); err != nil {
		x.newLog("").add(warningNow(err.Error()))
	}
}

// putProfile ends the profile, if there is one, and gives it to the agent.
func (x *executor) putProfile() {
	if x.stopProfile == nil {
		return
	}
	request := &api.PutProfileRequest{Data: x.stopProfile()}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.serving), putProfileTime)
	defer cancel()
	_, _ = x.agent.PutProfile(ctx, request) //nolint:errcheck // the client warns of each profile that is missing
}
