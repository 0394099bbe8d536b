package worker

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"fletch/internal/cluster/api"
	"fletch/shuffle"
	"fletch/shuffle/transfer"
)

// copyOutputs handles the order to take over outputs from a worker that leaves. They are copied one after the other, and kept on disk.
//
// A copy is downloaded under a temporary name, verified, renamed, and served before it is reported. So the leader never makes this worker
// the holder of something that readers can't fetch. A crash at any point ends this worker's epoch, and the copies with it.
func (a *agent) copyOutputs(m *api.CopyOrder) {
	j, broken := a.holding(m.GetJob())
	access := a.access()
	access.Tickets, _ = a.config.Credentials.Tickets(m.GetJob())
	path := a.directory("copy") // outside the job's directory, to which its code can write
	a.group.Go(func() error {
		client := transfer.NewClient(m.GetJob(), access)
		defer client.Close()
		for _, name := range m.GetAttempts() {
			err := broken
			if err == nil {
				before := client.FetchedBytes()
				err = a.copyOutput(j, name, path, func() error { return client.Copy(a.ctx, m.GetFrom(), name, path) })
				a.usage.receivedBytes.Add(client.FetchedBytes() - before)
				a.warn("remove a partial copy", os.RemoveAll(path))
			}
			_, gone := errors.AsType[*shuffle.GoneError](err)
			if !gone {
				broken = err // the others would wait for the same timeout
			}
			if err != nil {
				a.post(func() { a.reportCopy(&api.Copied{Attempt: name, Error: api.Text(err.Error()), Gone: gone}) })
			}
		}
		return nil
	})
}

// holding returns a job to which outputs can be added. The leader need not have described it.
func (a *agent) holding(id string) (*job, error) {
	if a.jobs[id] == nil {
		j, err := a.newJob(&api.JobOrder{Job: id}, a.directory(id))
		if err != nil {
			return nil, err
		}
		a.jobs[id] = j
	}
	return a.jobs[id], nil
}

var errNotCopied = errors.New("the output is not here")

// copyOutput makes sure that this worker holds an output, and reports that. fetch writes it to path. It runs outside the loop.
func (a *agent) copyOutput(j *job, name, path string, fetch func() error) error {
	if !validName(strings.ReplaceAll(strings.TrimPrefix(name, j.outputs.job), "_", "x")) {
		return fmt.Errorf("%.200q is not the name of an attempt", name)
	}
	if err, _ := ask(a, func() error { return a.keepCopy(j, name, "") }); !errors.Is(err, errNotCopied) {
		return err // an earlier order may have brought it
	}
	if err := fetch(); err != nil {
		return err
	}
	err, _ := ask(a, func() error { return a.keepCopy(j, name, path) })
	return err
}

// keepCopy reports an output as copied. If it is not here yet, it takes the file at path, unless that is empty.
func (a *agent) keepCopy(j *job, name, path string) error {
	switch {
	case j.ended:
		return errEnded
	case a.leaving.begun():
		return errors.New("it is leaving too")
	case a.held[name] != nil:
	case path == "" && a.disk.last.nearlyFull():
		return errors.New("its disk is nearly full")
	case path == "":
		return errNotCopied
	default:
		if err := j.outputs.receive(name, path); err != nil {
			return err
		}
		a.held[name] = j
	}
	a.reportCopy(&api.Copied{Attempt: name})
	return nil
}

func (a *agent) reportCopy(m *api.Copied) {
	a.copied = append(a.copied, m)
	a.link.wake()
}
