package master

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/backoff"
	"fletch/internal/failpoint"
	"fletch/master/state"
	"fletch/storage"
)

// The decision to publish is final, so publishing is tried again, with growing pauses. A job that has done all its work
// must not fail because of a file system that comes back.
const (
	publishTimeout = time.Hour
	// missingFilesTimeout limits the tries if all masters can be reached and none finds the staged files: perhaps somebody removed
	// them. It also limits the tries to remove them once all outputs are complete.
	missingFilesTimeout = 2 * time.Minute
)

// stageTimeout is how long a job waits for a file system whose server is down.
const stageTimeout = 2 * time.Minute

// serverIsDown reports whether network file systems return this error while their server is down.
func serverIsDown(err error) bool {
	return slices.ContainsFunc([]error{errHangs, unix.EIO, unix.ESTALE, unix.ENOTCONN, unix.ETIMEDOUT, unix.EHOSTDOWN}, func(away error) bool {
		return errors.Is(err, away)
	})
}

// planStages plans the job's next stages. Before the first stages it reserves the job's outputs.
func (l *leader) planStages(j *state.Job) state.Command {
	if j.Status == state.Waiting {
		stage := l.outputs(stageOutputs, j)
		err := l.retry(stageTimeout, func() (final bool, err error) {
			_, err = stage.do(l.ctx)
			return !serverIsDown(err), err
		})
		if err != nil {
			return state.Abort{Job: j.ID, Class: fault.ClassOf(err), Message: err.Error(), At: time.Now()}
		}
	}
	next := j.PlanNext(time.Now())
	failpoint.Pass(failpoint.MasterPlanning)
	return next
}

// publishJob publishes the outputs of a job whose commit is decided.
func (l *leader) publishJob(j *state.Job) state.Command {
	failpoint.Pass(failpoint.MasterPublishing)
	err := l.retryPublishing(j.ID, l.outputs(publishOutputs, j), func(text string) { l.note(j, text) })
	if errors.Is(err, storage.ErrLeftovers) {
		l.config.Log.Warn("could not remove all staged parts of an output", "job", j.ID, "error", err)
		l.note(j, err.Error())
	} else if err != nil {
		return state.Abort{Job: j.ID, Class: fault.ClassOf(err), Message: err.Error(), At: time.Now()}
	}
	failpoint.Pass(failpoint.MasterPublished)
	return state.Published{Job: j.ID, At: time.Now()}
}

// retryPublishing tries until the outputs are published, or more tries are of no use. The error says all that the tries have found out.
func (l *leader) retryPublishing(job string, publish *fallback[struct{}], note func(text string)) error {
	noted := false
	var gone time.Time // since when no master finds the staged files, or only they are left to remove; zero otherwise
	var known error    // the last error which says that outputs are published
	err := l.retry(publishTimeout, func() (final bool, err error) {
		_, err = publish.do(l.ctx)
		if err != nil && !retryable(err) && !errors.Is(err, storage.ErrPublished) {
			_, err = publish.do(l.ctx) // the other masters have tried after this one, and may have published some of the outputs
		}
		if err != nil && errors.Is(known, storage.ErrLeftovers) { // complete outputs stay complete, whatever fails now
			err = known
		} else if errors.Is(err, storage.ErrPublished) {
			known = err
		}
		if err != nil && !noted && retryable(err) && l.ctx.Err() == nil {
			noted = true
			note(fmt.Sprintf("publishing is not finished, trying again: %v", err))
		}
		missing := !publish.unreachable && (errors.Is(err, storage.ErrNotVisible) || errors.Is(err, fs.ErrNotExist))
		switch {
		case !missing && !errors.Is(err, storage.ErrLeftovers):
			gone = time.Time{}
		case gone.IsZero():
			gone = time.Now()
		}
		return !gone.IsZero() && time.Since(gone) > missingFilesTimeout, err
	})
	switch {
	case err == nil || errors.Is(err, storage.ErrPublished):
	case known != nil:
		err = fmt.Errorf("later tries may have published more, but at least %w; the last try: %w", known, err)
	case errors.Is(err, errHangs):
		err = fmt.Errorf("the job's outputs %w: before you run it again, check whether _SUCCESS there contains %s: %w", storage.ErrMaybePublished, job, err)
	}
	return err
}

// note adds an event to a job.
func (l *leader) note(j *state.Job, text string) {
	l.post(func() {
		l.Propose(state.Note{Job: j.ID, Text: text, At: time.Now()}, func(time.Time, state.Outcome, error) {})
	})
}

// retry calls f until it succeeds, fails permanently, or the timeout has passed. f returns final if its error is permanent.
func (l *leader) retry(timeout time.Duration, f func() (final bool, err error)) error {
	pauses := backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	for began := time.Now(); ; {
		final, err := f()
		if err == nil || final || !retryable(err) || time.Since(began) > timeout || pauses.Wait(l.ctx) != nil {
			return err
		}
	}
}

// retryable reports whether an error is worth another try.
func retryable(err error) bool {
	return fault.ClassOf(err) == fault.Retryable || fault.IsOfMachine(err)
}

// abandonTimeout is how long a master tries to remove the staged files of a job.
const abandonTimeout = 2 * time.Minute

// abandonWindow limits how long after a job's end a new leader asks the other masters to remove its staged files. The
// new leader itself does so for all jobs that it knows.
const abandonWindow = time.Hour

// Abandon implements lead.Host. Attempts that are still stopping may write meanwhile, so it tries for a while and then
// logs what is left.
func (l *leader) Abandon(j *state.Job) {
	recent := time.Since(j.Finished) < abandonWindow
	l.work.Go(func() error {
		remove := l.outputs(removeOutputs, j)
		err := l.retry(abandonTimeout, func() (final bool, err error) {
			_, err = remove.do(l.ctx)
			return false, err
		})
		if err != nil && l.ctx.Err() == nil {
			l.config.Log.Warn("could not remove all staged parts of an output", "job", j.ID, "error", err)
		}
		// Another master may have staged them, for this leader or an earlier one, in a file system that this master
		// lacks.
		if recent {
			l.onOthers(removeOutputs, j)
		}
		return nil
	})
}

// stageOnOthers asks all masters to stage the outputs of a job that a worker can't reach. If this master lacks their file
// system, it has staged them in an empty directory, where no worker sees them.
func (l *leader) stageOnOthers(j *state.Job) {
	l.work.Go(func() error {
		l.onOthers(stageOutputs, j)
		return nil
	})
}
