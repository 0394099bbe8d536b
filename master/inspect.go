package master

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/storage"
)

// listTimeout is how long listing a job's inputs may take.
const listTimeout = time.Minute

// inspection is what a master finds in storage before it accepts a job.
type inspection struct {
	graph  *plan.Graph          // with what listing has found; see plan.Input
	splits map[int][]plan.Split // by source of files
}

// inspect inspects the files of a job on this master, or on another one if this master's file systems fail. sent is the
// graph as the client has sent it.
func (l *leader) inspect(ctx context.Context, sent *api.Graph, graph *plan.Graph, stages []plan.Stage) (inspection, error) {
	f := fallback[inspection]{
		master: l.Master,
		local: func() (inspection, error) {
			// Listing records in the graph what it finds, and may continue after another master has answered. So it
			// needs a copy.
			own := *graph
			own.Nodes = slices.Clone(graph.Nodes)
			return inspect(ctx, &own, stages)
		},
		remote: func(ctx context.Context, other api.ClusterClient) (inspection, error) {
			reply, err := other.ListInputs(ctx, &api.ListInputsRequest{Graph: sent})
			if err != nil {
				return inspection{}, err
			}
			splits, err := api.PlanSplits(reply.GetSources())
			if err != nil || reply.GetGraph() == nil { // a master of an earlier version returns no graph
				return inspection{graph, splits}, err
			}
			found, err := reply.GetGraph().Plan()
			return inspection{found, splits}, err
		},
	}
	return f.finish(ctx, listTimeout)
}

// ListInputs inspects the files of a job for the leader if the leader's file systems fail.
func (s *clusterServer) ListInputs(ctx context.Context, r *api.ListInputsRequest) (*api.ListInputsReply, error) {
	graph, stages, err := stagesOf(r.GetGraph())
	if err != nil {
		return nil, err
	}
	found, err := inspect(ctx, graph, stages)
	return &api.ListInputsReply{Sources: api.SplitsOf(found.splits), Graph: api.GraphOf(graph)}, err
}

// inspect lists a job's inputs and splits them, and checks that its outputs don't exist yet.
func inspect(ctx context.Context, graph *plan.Graph, stages []plan.Stage) (inspection, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, listTimeout, fmt.Errorf("the inputs could not be listed within %v", listTimeout))
	defer cancel()
	splits, err := storage.Inputs(ctx, graph, stages)
	if err != nil {
		return inspection{}, err
	}
	return inspection{graph, splits}, checkVacant(graph, stages)
}

// checkVacant returns an error if the job's outputs exist, before any work is done. The outputs are reserved later, when
// the job is planned.
func checkVacant(graph *plan.Graph, stages []plan.Stage) error {
	var errs []error
	for _, s := range stages {
		for _, id := range s.Outputs {
			if n := &graph.Nodes[id]; n.Kind == plan.Sink {
				if err := storage.Vacant(*n.Sink); err != nil {
					errs = append(errs, fmt.Errorf("%v: %w", n, err))
				}
			}
		}
	}
	return errors.Join(errs...)
}
