package render

import (
	"strings"
	"testing"

	"fletch/report"
)

func TestRunTable(t *testing.T) {
	outputs := []report.RunOutput{{State: report.OutputPublished, Rows: new(int64(12))}, {State: report.OutputStaged, Rows: new(int64(3))}}
	compacted := []report.RunOutput{{State: report.OutputCompacted, Rows: new(int64(7))}, {State: report.OutputUnused}}
	var text strings.Builder
	RunTable(&text, report.Runs{
		Outputs: []string{"/lake/eu/events", "s3://lake/us/events"},
		Runs: []report.Run{
			{RunID: "sun", State: report.RunSucceeded, Outputs: compacted},
			{RunID: "mon", State: report.RunUnfinished, Outputs: outputs, Quarantined: 1, Notes: []string{"repeat it"}},
		},
		Unread: &report.Unread{Files: []report.RunInput{{Name: "/in/a", Bytes: 5}}, Ranges: []report.RunRange{{Source: "queue", To: "7"}}},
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
	all := report.Runs{Outputs: texts, Unread: &report.Unread{Error: raw}, Runs: []report.Run{{
		RunID:   raw,
		Job:     raw,
		Notes:   texts,
		Inputs:  []report.RunInput{{Name: raw, Version: raw, Use: raw, OtherNames: texts}},
		Ranges:  []report.RunRange{{Source: raw, From: raw, To: raw}},
		Outputs: []report.RunOutput{{Path: raw, State: report.OutputMissing, Files: []report.RunFile{{Name: raw}}}},
	}}}
	var text strings.Builder
	RunTable(&text, all)
	RunDetails(&text, all)
	AbandonedSummary(&text, report.Abandoned{RunID: raw, Notes: texts, Outputs: []report.AbandonedOutput{{Path: raw, State: raw, Error: raw}}})
	if strings.Contains(text.String(), "\x1b") {
		t.Errorf("%q", &text)
	}
}

func TestAbandonedSummary(t *testing.T) {
	var text strings.Builder
	AbandonedSummary(&text, report.Abandoned{RunID: "mon", Outputs: []report.AbandonedOutput{{Path: "db", State: "unknown", Error: "dial:\n\trefused"}}})
	if text.String() != "run mon\n  db  unknown  dial: refused\n" {
		t.Errorf("%q", &text)
	}
}
