package overview

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/report"
)

func runsIn(t *testing.T, labels []string, entries ...ledger.Entry) []report.Run {
	t.Helper()
	return Runs(factsOf(t, labels, entries...), true)
}

// factsOf returns those of one output, in which a restore has undone the commit "undone".
func factsOf(t *testing.T, labels []string, entries ...ledger.Entry) Facts {
	t.Helper()
	for i := range entries {
		e := &entries[i]
		e.Number, e.Run = int64(i+1), ledger.Run{Job: "a/job", Name: e.Commit, Submitted: int64(i + 1)}
	}
	head, err := json.Marshal(map[string]any{
		"number": len(entries), "entries": entries, "undone": map[string]bool{"undone": true},
	})
	if err != nil {
		t.Fatal(err)
	}
	state := manifest.State{Runs: labels, Positions: map[string]string{manifest.LedgerKey: string(head)}}
	l, err := ledger.Open("out", consumed.Output{Manifest: manifest.Manifest{State: state}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	history, err := l.History(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g := &plan.Graph{Job: "a/job", Nodes: []plan.Node{{Sink: &plan.Location{Path: "/out"}}}}
	return Facts{Graph: g, Outputs: []Output{{Sink: &g.Nodes[0], History: history, State: state}}}
}

func TestStatesInAnOutput(t *testing.T) {
	partition := []plan.Written{{Replaces: "day=1"}}
	all := runsIn(t, []string{"no label", ledger.Run{Job: "a/job", Name: "of/1.9"}.Label()},
		ledger.Entry{Commit: "small"},
		ledger.Entry{Commit: "copy", Kind: ledger.Copy},
		ledger.Entry{Commit: "early", Files: partition},
		ledger.Entry{Commit: "late", Files: partition},
		ledger.Entry{Commit: "undone", Files: partition})
	var have []string
	for _, r := range all {
		have = append(have, r.RunID+" "+string(r.State)+" "+string(r.Outputs[0].State))
	}
	want := []string{
		"of/1.9 succeeded published",
		"small succeeded compacted",
		"copy succeeded published",
		"early replaced replaced",
		"late succeeded published",
		"undone undone undone",
	}
	if !slices.Equal(have, want) || all[0].Job != "a/job" || all[0].Outputs[0].Rows != nil {
		t.Errorf("the runs are %q, the first one %+v", have, all[0])
	}
}

func TestRangesAreWhatWasRead(t *testing.T) {
	all := runsIn(t, nil, ledger.Entry{
		Advances: []plan.Advance{{Source: "orders", From: "1", To: "5"}},
		Ranges:   []plan.Advance{{Source: "orders", From: "3", To: "5"}, {Source: "idle", From: "2", To: "2"}},
	})
	if want := []report.RunRange{{Source: "orders", From: "3", To: "5"}}; !slices.Equal(all[0].Ranges, want) {
		t.Errorf("the ranges are %+v", all[0].Ranges)
	}
}

func TestReadersLeaveOutRunsThatSkip(t *testing.T) {
	all := runsIn(t, nil,
		ledger.Entry{Commit: "mon", Inputs: []ledger.Input{{Name: "/a"}}},
		ledger.Entry{Commit: "tue", Inputs: []ledger.Input{{Name: "/a", Use: ledger.Skipped}}})
	if found := Readers(all, "/a"); len(found) != 1 || found[0].RunID != "mon" {
		t.Errorf("the file was read by %+v", found)
	}
}

func TestAdviceForAnOutputThatLacksARun(t *testing.T) {
	for _, c := range []struct {
		next    ledger.Kind
		onlyNew bool
		want    string
	}{
		{ledger.Incremental, true, "--redo"},
		{ledger.Copy, true, "--rebuild"},
		{ledger.Copy, false, "new outputs"},
	} {
		f := factsOf(t, nil, ledger.Entry{Commit: "mon", Rows: 1}, ledger.Entry{Commit: "next", Kind: c.next})
		empty := factsOf(t, nil).Outputs[0]
		empty.Sink.Sink.Path = "/empty"
		f.Outputs = append(f.Outputs, empty)
		f.Graph.Nodes = append(f.Graph.Nodes, *empty.Sink, plan.Node{Source: &plan.Input{OnlyNew: c.onlyNew}})
		r := Runs(f, false)[0]
		if r.State != report.RunPartial || len(r.Notes) != 1 || !strings.Contains(r.Notes[0], c.want) {
			t.Errorf("%+v: the run is %s, with the notes %q", c, r.State, r.Notes)
		}
	}
}
