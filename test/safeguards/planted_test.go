//go:build integration

package safeguards

import (
	"flag"
	"path/filepath"
	"regexp"
	"testing"
)

const (
	simulator = "test/runsim.TestHistories"
	// scripts is for faults that few histories reach, or that only cause a needless stop after an unusual event.
	scripts = "test/runsim.TestScripts"
	// overtaken is for races whose window is too short for random histories.
	overtaken = "test/runsim.TestOvertakenAtEachCall"
)

// planted has faults in the decisions and the commits, which the simulator must find.
var planted = []file{
	{"internal/driver/commit/decide/run.go", []safeguard{
		{"a run is repeated with other arguments", `case «len(computed) == 0» ||`, "true", simulator},
	}},
	{"internal/driver/commit/decide/others.go", []safeguard{
		{"a commit is not completed first", `if «inTheWay» &&`, "false", simulator},
	}},
	{"internal/driver/commit/decide/outputs.go", []safeguard{
		{"a run's name is not recognised", `switch has := «d.hasRun(n, o)»; {`, "false", simulator},
		{"a lost output is not computed again", `case «o.State == runs.Lost»,`, "false", scripts},
		{"a late retry replaces an unnamed run", `e := v.UnnamedReplacer; «e != nil» &&`, "false", scripts},
		{"the record is trusted for a removed output", `(«!canBeAsked» ||`, "true", simulator},
	}},
	{"internal/driver/commit/decide/files.go", []safeguard{
		{"half a commit goes on with a changed file", `case «d.Partial && changed != nil»:`, "false", scripts},
		{"the retry of a load leaves out late files", `case changed != nil, «len(l.Late) > 0»:`, "false", simulator},
	}},
	{"internal/base/files/newfiles/judge.go", []safeguard{
		{"other arguments skip a file", `case «e.Other != nil» &&`, "false", simulator},
		{"a changed file is read again", `case «e.Changed»:`, "false", simulator},
		{"consumed parts of a compaction are read again", `case «e.Mixed»:`, "false", simulator},
		{"a copy is read", `case !f.MayRepeat && «e.Repeats != ""»:`, "false", simulator},
		{"a load is repeated", `case «e.Load != nil»:`, "false", simulator},
		{"two equal new files are read", `case «f.Repeats != ""»:`, "false", simulator},
	}},
	{"internal/driver/commit/decide/repair.go", []safeguard{
		{"a redo has the present time", `if «d.Target.Submitted != g.Submitted» {`, "false", simulator},
		{"a redo commits the rows of old code", `«o.Code != d.spec.Code»,`, "false", scripts},
	}},
	{"internal/driver/commit/repair/consumed.go", []safeguard{
		{"a repair goes on without an input", `«c.gone = append(c.gone, r)»`, skipped, simulator},
	}},
	{"internal/driver/commit/repair/rebuild.go", []safeguard{
		{"a rebuild removes the rows of another job", `; «other != ""» {`, "false", simulator},
	}},
	{"internal/driver/commit/steps/list_revisions.go", []safeguard{
		{"a reader of a table misses a redo", `«len(t.Revisions) == 0» ||`, "true", simulator},
	}},
	{"internal/driver/commit/steps/abandon.go", []safeguard{
		{"an abandoned run stays staged", `«a.discard(ctx, n, left.ID)»`, "nil", scripts},
	}},
	{"internal/driver/commit/decide/ledgers.go", []safeguard{
		{"an output lags", `if «len(lacks) > 0» {`, "false", simulator},
		{"a restore has undone a load", `; «len(undone) > 0» {`, "false", scripts},
		{"a late retry upserts", `if «d.Retries» && Upserts`, "false", scripts},
	}},
	{"internal/base/files/newfiles/outputs.go", []safeguard{
		{"a reader keeps replaced rows", `if «len(c.Stale) == 0» {`, "true", simulator},
	}},
	{"format/internal/tablesink/others.go", []safeguard{
		{"a rebuild erases another program's rows", `if err != nil || «evidence == ""» {`, "true", scripts},
	}},
	{"format/internal/tablesink/removal.go", []safeguard{
		{"a redo leaves the old rows in a table", `removesRun := !r.All && «len(r.Files) > 0»`, "false", simulator},
	}},
	{"internal/base/files/ledger/position.go", []safeguard{
		{"two jobs share a position", `p.IsNew && «len(readers) > 0» {`, "false", simulator},
		{"a renamed job reads its files again", `; «!settled[its]» &&`, "false", simulator},
	}},
	{"internal/base/files/ledger/restore.go", []safeguard{
		{"a restore is ignored", `if «len(audit.Undone)+len(audit.Revived) == 0» {`, "true", simulator},
	}},
	{"internal/base/files/ledger/commit.go", []safeguard{
		{"a stalled run acts on an outdated decision", `if «rival != nil» {`, "false", simulator},
		{"a late retry replaces newer partitions", `if «p == nil» ||`, "true", simulator},
	}},
	{"internal/driver/commit/runs/try.go", []safeguard{
		{"a dead holder is waited for", `|| «slices.Contains(dead, h.Job)» {`, "false", simulator},
	}},
	{"internal/driver/commit/runs/hold.go", []safeguard{
		{"an unfinished commit is forgotten", `r.Holder != nil || «r.Has(Decided, Committing, Refused, Lost)»`,
			"false", simulator},
	}},
	{"internal/driver/commit/runs/files.go", []safeguard{
		{"half a commit goes on with later files", `return «!known» ||`, "true", scripts},
	}},
	{"internal/driver/commit/steps/commit.go", []safeguard{
		{"a failed commit is marked as published", `case «got.published == outcome.Complete»:`,
			"true", simulator},
	}},
	{"internal/driver/commit/steps/run.go", []safeguard{
		{"half a commit is withdrawn", `if refused && «abandoned» {`, "true", simulator},
	}},
	{"internal/driver/commit/steps/commit_connector.go", []safeguard{
		{"a connector's commit is not recognised", `case err != nil || «l.Manifest.Has(s.to.Update)»:`,
			"false", scripts},
	}},
	{"internal/base/files/provider/folder.go", []safeguard{
		{"a table's commit is not synced again", `return «durable.SyncDir(f.dir)»`, "nil", scripts},
		{"the record is not synced", `err = «file.File.Sync()»`, "nil", simulator},
	}},
	{"internal/base/files/provider/folder_file.go", []safeguard{
		{"a table's data is not synced", `errors.Join(«f.Sync()»,`, "nil", simulator},
	}},
	{"format/internal/tablesink/cleanup.go", []safeguard{
		{"a commit in doubt loses its files", `if «outcomes[i] == Lost» {`, "true", simulator},
	}},
	{"format/internal/tablesink/state.go", []safeguard{
		{"a table's state is overwritten", `|| «!bytes.Equal(was.content, ch.old)» {`, "false", scripts},
	}},
	{"internal/base/files/consumed/change.go", []safeguard{
		{"two jobs consume one file", `case «BaseOf(m) != c.Base» || `, "false", simulator},
	}},
	{"internal/base/files/manifest/state.go", []safeguard{
		{"two jobs advance one position", `if «s.Positions[a.Source] != a.From» {`, "false", overtaken},
	}},
	{"internal/base/files/consumed/copy.go", []safeguard{
		{"a compaction undoes an append", `case «head.Replaces != hashOf(m)»:`, "false", overtaken},
	}},
	{"internal/base/files/partfile/writer.go", []safeguard{
		{"a part is not synced", `err = «w.File.Sync()»`, "nil", simulator},
	}},
	{"internal/base/files/publish/dir.go", []safeguard{
		{"the manifest is not synced", `err = «f.Sync()»`, "nil", simulator},
		{"the names of parts are not synced", `return «durable.SyncDir(ready)»`, "nil", simulator},
		{"the output's name is not synced", `«localfs.SyncUp(filepath.Dir(o.path), o.synced)»`, "nil", simulator},
	}},
	{"internal/base/files/publish/lock.go", []safeguard{
		{"a frozen publisher is not fenced", `if «len(rivals) == 0» && `, "true", scripts},
	}},
	{"internal/base/files/object/publish.go", []safeguard{
		{"a first manifest replaces another", `Condition{Absent: «version == ""», Version`, "false", scripts},
	}},
}

