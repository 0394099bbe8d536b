package tablesink

import (
	"context"
	"fmt"
	"slices"

	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

func sameTableAdvice(other *plan.Node) string {
	return fmt.Sprintf("%v writes the same table, and could lose its rows: combine the records with engine.Union",
		other)
}

// checkNames refuses to replace rows of a table that another sink of the job names in the same way.
func (s *sink) checkNames() error {
	for _, other := range s.graph.Sinks() {
		if other.ID != s.node.ID && other.WritesTable() && other.Sink.Path == s.node.Sink.Path && s.mode != Append {
			return table.Errorf("%s", sameTableAdvice(other))
		}
	}
	return nil
}

// protectEarlierSinks keeps a sink from replacing the rows of an earlier one that has another name for the table.
// Links, mounts and aliases of hosts can't be resolved in general, so it looks for its staging record through each.
func (s *sink) protectEarlierSinks(ctx context.Context, id string) error {
	for _, other := range s.graph.Sinks() {
		if s.mode == Append || other.ID >= s.node.ID || other.Op != s.node.Op {
			continue
		}
		record, err := s.earlier[other.ID].In(s.graph).Steps.Load(ctx, stagingKey(id))
		switch {
		case err != nil || len(record) == 0:
		case s.mode == Replace || other.Connector.Effect == plan.Replaces,
			slices.Contains(s.graph.Published(), other.ID): // the commit would not see its rows as a conflict
			err = table.Errorf("%s", sameTableAdvice(other))
		default: // they may write different partitions, which only the commit can tell
			_, err = s.update(ctx, id, func(st *staging) {
				st.Blind = false
				st.ConflictAdvice = sameTableAdvice(other)
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
