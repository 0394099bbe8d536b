package storagetest

import (
	"cmp"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Run is a try of a named run that appends to an output.
type Run struct {
	Job, Name string
	// Parts has the content of each part. One such as day=1/a is written to that directory.
	Parts      []string
	Quarantine string
	Redoes     string // the job whose commit it replaces
	Rebuilds   bool
	Suffix     string // default .txt
	Partitions bool   // it replaces those that it writes
}

// Location returns where and what the run commits, given the present state of the output.
func (r Run) Location(t *testing.T, output string) plan.Location {
	t.Helper()
	p := ledger.Proposal{
		Commit: r.Job, Job: "words", Name: r.Name, Kind: ledger.Full,
		Seen: int64(len(manifestOf(t, output).Commits)), Partitions: r.Partitions,
	}
	if r.Redoes != "" {
		p.Repair, p.Redoes = plan.Redo, []string{r.Redoes}
	} else if r.Rebuilds {
		p.Repair = plan.Rebuild
	}
	loc := at(output, plan.Append)
	loc.Suffix, loc.Lease = cmp.Or(r.Suffix, loc.Suffix), brief
	loc.Update = &plan.Update{
		Commit:   r.Job,
		Run:      p.Label(),
		Replaces: r.Rebuilds,
		Repeats:  p.Repair != "",
		Entry:    p.Encode(),
	}
	if len(r.Parts) == 0 || strings.Contains(r.Parts[0], "/") {
		loc.By = []string{"day"}
	}
	return loc
}

// Stage stages the run. Each call of the result commits it as another process would.
func (r Run) Stage(t *testing.T, output string) (commit func() error) {
	t.Helper()
	loc := r.Location(t, output)
	executor := stage(t, r.Job, loc)
	files := publish.NewDirectoryParts(executor, attempt(r.Job, 0, 1), 0)
	for _, text := range r.Parts {
		w, err := files.Create(path.Dir(text))
		must(t, err)
		_, err = io.WriteString(w, text)
		w.AddRows(1)
		must(t, errors.Join(err, files.Add(path.Dir(text), w)))
	}
	list, err := files.Commit()
	must(t, err)
	var quarantine []plan.Part
	if r.Quarantine != "" {
		w, err := executor.Create(attempt(r.Job, 0, 1)+"-quarantine", 0)
		must(t, err)
		quarantine = append(quarantine, commitLines(t, w, r.Quarantine))
	}
	return func() error { return adopt(t, r.Job, loc).Publish([]plan.Part{list}, quarantine...) }
}

// Publish stages and commits the run. The result repeats the commit.
func (r Run) Publish(t *testing.T, output string) (again func() error) {
	t.Helper()
	commit := r.Stage(t, output)
	must(t, commit())
	return commit
}

// WantRows compares the parts that a job would read, in sorted order, and the quarantine.
func WantRows(t *testing.T, output, quarantine string, parts ...string) {
	t.Helper()
	m, found := manifestOf(t, output), read(t, output)
	if slices.Sort(found); !slices.Equal(found, parts) || len(m.Parts) != len(parts) {
		t.Errorf("the output has %q, want %q; its manifest has %v", found, parts, m.Parts)
	}
	if quarantine == "" {
		if wantNothing(t, quarantineOf(output)); m.Quarantine != nil {
			t.Errorf("the manifest has the quarantine %+v", m.Quarantine)
		}
		return
	}
	want(t, quarantineOf(output), quarantine)
	var lines manifest.Tally
	_, err := io.WriteString(&lines, quarantine)
	must(t, err)
	if q := m.Quarantine; q == nil || q.Rows != lines.Rows || q.Bytes != lines.Bytes || q.Sum() != lines.CRC32C {
		t.Errorf("the manifest has the quarantine %+v, want %+v", q, lines)
	}
}

func manifestOf(t *testing.T, output string) manifest.Manifest {
	t.Helper()
	l, err := publish.OpenLedger(t.Context(), at(output, plan.Append))
	must(t, err)
	must(t, l.Close())
	return l.Manifest
}
