package rerun

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/plan"
)

// probeAge separates a job's time from the one that it is compared with. It changes every field of a time, from the
// year to the weekday and the nanosecond. It is long, so that a job's function which touches files finds no real ones.
const probeAge = (25*365+140)*24*time.Hour + 12*time.Hour + 31*time.Minute + 31_555_555_555

// TimesDir returns the plan.RunSpec.TimesDir of a named run whose job has asked for its time. checkpoints is the user's
// setting, and may be empty. earlier makes the job's graph again, as if it had been submitted that much earlier.
// Outputs must be absolute. The warnings say why a retry may write to other outputs.
func TimesDir(
	g *plan.Graph, checkpoints string, earlier func(time.Duration) (*plan.Graph, error),
) (dir string, warnings []string) {
	other, err := earlier(probeAge)
	if err != nil {
		const text = "if an output's path depends on job.Submitted(), a retry of this run writes its records again, " +
			"because the job can't be made with another time: %v"
		return "", []string{fmt.Sprintf(text, err)}
	}
	if slices.EqualFunc(g.Sinks(), other.Sinks(), func(a, b *plan.Node) bool { return a.Sink.Path == b.Sink.Path }) {
		return "", nil
	}
	if checkpoints != "" {
		return checkpoints, nil
	}
	if dir = commonParent(firstPath(g), firstPath(other)); dir == "" {
		return "", []string{"an output's name depends on job.Submitted(), so a retry of this run writes its records " +
			"again: name a directory for the run's time (--checkpoints)"}
	}
	return dir, nil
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
