package tablewrites

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/sink"
	"fletch/internal/base/plan"
	"fletch/local"
)

// stagedRun is a commit of the run "monday" that is ready to be made.
type stagedRun struct {
	files         []plan.Written
	check, commit func() error
}

func (l *lake) stageRun(text string, r *plan.Removal, options ...sink.Option) stagedRun {
	ctx, id := l.t.Context(), fmt.Sprint("sink", serial.Add(1))
	s, receipts := l.steps(options...), l.receipts(id, text, options...)
	old, _ := l.audit(s)
	s = s.For(plan.RunCommit{Job: "ingest", Run: "monday", Removal: r}).Sparing(nil)
	return stagedRun{
		files:  must(s.Written(ctx, id, receipts)),
		check:  func() error { return s.CheckRemoval(ctx, id, receipts) },
		commit: func() error { return s.Swap(ctx, id, receipts, stateKey, []byte(old), []byte(id)) },
	}
}

// commitRun returns the removal that redoes the commit.
func (l *lake) commitRun(text string, r *plan.Removal, options ...sink.Option) *plan.Removal {
	l.t.Helper()
	run := l.stageRun(text, r, options...)
	l.outcome(errors.Join(run.check(), run.commit(), run.check()), "")
	return &plan.Removal{Files: run.files}
}

func (l *lake) lastCommitKey() string {
	return slices.Max(slices.DeleteFunc(l.names("_delta_log/0"), func(name string) bool {
		return !strings.HasSuffix(name, ".json")
	}))
}

// compact rewrites all files, as another program.
func (l *lake) compact() {
	must(0, l.run(asOther(write(l, read[row](l, newJob()), sink.Replace())), local.Config{}))
	if l.catalog != nil {
		l.catalog.edit(func(meta jsonObject) { lastSummary(meta)["operation"] = "replace" })
		return
	}
	key := l.lastCommitKey()
	l.overwrite(key, strings.ReplaceAll(l.text(key), `"dataChange":true`, `"dataChange":false`))
}

// undo restores the version before the last one.
func (l *lake) undo() {
	if l.catalog != nil {
		l.catalog.edit(func(meta jsonObject) {
			all := meta["snapshots"].([]any)
			meta["current-snapshot-id"] = all[len(all)-1].(jsonObject)["parent-snapshot-id"]
		})
		return
	}
	key := l.lastCommitKey()
	var version int
	must(fmt.Sscanf(key, "t/_delta_log/%d.", &version))
	const info = `{"commitInfo":{"operation":"RESTORE","operationParameters":{"version":%d}}}`
	actions := []string{fmt.Sprintf(info, version-1)}
	reverse := strings.NewReplacer(`"add"`, `"remove"`, `"remove"`, `"add"`)
	for line := range strings.Lines(l.text(key)) {
		if reversed := reverse.Replace(line); reversed != line {
			actions = append(actions, reversed)
		}
	}
	l.log(actions...)
}

func TestRemoval(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		l.addAsOther("a0")
		again := l.stageRun("a2 c2", l.commitRun("a1 b1", nil))
		l.aroundCommit(func(commit func() error) error { l.addAsOther("a9"); return commit() })
		l.outcome(again.commit(), "")
		l.expect("a0 a2 a9 c2")
		nothing := l.commitRun("", &plan.Removal{Files: again.files})
		l.expect("a0 a9")
		l.commitRun("a3", nothing)
		l.expect("a0 a3 a9")
		rebuilt := l.commitRun("b4", &plan.Removal{All: true, ErasesOthers: true})
		l.expect("b4")
		l.commitRun("", &plan.Removal{All: true, Files: rebuilt.Files})
		l.expect("")
	})
}

func TestRemovalOfAReplacement(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		first := l.commitRun("a1 b1", nil, l.partitions)
		l.addAsOther("a9 b9 c9 d9")
		l.stops(l.stageRun("a2 c2", first, l.partitions), "has added the data file")
		first.ErasesOthers = true
		l.commitRun("a2 c2", first, l.partitions)
		l.expect("a2 a9 b9 c2 d9")

		l.stops(l.stageRun("a1", new(plan.Removal), sink.Replace()), "has added the data file")
		first = l.commitRun("a1", &plan.Removal{ErasesOthers: true}, sink.Replace())
		l.addAsOther("a9")
		l.commitRun("b2", first, sink.Replace())
		l.expect("a9 b2")
	})
}

func TestRemovalIsCheckedOnItsOwnBase(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		first := l.commitRun("a1", nil)
		again := l.stageRun("a2", first)
		l.aroundCommit(func(commit func() error) error { l.compact(); return commit() })
		for _, err := range []error{again.commit(), again.check()} {
			if l.outcome(err, first.Files[0].Name+" is no longer"); fault.ClassOf(err) != fault.Permanent {
				t.Errorf("%v is not permanent", err)
			}
		}
		l.expect("a1")
	})
}

func TestRemovalSharesTheAudit(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		first := l.commitRun("a1", nil)
		l.commitRun("b1", nil)
		again := l.stageRun("a2", first)
		l.undo()
		l.outcome(again.commit(), exec.ErrConflict.Error())
	})
}

func TestRemovalOfAFileWithAVector(t *testing.T) {
	l := newLake(t, "delta")
	first := l.commitRun("a1 a2", nil)
	const vector = `"deletionVector":{"storageType":"i","pathOrInlineDv":"x","cardinality":1},"size"`
	name := first.Files[0].Name
	l.log(fileAction("remove", name), strings.Replace(fileAction("add", name), `"size"`, vector, 1))
	l.outcome(l.stageRun("a3", first).commit(), "deleted rows could return")
}

func TestRemovalFromAnAppendOnlyTable(t *testing.T) {
	l := foreign(t, `"appendOnly",`, `"delta.appendOnly":"true",`, "")
	for _, r := range []*plan.Removal{l.commitRun("a1", new(plan.Removal)), {All: true}} {
		repair := l.stageRun("a2", r)
		l.outcome(repair.check(), "delta.appendOnly")
		l.outcome(repair.commit(), "delta.appendOnly")
	}
}

func TestHistoryNamesTheRun(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		for repair, r := range map[string]*plan.Removal{"redo": {}, "rebuild": {All: true, ErasesOthers: true}} {
			l.commitRun("a1", r)
			var got, want string
			if l.catalog != nil {
				got, want = fmt.Sprint(lastSummary(l.catalog.meta)), "fletch.job:ingest fletch.repair:"+repair
			} else {
				got, want = l.text(l.lastCommitKey()), `{"fletchJob":"ingest","fletchRepair":"`+repair
			}
			if !strings.Contains(got, want) || !strings.Contains(got, "monday") {
				t.Errorf("%s lacks the run or %s", got, want)
			}
		}
	})
}
