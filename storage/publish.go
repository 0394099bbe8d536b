package storage

import (
	"errors"
	"fmt"
	"strings"

	"fletch/engine/plan"
)

// An error of Publish wraps one of these, unless the job has certainly not published the output. A user who takes a published output for a
// failed one runs the job again, and appends its records twice.
var (
	// ErrPublished means that readers see the output, but a later step has failed.
	ErrPublished = errors.New("is published")
	// ErrLeftovers means that the output is complete, and only cleaning up has failed. It wraps ErrPublished.
	ErrLeftovers = fmt.Errorf("%w, but its temporary files are still there", ErrPublished)
	// ErrMaybePublished means that this process can't tell whether the output is published.
	ErrMaybePublished = errors.New("may be published")
)

// Publication is an output of a job with what is to be published there.
type Publication struct {
	Sink              *plan.Node
	Open              func() (Output, error)
	Parts, Quarantine []plan.Part
}

// PublishAll publishes the outputs of the job with this ID in order, up to the first one that can't be made visible. If any output is or may be
// published, the error begins with the state of each, and wraps ErrPublished or ErrMaybePublished. It wraps ErrLeftovers only if all outputs are
// complete.
func PublishAll(job string, all []Publication) error {
	var failures, leftovers []error
	for i, p := range all {
		switch err := p.publish(); {
		case err == nil:
		case errors.Is(err, ErrLeftovers):
			leftovers = append(leftovers, err)
		case errors.Is(err, ErrPublished):
			failures = append(failures, err)
		default:
			// Every process stops here. So the other outputs are unpublished if this one is, and in doubt if this one is.
			return publishError(job, all[:i], all[i:], errors.Is(err, ErrMaybePublished), errors.Join(append([]error{err}, failures...)...))
		}
	}
	if len(failures) > 0 {
		return publishError(job, all, nil, false, errors.Join(failures...))
	}
	return errors.Join(leftovers...)
}

func (p Publication) publish() error {
	o, err := p.Open()
	if err != nil { // another master may have opened it
		err = fmt.Errorf("output %s %w: %w", p.Sink.Sink.Path, ErrMaybePublished, err)
	} else {
		err = o.Publish(p.Parts, p.Quarantine...)
	}
	if err != nil {
		return fmt.Errorf("%v: %w", p.Sink, err)
	}
	return nil
}

// publishError puts the states before the cause, because the end of a long message is cut off.
func publishError(job string, published, rest []Publication, inDoubt bool, cause error) error {
	const rerunAdvice = "running the job again would write the published records a second time"
	checkAdvice := "before you run the job again, check whether " + manifestName + " there contains " + job
	switch {
	case len(published) == 0 && !inDoubt:
		return cause
	case len(published) == 0:
		return fmt.Errorf("%s %w: %s: %w", pathsOf(rest), ErrMaybePublished, checkAdvice, cause)
	case len(rest) == 0:
		return fmt.Errorf("the job's result %w in %s: %s: %w", ErrPublished, pathsOf(published), rerunAdvice, cause)
	case inDoubt:
		return fmt.Errorf("the job's result %w in %s, and perhaps in %s: %s: %w", ErrPublished, pathsOf(published), pathsOf(rest), checkAdvice, cause)
	}
	return fmt.Errorf("the job's result %w in %s, but not in %s: %s: %w", ErrPublished, pathsOf(published), pathsOf(rest), rerunAdvice, cause)
}

func pathsOf(all []Publication) string {
	paths := make([]string, len(all))
	for i, p := range all {
		paths[i] = p.Sink.Sink.Path
	}
	return strings.Join(paths, ", ")
}
