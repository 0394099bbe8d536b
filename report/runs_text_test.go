package report

import (
	"strings"
	"testing"
)

func TestRunTable(t *testing.T) {
	outputs := []RunOutput{{State: OutputPublished, Rows: new(int64(12))}, {State: OutputStaged, Rows: new(int64(3))}}
	compacted := []RunOutput{{State: OutputCompacted, Rows: new(int64(7))}, {State: OutputUnused}}
	var text strings.Builder
	RunTable(&text, Runs{
		Outputs: []string{"/lake/eu/events", "s3://lake/us/events"},
		Runs: []Run{
			{RunID: "sun", State: RunSucceeded, Outputs: compacted},
			{RunID: "mon", State: RunUnfinished, Outputs: outputs, Quarantined: 1, Notes: []string{"repeat it"}},
		},
		Unread: &Unread{Files: []RunInput{{Name: "/in/a", Bytes: 5}}, Ranges: []RunRange{{Source: "queue", To: "7"}}},
	})
	const want = `RUN  STATE         eu/events  us/events  QUARANTINED
sun  succeeded   7 compacted          -
mon  unfinished           12   3 staged            1

mon: repeat it

not yet read
  queue from its beginning to 7
  /in/a  5 B
`
	if text.String() != want {
		t.Errorf("the table is\n%s", &text)
	}
}

func TestRunsAreEscaped(t *testing.T) {
	const raw = "\x1b[2J"
	texts := []string{raw}
	all := Runs{Outputs: texts, Unread: &Unread{Error: raw}, Runs: []Run{{
		RunID:   raw,
		Job:     raw,
		Notes:   texts,
		Inputs:  []RunInput{{Name: raw, Version: raw, Use: raw, OtherNames: texts}},
		Ranges:  []RunRange{{raw, raw, raw}},
		Outputs: []RunOutput{{Path: raw, State: OutputMissing, Files: []RunFile{{Name: raw}}}},
	}}}
	var text strings.Builder
	RunTable(&text, all)
	RunDetails(&text, all)
	AbandonedSummary(&text, Abandoned{RunID: raw, Notes: texts, Outputs: []AbandonedOutput{{raw, raw, raw}}})
	if strings.Contains(text.String(), "\x1b") {
		t.Errorf("%q", &text)
	}
}

func TestAbandonedSummary(t *testing.T) {
	var text strings.Builder
	AbandonedSummary(&text, Abandoned{RunID: "mon", Outputs: []AbandonedOutput{{"db", "unknown", "dial:\n\trefused"}}})
	if text.String() != "run mon\n  db  unknown  dial: refused\n" {
		t.Errorf("%q", &text)
	}
}