var plant = flag.Bool("plant", false, "plant each fault, which takes minutes; otherwise only check that it still fits")

func TestSimulatorFindsPlantedFaults(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	b := binaries{root: root, dir: t.TempDir()}
	if !*plant {
		if _, err := overlay(root, b.dir, planted); err != nil {
			t.Error(err)
		}
		return
	}
	if err := b.build(t.Context(), planted); err != nil {
		t.Fatal(err)
	}
	simulate := func(t *testing.T, with test, fault string) (string, error) {
		t.Parallel()
		return b.run(t.Context(), with, fault, "-histories=2000", "-test.timeout=30m")
	}
	t.Run("none", func(t *testing.T) {
		if out, err := simulate(t, test{"test/runsim", "Test(Histories|Scripts|OvertakenAtEachCall)"}, ""); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})
	found := regexp.MustCompile(`history \d+ shrinks|VIOLATION: \w+`)
	for _, f := range planted {
		for _, s := range f.safeguards {
			t.Run(s.name, func(t *testing.T) {
				out, err := simulate(t, testsOf(&f, &s)[0], f.id(&s))
				match := found.FindAllString(out, -1)
				if match == nil {
					t.Fatalf("no history shows it: %v\n%s", err, complaint(out))
				}
				t.Log(match)
			})
		}
	}
}
