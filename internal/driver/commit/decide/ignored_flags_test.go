package decide_test

import (
	"errors"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// retryWithIgnoredFlag returns a named command whose arguments differ from its first try's in an ignored flag.
func retryWithIgnoredFlag(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, "lake")
	w.Graph.Run.ID, w.Command.Name = "monday", "monday"
	w.Graph.Flags = plan.Flags{"try": plan.IgnoredFlag, "region": "eu"}
	w.Command.Flags = w.Graph.Flags
	return w
}

func TestRepeatWithIgnoredFlag(t *testing.T) {
	for name, c := range map[string]struct {
		earlier func(*ledger.Run)
		stops   bool
	}{
		"only that flag": {func(*ledger.Run) {}, false},
		"another flag":   {func(r *ledger.Run) { r.Flags = plan.Flags{"region": "us"} }, true},
		"another input":  {func(r *ledger.Run) { r.Sources = "others" }, true},
		"unknown flags":  {func(r *ledger.Run) { r.Flags = nil }, true},
	} {
		w := retryWithIgnoredFlag(t)
		first := w.Command
		first.Args = "other"
		c.earlier(&first)
		w.Ledgers[0].SameName = []ledger.Entry{{Run: first}}
		d, err := decide.Decide(w.Facts)
		if fault.IsStop(err) != c.stops || !c.stops && d.Actions[0] != decide.Skip {
			t.Errorf("%s: got %v, %v", name, d.Actions, err)
		}
	}
}

func TestRetryWithIgnoredFlagCompletesCommit(t *testing.T) {
	w := retryWithIgnoredFlag(t)
	keys := runs.SinkKeys(w.Graph)
	w.Runs = []*runs.Run{{
		Name: "monday", Args: "other", Submitted: submitted,
		Sinks:   keys,
		Outputs: []runs.Output{{Key: keys[0], ID: "staged", State: runs.Decided}},
	}}
	if _, err := decide.Decide(w.Facts); !errors.As(err, new(*plan.UnfinishedError)) {
		t.Errorf("got %v, want the commit to be completed first", err)
	}
}
