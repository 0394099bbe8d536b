package client

import (
	"context"
	"encoding/base64"
	"fmt"

	"fletch/internal/cluster/api"
)

// maxProfilesBytes limits the profiles of all workers together.
const maxProfilesBytes = 256 << 20

// Profiles are the CPU profiles that one worker has of a job.
type Profiles struct {
	Executors int    // how many were asked for a profile
	Data      []byte // the profiles that they have sent, each a gzip member in the format of pprof; job code can write anything here
	Problem   string // why some are missing, if the cluster knows
}

// Profiles returns the profiles of a job that was submitted with Profile, by worker. It waits until the job's executors have ended, so
// ctx should have a deadline. With an error, it returns what it has received.
func (c *Client) Profiles(ctx context.Context, id string) (map[string]Profiles, error) {
	workers, total := map[string]Profiles{}, 0
	begin := func() {
		clear(workers)
		total = 0
	}
	err := c.logLines(ctx, &api.JobLogsRequest{Id: id, Follow: true, Profile: true}, begin, func(l *api.LogLine) error {
		if total += len(l.GetText()); total > maxProfilesBytes {
			return fmt.Errorf("the job's profiles have more than %d MiB", maxProfilesBytes>>20)
		}
		workers[l.GetWorker()] = workers[l.GetWorker()].with(l)
		return nil
	})
	return workers, err
}

// with adds a line.
func (p Profiles) with(l *api.LogLine) Profiles {
	switch level := l.GetLevel(); {
	case level == api.ProfileBegun:
		p.Executors++
	case level == api.ProfileData:
		var err error
		if p.Data, err = base64.StdEncoding.AppendDecode(p.Data, []byte(l.GetText())); err != nil {
			p.Problem = err.Error()
		}
	case level == "WARN" && l.GetAttempt() == "":
		p.Problem = l.GetText()
	}
	return p
}
