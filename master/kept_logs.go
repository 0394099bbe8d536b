package master

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

// keptLogs are the logs of workers that have left for good in this term. Masters store the log of a job only after its end.
type keptLogs struct {
	mu struct {
		sync.Mutex
		logs  []keptLog // each user's oldest first
		bytes int
	}
}

// keptLog is what one job has logged on one worker.
type keptLog struct {
	job, user, incarnation string
	lines                  []*api.LogLine
	bytes                  int
	err                    error // why lines are missing
}

const (
	maxKeptBytes  = 64 << 20
	keptOverhead  = 200         // bytes of a line or a log, besides its text
	logStoredTime = time.Minute // after a job's end, by which the masters have stored its log
)

var errLongLog = errors.New("it has left, and only the beginning of its log was kept")

// keepLogs implements lead.Config.KeepLogs.
func (l *leader) keepLogs(worker string, then func()) {
	var w state.Worker
	var jobs []*state.Job
	l.Read(func(s *state.Machine) {
		w, _ = s.Worker(worker)
		jobs = s.Jobs()
	})
	l.work.Go(func() {
		ctx, cancel := context.WithTimeout(l.ctx, logTimeout)
		defer cancel()
		jobs = slices.DeleteFunc(jobs, func(j *state.Job) bool { return j.Status.Ended() && time.Since(j.Finished) > logStoredTime })
		slices.Reverse(jobs) // time may run out, so the oldest jobs of each user come before their queue
		for _, j := range state.FairOrder(jobs, countByOwner) {
			log := keptLog{job: j.ID, user: j.Owner(), incarnation: w.Incarnation, bytes: keptOverhead}
			_, log.err = (&jobLogs{leader: l, request: &api.JobLogsRequest{Id: j.ID}, receiver: log.add}).fetch(ctx, w)
			l.kept.add(log)
		}
		l.post(then)
	})
}

func (k *keptLog) add(line *api.LogLine) error {
	k.bytes += len(line.GetText()) + len(line.GetMessage()) + len(line.GetAttrs()) + len(line.GetAttempt()) + keptOverhead
	if k.bytes > journal.MaxLogBytes {
		return errLongLog
	}
	k.lines = append(k.lines, line)
	return nil
}

func (k *keptLogs) add(log keptLog) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mu.logs, k.mu.bytes = append(k.mu.logs, log), k.mu.bytes+log.bytes
	if k.mu.bytes > maxKeptBytes {
		k.mu.logs = state.FairOrder(k.mu.logs, func(l keptLog) (string, int64) { return l.user, int64(l.bytes) })
		slices.Reverse(k.mu.logs)
		for k.mu.bytes > maxKeptBytes-journal.MaxLogBytes { // more than necessary, so that sorting is rare
			k.mu.bytes -= k.mu.logs[0].bytes
			k.mu.logs[0], k.mu.logs = keptLog{}, k.mu.logs[1:]
		}
	}
}

// get returns what is kept of a lost worker's log.
func (k *keptLogs) get(job string, w state.Worker) ([]*api.LogLine, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, log := range k.mu.logs {
		if log.job == job && log.incarnation == w.Incarnation {
			return log.lines, log.err
		}
	}
	return nil, errGone
}
