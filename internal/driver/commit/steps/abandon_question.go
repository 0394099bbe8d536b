package steps

import (
	"context"
	"errors"
	"fmt"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// question returns what the user has to confirm, if staged rows may be the only copy.
func (a *abandoner) question(ctx context.Context) string {
	var sinks []*plan.Node
	var rows int64
	for _, o := range a.target.Outputs {
		if n := o.SinkIn(a.Graph); n != nil && o.Pending() && o.State != runs.Lost {
			sinks, rows = append(sinks, n), rows+o.Totals(n.ID).Rows
		}
	}
	if rows == 0 {
		return ""
	}
	why := a.checkRecomputable(ctx)
	if why == nil {
		return ""
	}
	return mask.Own().Text(fmt.Sprintf("The rows that run %s has staged for %s may be the only copy: %v. Remove them?",
		a.result.RunID, decide.Paths(sinks), why))
}

// checkRecomputable returns an error unless the sources still have what the run has read, apart from lookup tables.
func (a *abandoner) checkRecomputable(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	l, err := a.newLister()
	if err != nil {
		return err
	}
	tables := map[string]bool{}
	for _, n := range l.roots {
		switch {
		case !n.Listed() || a.target.Incremental && !n.Source.OnlyNew:
		case n.Connector != nil || n.ReadsStdin():
			return fmt.Errorf("%v may no longer have their input", n)
		case n.ReadsTable():
			from, to, _ := a.target.Files.Range(n)
			if err := l.listTable(ctx, &tableSource{Node: n, from: from}, to); err != nil {
				return err
			}
			tables[tableName(n)] = true
		}
	}
	if a.target.Inputs == nil {
		return errors.New("their input is not recorded")
	}
	files, err := jobinput.List(ctx, l.graph, l.stages, jobinput.Scope{})
	if err != nil {
		return err
	}
	listed := map[consumed.Entry]bool{}
	for _, in := range files.Loaded() {
		listed[in.Entry()] = true
	}
	inputs, _ := ledger.DecodeInputs(a.target.Inputs) //nolint:errcheck // they are then unknown
	for _, in := range inputs {
		needed := in.Use == ledger.Consumed || !a.target.Incremental && !tables[in.Name]
		if needed && !listed[in.Entry()] {
			return fmt.Errorf("%s has changed, or the job does not find it", in.Name)
		}
	}
	return nil
}
