package api

import (
	"slices"
	"time"

	"fletch/internal/base/plan"
)

func runOf(r *plan.RunSpec) *RunSpec {
	if r == nil {
		return nil
	}
	return &RunSpec{
		Id: Text(r.ID), Dir: []byte(r.Dir), LeaseNanos: int64(r.Lease), Resume: r.Resume, Recompute: r.Recompute, Finishes: r.Finishes, Code: Text(r.Code),
		MaxFiles: r.MaxFiles, MaxBytes: r.MaxBytes, Progress: progressOf(r.Progress),
		Reread: r.Reread, TimesDir: []byte(r.TimesDir), Backdated: r.Backdated, Redo: r.Redo, Rebuild: r.Rebuild,
	}
}

func (c *checker) run(m *RunSpec) *plan.RunSpec {
	if m == nil {
		return nil
	}
	return &plan.RunSpec{
		ID: m.GetId(), Dir: string(m.GetDir()), Lease: time.Duration(c.size("the term of leases", m.GetLeaseNanos())),
		Resume: m.GetResume(), Recompute: m.GetRecompute(), Finishes: m.GetFinishes(), Code: m.GetCode(), Progress: c.progress(m.GetProgress()),
		MaxFiles: c.size("the limit of new files", m.GetMaxFiles()), MaxBytes: c.size("the limit of new bytes", m.GetMaxBytes()),
		Reread: m.GetReread(), TimesDir: string(m.GetTimesDir()), Backdated: m.GetBackdated(),
		Redo: m.GetRedo(), Rebuild: m.GetRebuild(),
	}
}

func progressOf(p *plan.Progress) *RunProgress {
	if p == nil {
		return nil
	}
	return &RunProgress{
		Published: narrowAll(p.Published), Notes: Each(p.Notes, Text), State: []byte(p.State), Files: []byte(p.Files),
		Staged: Each(p.Staged, stagedTotalsOf), Earlier: Each(p.Earlier, stagedTotalsOf),
		Warnings: Each(p.Warnings, Text),
	}
}

func (c *checker) progress(m *RunProgress) *plan.Progress {
	if m == nil {
		return nil
	}
	return &plan.Progress{
		Published: c.nodes("sinks", m.GetPublished()), Notes: m.GetNotes(), State: string(m.GetState()), Files: string(m.GetFiles()),
		Staged: keptTotals(m.GetStaged()), Earlier: keptTotals(m.GetEarlier()), Warnings: keptWarnings(m.GetWarnings()),
	}
}

// keptTotals limits their number, because plan.GraphBytes does not count them.
func keptTotals(totals []*StagedTotals) []plan.StagedTotals {
	return Each(totals[:min(len(totals), maxNodes)], stagedTotals)
}

// maxWarningBytes limits the warnings that masters keep of a listing, because plan.GraphBytes does not count them.
const maxWarningBytes = 32 << 10

func keptWarnings(warnings []string) []string {
	var size int64
	for i := range warnings {
		if size += plan.TextBytes(warnings[i : i+1]); size > maxWarningBytes {
			return append(slices.Clone(warnings[:i]), "further warnings were left out")
		}
	}
	return warnings
}

func stagedTotalsOf(t plan.StagedTotals) *StagedTotals {
	return &StagedTotals{Sink: narrow(t.Sink), Parts: int64(t.Parts), Rows: t.Rows, Bytes: t.Bytes, Quarantined: t.Quarantined}
}

// stagedTotals checks nothing, because a wrong figure for a report must not stop a commit.
func stagedTotals(m *StagedTotals) plan.StagedTotals {
	return plan.StagedTotals{Sink: int(m.GetSink()), Parts: int(m.GetParts()), Rows: m.GetRows(), Bytes: m.GetBytes(), Quarantined: m.GetQuarantined()}
}
