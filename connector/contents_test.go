package connector_test

import (
	"context"
	"errors"
	"testing"

	"fletch/connector"
	"fletch/engine/exec"
)

func stepsOf(sink connector.Sink[Order, string]) *exec.Connector {
	ops := copyLog(LogSource(Log{"in"}), sink).Program()
	return ops[len(ops)-1].Steps
}

func TestAuditDuringFirstCommit(t *testing.T) {
	for callsBeforeCommit := range 3 {
		calls := 0
		committed := func() bool {
			calls++
			return calls > callsBeforeCommit
		}
		sink := LedgerSink(DB{"out"})
		sink.Load = func(_ context.Context, key string) ([]byte, error) {
			if committed() {
				return []byte(key), nil
			}
			return nil, nil
		}
		sink.Contents = func(context.Context) (connector.Contents, error) {
			if committed() {
				return connector.SomeRecords, nil
			}
			return connector.NoRecords, nil
		}
		value, audit, err := stepsOf(sink).Audit(t.Context(), "key")
		before := len(value) == 0 && audit.Contents == connector.NoRecords
		after := string(value) == "key" && audit.Contents == connector.SomeRecords
		if err != nil || !before && !after {
			t.Errorf("a commit after %d calls: got %q, %+v, %v", callsBeforeCommit, value, audit, err)
		}
	}
}

func TestAuditReturnsErrors(t *testing.T) {
	noValue, noContents := LedgerSink(DB{t.TempDir()}), LedgerSink(DB{t.TempDir()})
	noValue.Load = func(context.Context, string) ([]byte, error) { return []byte("half"), errBroken }
	noContents.Contents = func(context.Context) (connector.Contents, error) { return connector.NoRecords, errBroken }
	for name, sink := range map[string]connector.Sink[Order, string]{"Load": noValue, "Contents": noContents} {
		if _, _, err := stepsOf(sink).Audit(t.Context(), "key"); !errors.Is(err, errBroken) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAuditNeedsStateAndContents(t *testing.T) {
	noState, noContents := plainSink(DB{"out"}), LedgerSink(DB{"out"})
	noState.Contents, noContents.Contents = noContents.Contents, nil
	if stepsOf(noState).Audit != nil || stepsOf(noContents).Audit != nil {
		t.Error("Audit would call a function that the sink lacks")
	}
}
