package master

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/journal"
	"fletch/master/internal/archive"
	"fletch/master/state"
)

// archiveConfig returns the configuration of this master's archive.
func (m *Master) archiveConfig() archive.Config {
	return archive.Config{
		Dir: filepath.Join(m.config.Dir, "journals"), Bytes: m.config.HistoryBytes, Age: m.config.HistoryAge, Log: m.config.Log, Logs: m.fetchLogs,
		HasRoom: m.hasJournalRoom,
		Owner:   func(job string) string { return cmp.Or(m.replica.Job(job), &state.Job{}).Owner() },
		Ended: func(job string) {
			if m.tracer != nil && m.leading.Load() != nil {
				m.tracer.Ended(job)
			}
		},
		Known: func() map[string]bool {
			if !m.replica.Replayed() {
				return nil
			}
			known := map[string]bool{}
			m.replica.Read(func(s *state.Machine) {
				for _, j := range s.Jobs() {
					known[j.ID] = j.Status.Ended()
				}
			})
			return known
		},
	}
}

// fetchLogs calls add with each line that a job has logged. The leader asks the workers, and the other masters ask the leader. On the last try, it
// skips workers that do not answer.
func (m *Master) fetchLogs(ctx context.Context, job string, last bool, add func(journal.LogLine) error) error {
	return m.askLogs(ctx, &api.JobLogsRequest{Id: job, Follow: true}, last, add) // the workers write the last lines after the job's end
}

