package tablewrites

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/format/delta"
	"fletch/format/sink"
)

func (l *lake) listAfter(last exec.TableListing, adopt bool) (exec.TableListing, error) {
	source := delta.Read[row](newJob(), l.root, delta.OnlyNewRows()).Job().Program()[0]
	request := exec.TableRequest{Name: l.root, From: last.Snapshot, FromMark: last.Mark, Adopt: adopt}
	return source.ListTable(l.t.Context(), request)
}

func (l *lake) expectSkipped(last exec.TableListing, what string) {
	l.t.Helper()
	got := fmt.Sprint(must(l.listAfter(last, true)).Warnings)
	if !strings.Contains(got, "--adopt skips") || !strings.Contains(got, what) {
		l.t.Errorf("the warnings %s don't name %s", got, what)
	}
}

func TestSourceIsRestoredFromABackup(t *testing.T) {
	l := newLake(t, "delta")
	l.add("a1")
	first := must(l.listAfter(exec.TableListing{}, false))
	l.add("a2")
	second := must(l.listAfter(first, false))
	must(0, l.Delete(t.Context(), commitKey(2)))
	for version := 2; version < 12; version++ { // beyond a checkpoint
		l.add("b1")
		_, err := l.listAfter(second, false)
		l.outcome(err, "restored from a backup")
		l.outcome(err, fmt.Sprint("loses all rows that were added since the last run, up to version ", version))
		l.expectSkipped(second, fmt.Sprint("up to version ", version))
		byVersion19 := exec.TableListing{Snapshot: second.Snapshot, Mark: first.Mark}
		if files := must(l.listAfter(byVersion19, false)).Files; len(files) != version-2 {
			t.Errorf("version %d has %d new files", version, len(files))
		}
	}
}

func TestAdoptNamesWhatItSkips(t *testing.T) {
	l := newLake(t, "delta")
	l.add("")
	last := must(l.listAfter(exec.TableListing{}, false))
	l.add("a1 a2")
	file := l.names(".parquet")[0]
	l.add("b1", sink.Replace())
	l.expectSkipped(last, "version 3 (WRITE)")
	must(0, l.Delete(t.Context(), file))
	l.expectSkipped(last, path.Base(file)+" (2 rows)")
}
