package connector_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/local"
)

func copyLog(from connector.Source[Order, Span], to connector.Sink[Order, string]) *engine.Job {
	job := engine.NewJob("copy")
	connector.Write(connector.Read(job, from), to)
	return job
}

func TestIncompleteDeclarations(t *testing.T) {
	type (
		source = connector.Source[Order, Span]
		sink   = connector.Sink[Order, string]
	)
	const position, state = "needs the functions Advance, PlanRange and Read, and not Plan", "Load, Save and CommitWith, or none"
	plan := func(context.Context) ([]connector.Split[Span], error) { return nil, nil }
	for name, test := range map[string]struct {
		change func(*source, *sink)
		want   string
	}{
		"complete":        {func(*source, *sink) {}, "<nil>"},
		"no Advance":      {func(s *source, _ *sink) { s.Advance = nil }, position},
		"no PlanRange":    {func(s *source, _ *sink) { s.PlanRange = nil }, position},
		"no Read":         {func(s *source, _ *sink) { s.Read = nil }, position},
		"Plan as well":    {func(s *source, _ *sink) { s.Plan = plan }, position},
		"no Load":         {func(_ *source, s *sink) { s.Load = nil }, state},
		"no Save":         {func(_ *source, s *sink) { s.Save = nil }, state},
		"no CommitWith":   {func(_ *source, s *sink) { s.CommitWith = nil }, state},
		"only CommitWith": {func(_ *source, s *sink) { s.Load, s.Save = nil, nil }, state},
		"no Commit":       {func(_ *source, s *sink) { s.Commit = nil }, "needs the functions Write and Commit"},
	} {
		from, to := LogSource(Log{"in"}), LedgerSink(DB{"out"})
		test.change(&from, &to)
		if err := copyLog(from, to).Err(); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

func TestBadPositions(t *testing.T) {
	for name, position := range map[string]string{"empty": "", "binary": "\xff", "long": strings.Repeat("1", 64<<10+1)} {
		from, to := LogSource(Log{t.TempDir()}), LedgerSink(DB{t.TempDir()})
		if _, err := local.Run(t.Context(), copyLog(from, to), local.Config{}); err != nil {
			t.Fatal(err)
		}
		from.Advance = func(context.Context, string) (string, error) { return position, nil }
		_, err := local.Run(t.Context(), copyLog(from, to), local.Config{})
		if text := fmt.Sprint(err); !strings.Contains(text, `the position after "0"`) || !strings.Contains(text, "return 1 to 65536 bytes of UTF-8") {
			t.Errorf("%s: %.300v", name, err)
		}
	}
}