// askLogs is fetchLogs for any request.
func (m *Master) askLogs(ctx context.Context, request *api.JobLogsRequest, last bool, add func(journal.LogLine) error) error {
	submitted, err := m.submitted(request.GetId())
	if err != nil {
		return err
	}
	take := func(l *api.LogLine) error {
		at := time.Unix(0, l.GetTimeUnixNanos()).Sub(submitted).Microseconds()
		return add(journal.LogLine{
			At: at, Worker: l.GetWorker(), Attempt: l.GetAttempt(), Level: l.GetLevel(), Text: l.GetText(),
			Message: l.GetMessage(), Attrs: []byte(l.GetAttrs()),
		})
	}
	if l := m.leading.Load(); l != nil {
		return l.passLogs(ctx, request, !last, take)
	}
	leader, known := m.replica.Leader()
	if !known {
		return m.notLeader()
	}
	peer, err := m.peers.cluster(leader.Address)
	if err != nil {
		return err
	}
	stream, err := peer.JobLogs(ctx, request)
	for err == nil {
		var line *api.LogLine
		if line, err = stream.Recv(); err == nil {
			err = take(line)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

const (
	// maxJournalLag is how long after the end of a job all masters have written it to their journals.
	maxJournalLag = 5 * time.Second
	// journalSearchInterval is the pause before other masters are asked again for a journal.
	journalSearchInterval = time.Minute
	// journalPollInterval is the pause between two looks at a journal that lags behind its job.
	journalPollInterval = 5 * time.Millisecond
)

// journal returns a job's journal. If this master lacks some of what happened to a job that has ended, it looks for a complete journal on the other
// masters.
func (m *Master) journal(ctx context.Context, job string) (*archive.Excerpt, error) {
	p, err := m.currentJournal(ctx, job)
	if err == nil && p.Ended && !p.Partial || !m.endedBefore(job, time.Now().Add(-maxJournalLag)) {
		return p, err
	}
	if last, asked := m.journalSearches.Load(job); asked && time.Since(last.(time.Time)) < journalSearchInterval {
		return p, err
	}
	m.journalSearches.Store(job, time.Now())
	for _, address := range m.others() {
		if m.adopt(ctx, address, job) == nil {
			closed(p) //nolint:errcheck // it was only read
			return m.archive.Read(job)
		}
	}
	return p, err
}

// currentJournal returns this master's journal of a job. The archive writes a moment after the state has changed. So if the job has just begun or ended,
// it waits until the journal says so.
func (m *Master) currentJournal(ctx context.Context, job string) (*archive.Excerpt, error) {
	j := m.replica.Job(job)
	if j == nil {
		return m.archive.Read(job)
	}
	changed := j.Submitted
	if j.Status.Ended() {
		changed = j.Finished
	}
	ctx, cancel := context.WithTimeout(ctx, maxJournalLag-max(time.Since(changed), 0))
	defer cancel()
	for {
		p, err := m.archive.Read(job)
		lags := errors.Is(err, archive.ErrUnknown) || err == nil && j.Status.Ended() && !p.Ended
		if !lags || ctx.Err() != nil {
			return p, err
		}
		if err := closed(p); err != nil {
			return nil, err
		}
		m.archive.Hurry()
		backoff.Sleep(ctx, journalPollInterval) //nolint:errcheck // the next poll checks ctx
	}
}

// endedBefore reports whether a job had ended at a time.
func (m *Master) endedBefore(id string, at time.Time) bool {
	j := m.replica.Job(id)
	return j != nil && j.Status.Ended() && j.Finished.Before(at)
}

// adoptTimeout is how long another master may take to send a journal.
const adoptTimeout = 10 * time.Second

// adopt takes over the journal of another master.
func (m *Master) adopt(ctx context.Context, address, job string) error {
	ctx, cancel := context.WithTimeout(ctx, adoptTimeout)
	defer cancel()
	peer, err := m.peers.cluster(address)
	if err != nil {
		return err
	}
	stream, err := peer.JobJournal(ctx, &api.JobJournalRequest{Id: job, Local: true})
	if err != nil {
		return err
	}
	return m.archive.Adopt(job, api.ReadChunks(nil, stream.Recv))
}

// JobJournal sends the journal of a job. To another master it sends only a complete one.
func (s *clusterServer) JobJournal(r *api.JobJournalRequest, stream grpc.ServerStreamingServer[api.JournalPiece]) error {
	ctx := stream.Context()
	send := sender(func(p []byte) error { return stream.Send(&api.JournalPiece{Data: p}) })
	if role := api.Caller(ctx).Role; r.GetLocal() && (role == trust.Master || role == trust.Anyone) {
		p, err := s.archive.Read(r.GetId())
		if errors.Is(err, archive.ErrUnknown) || err == nil && (p.Partial || !p.Ended) {
			err = errors.Join(&api.NotFound{What: "journal of job " + r.GetId()}, closed(p))
		}
		if err != nil {
			return err
		}
		_, err = io.Copy(send, p)
		return errors.Join(err, p.Close())
	}
	if _, err := s.confirmedLeader(ctx); err != nil {
		return err
	}
	if err := s.visible(ctx, r.GetId()); err != nil {
		return err
	}
	return s.writeJournal(ctx, r.GetId(), send)
}

func closed(p *archive.Excerpt) error {
	if p == nil {
		return nil
	}
	return p.Close()
}

// writeJournal writes the journal of a job, and then what it has logged.
func (m *Master) writeJournal(ctx context.Context, job string, w io.Writer) error {
	p, err := m.journal(ctx, job)
	if errors.Is(err, archive.ErrUnknown) {
		return &api.NotFound{What: "journal of job " + job}
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(w, p)
	if err = errors.Join(err, p.Close()); err != nil {
		return err
	}
	logs, _, err := m.archive.Logs(job)
	if errors.Is(err, archive.ErrUnknown) {
		return m.writeLogs(ctx, job, p.Ended, w)
	}
	if err == nil {
		_, err = io.Copy(w, logs)
		err = errors.Join(err, logs.Close())
	}
	return err
}

// writeLogs writes what the workers have of a job's log, because the archive has not stored it yet.
func (m *Master) writeLogs(ctx context.Context, job string, ended bool, w io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	var lines []byte
	err := m.askLogs(ctx, &api.JobLogsRequest{Id: job, Follow: ended}, true, func(l journal.LogLine) error {
		if len(lines) > journal.MaxLogBytes {
			cancel()
			return nil
		}
		lines = journal.Log(lines, l)
		return nil
	})
	if err != nil {
		lines = journal.Log(lines, journal.LogLine{Level: "WARN", Text: "the rest of the log is missing here: fletch job logs has it"})
	}
	_, err = w.Write(lines)
	return err
}

// sender is a function that sends bytes, as a writer.
type sender func([]byte) error

func (s sender) Write(p []byte) (int, error) { return len(p), s(p) }
