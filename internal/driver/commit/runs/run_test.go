package runs

import "testing"

func TestRunIsPendingUntilAllDecidedOutputsArePublished(t *testing.T) {
	for state, want := range map[State]bool{Begun: false, Decided: true, Lost: true, Published: false} {
		r := &Run{Outputs: []Output{{State: Published}, {State: state}}}
		if got := r.IsPending(); got != want {
			t.Errorf("with an output that is %s: pending is %t", state, got)
		}
	}
	if (*Run)(nil).IsPending() {
		t.Error("a run that is not recorded is pending")
	}
}
