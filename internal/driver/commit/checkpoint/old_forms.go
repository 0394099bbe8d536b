// Version 1.8 kept no record of runs (package runs). Instead, each run in the checkpoint record lists the outputs that
// it was going to publish, and marks beside the record say which connectors it has committed. Versions 1.9 and 1.10
// stored the same for a job that had the directory only for its loops.

package checkpoint

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// The name of a mark ends with the ID of an output.
//
//	no mark         the commit was not tried, or has certainly failed; a resumed job commits
//	committing      it may have succeeded; a resumed job asks the user
//	and committed   it has succeeded; a resumed job skips the sink
//
// So the marks must outlive the record that names their run.
const (
	markPrefix      = prefix + "commit" // begins the next two
	startedPrefix   = prefix + "committing."
	committedPrefix = prefix + "committed."
)

type output struct {
	ID          string      `json:"id"`   // publish.OutputID
	Path        string      `json:"path"` // a hash
	Fingerprint fingerprint `json:"fingerprint"`
}

// findPublished makes the job skip the sinks that the resumed runs have published.
func (s *Search) findPublished(ctx context.Context, in *inputs) error {
	for _, n := range s.graph.Sinks() {
		published, err := s.published(ctx, in, n, s.was.Runs)
		if err == nil {
			err = s.checkNotRepeated(ctx, in, n)
		}
		if err != nil {
			return err
		}
		if published {
			s.earlier.Published = append(s.earlier.Published, n.ID)
			s.note("%s is skipped: an earlier run has published it", n.Sink.Path)
		}
	}
	return nil
}

// published reports whether one of the runs has published what a sink would write.
func (s *Search) published(ctx context.Context, in *inputs, n *plan.Node, runs []run) (published bool, err error) {
	if s.graph.OnlyNew() { // the output's own list says what it has
		return false, nil
	}
	// The sinks of connectors may share a name. Only their order tells them apart.
	namesakes := slices.DeleteFunc(slices.Clone(s.graph.Nodes), func(o plan.Node) bool { return o.Sink == nil || o.Sink.Path != n.Sink.Path })
	for _, r := range runs {
		outputs := slices.DeleteFunc(slices.Clone(r.Outputs), func(o output) bool { return o.Path != hash(n.Sink.Path) })
		for i, o := range outputs {
			switch {
			case len(outputs) == len(namesakes) && namesakes[i].ID != n.ID:
				continue
			case n.Connector != nil:
				published, err = s.dir.committed(ctx, n, o.ID)
			default:
				published, err = publish.PublishedBy(ctx, n.Sink.Path, o.ID)
			}
			if err != nil {
				return false, err
			}
			why := in.changed(n.ID, o.Fingerprint)
			if len(outputs) != len(namesakes) {
				why = "the number of outputs with this name has changed"
			}
			switch {
			case !published:
			case why == "":
				return true, nil
			case n.Connector != nil || n.Sink.Mode != plan.Replace:
				return false, fault.Permanentf("job %s has published %s, but %s since: undo that change to resume the job, "+
					"or remove the records that it has added and run it without --resume", r.ID, n.Sink.Path, why)
			}
		}
	}
	return false, nil
}

// committed reports whether a run has committed a connector's sink.
func (d Dir) committed(ctx context.Context, n *plan.Node, id string) (bool, error) {
	names, err := d.list(ctx, markPrefix, func(name string) bool { return name == startedPrefix+id || name == committedPrefix+id })
	if err != nil || len(names) == 0 || slices.Contains(names, committedPrefix+id) {
		return len(names) > 0, err
	}
	return false, fault.Permanentf("an earlier run may have committed to %s: check whether all outputs have its records; "+
		"if not, delete those that it has added, and start over in another directory (--checkpoints)", n.Connector.Name)
}

// checkNotRepeated returns an error if a job without --resume would add the very records to a sink that an unfinished run has added.
func (s *Search) checkNotRepeated(ctx context.Context, in *inputs, n *plan.Node) error {
	if n.Connector == nil && !n.Appends() || len(in.unversioned) > 0 {
		return nil
	}
	published, err := s.published(ctx, in, n, s.discarded)
	switch {
	case published:
		return fault.Permanentf("an unfinished run has already added these records to %s: finish it with --resume, "+
			"or choose a new directory (--checkpoints) to add them again", n.Sink.Path)
	case fault.ClassOf(err) == fault.Permanent: // the job has changed, or the commit is in doubt: that only prevents resuming
		return nil
	}
	return err
}

// Release removes what the previous run of a resumed job has staged and reserved, because that had no lease.
func Release(g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil || len(r.Runs) < 2 {
		return err
	}
	for _, n := range g.Sinks() {
		if !n.WritesFiles() || !n.Lasts() {
			continue
		}
		for _, o := range r.Runs[len(r.Runs)-2].Outputs {
			if o.Path == hash(n.Sink.Path) {
				err = errors.Join(err, publish.ReleaseOutput(o.ID, *n.Sink))
			}
		}
	}
	return err
}

// removeMarks is called once the record is gone.
func (d Dir) removeMarks(ctx context.Context) error {
	err := d.remove(ctx, markPrefix, func(string) bool { return true })
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
