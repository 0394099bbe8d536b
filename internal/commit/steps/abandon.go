package steps

import (
	"context"
	"errors"

	"fletch/report"
)

// Abandon gives up the unfinished run that the job names. confirm is asked before rows are removed that can't be
// computed again. If it is nil or returns false, nothing changes.
func (j *Job) Abandon(ctx context.Context, confirm func(question string) bool) (report.Abandoned, error) {
	return report.Abandoned{}, errors.ErrUnsupported
}
