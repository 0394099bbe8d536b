package worker

import (
	"fmt"

	"fletch/internal/cluster/api"
	"fletch/shuffle/transfer"
)

// probe handles the order to find out whether this worker can reach another one.
func (a *agent) probe(m *api.ProbeOrder) {
	a.group.Go(func() error {
		answer := &api.Probed{Worker: m.GetWorker()}
		switch id, err := transfer.Identify(a.ctx, m.GetAddress(), a.access()); {
		case err != nil:
			answer.Error = api.Text(err.Error())
		case id == "":
			answer.Error = "another service answers there"
		case id != m.GetWorker():
			answer.Error = fmt.Sprintf("worker %.100q answers there", id)
		}
		a.post(func() {
			if a.probed = append(a.probed, answer); m.GetUrgent() {
				a.link.wake()
			}
		})
		return nil
	})
}

// access returns how this worker connects to others, without the tickets of a job.
func (a *agent) access() (access transfer.Access) {
	if creds := a.config.Credentials; creds != nil {
		access.Protect = creds.Protect
	}
	return access
}
