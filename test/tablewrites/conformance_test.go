package tablewrites

import (
	"context"
	"iter"
	"slices"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/connector/connectortest"
	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/sink"
	"fletch/internal/base/plan"
	"fletch/local"
)

// asConnector gives a table's sink, which takes batches, the form of one that takes records.
func asConnector(l *lake, options ...sink.Option) connector.Sink[row, []string] {
	declare := func(records []row) (*engine.Job, *exec.Operator, *exec.Connector) {
		job := write(l, engine.FromSlice(newJob(), records), append([]sink.Option{l.create, sink.By("part")}, options...)...)
		op := job.Program()[len(job.Program())-1]
		return job, op, op.Steps.In(must(job.Graph()))
	}
	_, op, steps := declare(nil)
	commitWith := func(ctx context.Context, id string, receipts [][]string, c connector.Change) error {
		return steps.Swap(ctx, id, slices.Concat(receipts...), c.Key, c.Old, c.New)
	}
	return connector.Sink[row, []string]{
		Name: "table", Effect: op.Connector.Effect, Begin: steps.Begin, Cleanup: steps.Cleanup, Load: steps.Load, CommitWith: commitWith,
		Save: func(ctx context.Context, c connector.Change) error { return commitWith(ctx, "", nil, c) },
		Commit: func(ctx context.Context, id string, receipts [][]string) error {
			return steps.Commit(ctx, id, slices.Concat(receipts...))
		},
		Write: func(ctx context.Context, id, _ string, records iter.Seq[row]) (receipts []string, err error) {
			job, op, steps := declare(slices.Collect(records))
			op.Steps.In = func(*plan.Graph) *exec.Connector { // only its tasks run, under the given id
				return &exec.Connector{
					Open:   func(t *exec.Task, _, attempt string) exec.Transfer { return steps.Open(t, id, attempt) },
					Route:  func(t *exec.Task, _ string, to exec.Shuffled) (exec.Transfer, error) { return steps.Route(t, id, to) },
					Commit: func(_ context.Context, _ string, all []string) error { receipts = all; return nil },
				}
			}
			if _, err := local.Run(ctx, asOther(job), local.Config{}); err != nil {
				return nil, err
			}
			return receipts, nil
		},
	}
}

func TestConformance(t *testing.T) {
	for _, name := range []string{"disk", "delta", "iceberg", "delta replace", "iceberg replace"} {
		t.Run(name, func(t *testing.T) {
			connectortest.TestSink(t, func(t *testing.T) connectortest.Sink[row, []string] {
				format, _, replaces := strings.Cut(name, " ")
				l := newLake(t, format)
				mode, staged := sink.Append(), l.staged
				if replaces {
					mode, staged = sink.Replace(), l.records
				}
				return connectortest.Sink[row, []string]{
					New:     func(*engine.Job) connector.Sink[row, []string] { return asConnector(l, mode) },
					Records: rows("a1 a2 a3 a4 b5 a6"),
					Staged:  func() ([]string, error) { return staged(), nil },
					Visible: func() ([]row, error) {
						all, err := local.Collect(t.Context(), read[row](l, newJob()))
						if err != nil && (strings.Contains(err.Error(), "answers 404") || strings.Contains(err.Error(), "has no commits")) {
							return nil, nil
						}
						return all, err
					},
				}
			})
		})
	}
}
