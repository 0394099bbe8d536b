package checkpoint

import (
	"context"
	"slices"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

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
				published, err = storage.PublishedBy(ctx, n.Sink.Path, o.ID)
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

// checkNotRepeated returns an error if a job without --resume would add the very records to a sink that an unfinished run has added.
func (s *Search) checkNotRepeated(ctx context.Context, in *inputs, n *plan.Node) error {
	if n.Connector == nil && n.Sink.Mode != plan.Append || len(in.unversioned) > 0 {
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
