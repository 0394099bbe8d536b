package rerun

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// probeAge separates a job's time from the one that it is compared with. It changes every field of a time, from the
// year to the weekday and the nanosecond. It is long, so that a job's function which touches files finds no real ones.
const probeAge = (25*365+140)*24*time.Hour + 12*time.Hour + 31*time.Minute + 31_555_555_555

// findTimesDir returns the plan.RunSpec.TimesDir of a job that has asked for its time, and the job to run in its place.
// If the paths of the outputs may depend on the time, and no directory is known not to, the error is a stop: a retry
// would find no trace of the run, and write its records again. checkpoints may be empty.
func findTimesDir[J Job[J]](job J, checkpoints string) (_ J, dir string, _ error) {
	g, err := job.Submission()
	if err != nil {
		return job, "", err
	}
	job, earlier, probeErr := probe(job, g)
	if err := pathname.AbsoluteOutputs(g); err != nil {
		return job, "", err
	}
	samePath := func(a, b *plan.Node) bool { return a.Sink.Path == b.Sink.Path }
	const advice = "name a directory for the times of the job's runs (--checkpoints), and keep it for every run"
	switch {
	case probeErr == nil && slices.EqualFunc(g.Sinks(), earlier.Sinks(), samePath):
		return job, "", nil
	case checkpoints != "":
		dir, err = pathname.AbsoluteDirectory(checkpoints)
		return job, dir, err
	case probeErr != nil:
		return job, "", fault.Stopf("a retry may not find this run, because an output's path may depend on "+
			"job.Submitted(): %s. The job can't be made with another time to check that: %v", advice, probeErr)
	}
	if dir = commonParent(firstPath(g), firstPath(earlier)); dir == "" {
		return job, "", fault.Stopf("a retry would not find this run, because an output's name depends on "+
			"job.Submitted(): %s", advice)
	}
	return job, dir, nil
}

// probe returns the graph that a job would have had earlier. Even with an error, it returns a job that matches g. That
// job is made last, because its function may leave the time in variables that its operators read.
func probe[J Job[J]](job J, g *plan.Graph) (_ J, earlier *plan.Graph, _ error) {
	submitted := time.Unix(0, g.Submitted)
	other, err := job.At(submitted.Add(-probeAge))
	if err == nil {
		earlier, err = other.Submission()
	}
	if err == nil {
		err = pathname.AbsoluteOutputs(earlier)
	}
	restored, restoreErr := job.At(submitted)
	if restoreErr == nil {
		restoreErr = restored.Match(g)
	}
	if restoreErr != nil {
		return job, nil, cmp.Or(err, restoreErr)
	}
	return restored, earlier, err
}

// firstPath returns the path of the first output of files, or else of the first table. It is empty if there is neither.
func firstPath(g *plan.Graph) string {
	sinks := g.Sinks()
	i := slices.IndexFunc(sinks, (*plan.Node).WritesFiles)
	if i < 0 {
		i = slices.IndexFunc(sinks, (*plan.Node).WritesTable)
	}
	if i < 0 {
		return ""
	}
	return sinks[i].Sink.Path
}

// commonParent returns the closest directory above both paths. It is empty if they share only the root or the scheme.
func commonParent(a, b string) string {
	dir, options := plan.SplitOptions(a)
	root := 0
	if scheme, _, isURL := strings.Cut(dir, "://"); isURL {
		root = len(scheme + "://")
	}
	for dir = strings.TrimRight(dir, "/"); ; {
		slash := strings.LastIndexByte(dir, '/')
		if slash <= root {
			return ""
		}
		if dir = dir[:slash]; strings.HasPrefix(b, dir+"/") {
			return dir + options
		}
	}
}
