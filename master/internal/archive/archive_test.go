package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/plan"
	"fletch/internal/driver/control/journal"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// log is the log of a replica: entries of commands, from index 1 on.
type log [][]state.Command

// newLog returns the life of a job with four tasks, two of which end in the same entry.
func newLog() log {
	at := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	graph := &plan.Graph{Job: "life", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Range", Type: "int64", Source: &plan.Input{Items: 4}},
		{ID: 1, Kind: plan.Sink, Op: "csvio.Write", Type: "int64", Inputs: []int{0}, Sink: &plan.Location{Path: "/out", Suffix: ".csv"}},
	}}
	var shares []plan.Share
	for i := range int64(4) {
		shares = append(shares, plan.Share{Lo: i, Hi: i + 1})
	}
	commit := func(task int) state.Command {
		return state.Commit{
			Attempt: state.AttemptID{Job: "life", Task: task, Term: 1, Number: uint64(task)}, At: at.Add(time.Second),
			Result: plan.Result{Parts: []plan.Part{{Sink: 1, Partition: task, Name: "part"}}},
		}
	}
	return log{
		{planlog.New().Submit(state.Submit{ID: "life", Graph: graph, At: at})},
		{state.Plan{Job: "life", Divisions: []plan.Division{{Shares: shares}}, At: at}},
		{commit(0)},
		{commit(1), commit(2)},
		{commit(3)},
		{state.Publish{Job: "life", At: at.Add(time.Second)}, state.Published{Job: "life", At: at.Add(time.Second)}},
	}
}

// master is an archive with the state machine that it watches.
type master struct {
	*Archive
	machine *state.Machine
	applied []Applied
	at      int // the index of the latest entry
	stop    func()
}

func start(t *testing.T, config Config) *master {
	t.Helper()
	config.Log = slog.New(slog.DiscardHandler)
	a, err := Open(config)
	if err != nil {
		t.Fatal(err)
	}
	m := &master{Archive: a, machine: state.New()}
	m.machine.Observe(func(c state.Command, changes []state.Change, err error) {
		m.applied = append(m.applied, Applied{c, changes, err})
	})
	m.run(t)
	return m
}

func (m *master) run(t *testing.T) {
	m.stop = backoff.Go(t.Context(), m.Run)
}

// restart opens the archive again. The machine stays as it is, as if its snapshot had everything.
func (m *master) restart(t *testing.T) {
	t.Helper()
	m.stop()
	var err error
	if m.Archive, err = Open(m.config); err != nil {
		t.Fatal(err)
	}
	m.run(t)
}

// apply applies the entries up to an index, as a replica does after each start.
func (m *master) apply(t *testing.T, l log, upTo int) {
	t.Helper()
	for m.at < upTo {
		m.miss(t, l, m.at+1)
		m.Observe(uint64(m.at), m.applied)
		m.applied = nil
	}
}

// miss gets the entries up to an index as another master's state.
func (m *master) miss(t *testing.T, l log, upTo int) {
	t.Helper()
	m.applied = nil
	for ; m.at < upTo; m.at++ {
		for _, c := range l[m.at] {
			if _, err := m.machine.Apply(c); err != nil {
				t.Fatalf("entry %d: %v", m.at+1, err)
			}
		}
	}
}

// text returns a journal without the marks, whose places depend on the time.
func text(t *testing.T, a *Archive) string {
	t.Helper()
	p, err := a.Read("life")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	all, err := io.ReadAll(p)
	if err != nil || p.Partial {
		t.Fatalf("partial: %t, %v", p.Partial, err)
	}
	var lines []string
	for line := range strings.Lines(string(all)) {
		if !strings.Contains(line, `"`+marked+`"`) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

// TestCrashes ends the master after each entry of the log, and cuts the file at random places, as a crash may. The next process applies the log from
// its beginning. In the end the journal is always the same.
func TestCrashes(t *testing.T) {
	l := newLog()
	want := ""
	for upTo := range len(l) + 1 {
		for _, torn := range []int{0, 1, 40, 200, 1 << 20} {
			dir := t.TempDir()
			m := start(t, Config{Dir: dir})
			m.apply(t, l, upTo)
			m.Sync()
			m.stop()
			path := filepath.Join(dir, "life"+journalSuffix)
			if info, err := os.Stat(path); err == nil {
				if err := os.Truncate(path, max(0, info.Size()-int64(torn))); err != nil {
					t.Fatal(err)
				}
			}
			m = start(t, Config{Dir: dir})
			m.apply(t, l, len(l))
			m.Sync()
			got := text(t, m.Archive)
			m.stop()
			if want == "" {
				want = got
			}
			if got != want || strings.Count(got, `"ok"`) != 4 {
				t.Fatalf("after %d entries and %d lost bytes, the journal is\n%s\ninstead of\n%s", upTo, torn, got, want)
			}
		}
	}
}

// TestGap marks a journal as incomplete whose commands came as another master's state, and takes over a complete one.
func TestGap(t *testing.T) {
	l := newLog()
	whole, m := start(t, Config{Dir: t.TempDir()}), start(t, Config{Dir: t.TempDir()})
	defer whole.stop()
	defer m.stop()
	whole.apply(t, l, len(l))
	whole.Sync()
	m.apply(t, l, 3)
	m.Restored()
	m.Sync()
	p, err := m.Read("life")
	if err != nil || !p.Partial || p.Close() != nil {
		t.Fatalf("%+v, %v", p, err)
	}
	if p, err = whole.Read("life"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(m.Adopt("life", p), p.Close()); err != nil {
		t.Fatal(err)
	}
	if got, want := text(t, m.Archive), text(t, whole.Archive); got != want {
		t.Errorf("adopted\n%s\ninstead of\n%s", got, want)
	}
}

// TestLogs stores what a job has logged when it has ended, and tries again if that fails. A long log is cut.
func TestLogs(t *testing.T) {
	tries := make(chan int, 10)
	m := start(t, Config{Dir: t.TempDir(), Logs: func(_ context.Context, job string, _ bool, add func(journal.LogLine) error) error {
		tries <- len(tries)
		for i := range 1000 {
			if err := add(journal.LogLine{At: int64(i), Level: "INFO", Text: fmt.Sprintf("%s %d %s", job, i, strings.Repeat("x", 5000))}); err != nil {
				return err
			}
		}
		return nil
	}})
	defer m.stop()
	m.apply(t, newLog(), 6)
	var stored io.ReadCloser
	for late := time.After(2 * time.Minute); stored == nil; {
		select {
		case <-late:
			t.Fatalf("the logs are not stored after %d tries", len(tries))
		case <-time.After(time.Millisecond):
			stored, _, _ = m.Logs("life")
		}
	}
	defer stored.Close()
	n, last := 0, ""
	if err := journal.ReadLogs(stored, func(l journal.LogLine) error { n, last = n+1, l.Text; return nil }); err != nil {
		t.Fatal(err)
	}
	if n < 500 || n >= 1000 || !strings.Contains(last, "more lines were left out") {
		t.Errorf("%d lines, the last one is %q", n, last)
	}
}

// TestPrune keeps what the master knows, as long as there is room and it is young enough.
func TestPrune(t *testing.T) {
	now := time.Now()
	dir := filepath.Join(t.TempDir(), "masters[1]")
	known := map[string]bool{"running": false, "new": true, "large": true, "older": true, "old": true, "bobs": true}
	owner := func(job string) string { return map[string]string{"bobs": "bob"}[job] }
	a, err := Open(Config{Dir: dir, Bytes: 3000, Owner: owner, Age: time.Hour, Known: func() map[string]bool { return known }, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	for i, f := range []struct {
		name string
		size int
		age  time.Duration
	}{{"running.journal", 9000, 2 * time.Hour}, {"new.journal", 500, 0}, {"new.logs", 500, 0}, {"large.journal", 1500, time.Minute}, {"older.journal", 1000, 2 * time.Minute},
		{"bobs.journal", 400, 30 * time.Minute}, {"old.journal", 1, 2 * time.Hour}, {"forgotten.journal", 1, 30 * time.Minute}} {
		path := filepath.Join(dir, f.name)
		if err := errors.Join(os.WriteFile(path, make([]byte, f.size), 0o600), os.Chtimes(path, now, now.Add(-f.age))); err != nil {
			t.Fatalf("file %d: %v", i, err)
		}
	}
	all := known
	known = nil
	a.prune(now) // which removes nothing yet
	known = all
	a.prune(now)
	files, err := os.ReadDir(dir)
	var names []string
	for _, f := range files {
		names = append(names, f.Name())
	}
	if got, want := strings.Join(names, " "), "bobs.journal large.journal new.journal new.logs running.journal"; err != nil || got != want {
		t.Errorf("%s are left, want %s (%v)", got, want, err)
	}
}

// TestLongLines starts again after a crash in the middle of a long write, and after the end of a job with a long summary.
func TestLongLines(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "masters[1]")
	m := start(t, Config{Dir: dir})
	m.apply(t, newLog(), 3)
	m.Sync()
	want := text(t, m.Archive)
	m.stop()
	path := filepath.Join(dir, "life"+journalSuffix)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, torn := range []int{1, 100 << 10, 5 << 20} {
		if err := os.WriteFile(path, append(before[:len(before):len(before)], strings.Repeat("x", torn)...), 0o600); err != nil {
			t.Fatal(err)
		}
		a, err := Open(Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if got := text(t, a); got != want {
			t.Errorf("after a write of %d bytes that was not finished, the journal has %d bytes instead of %d", torn, len(got), len(want))
		}
	}

	l := newLog()
	last := l[4][0].(state.Commit)
	last.Result.Counters = map[string]int64{}
	for i := range 1000 {
		last.Result.Counters[fmt.Sprintf("%0100d", i)] = 1
	}
	l[4][0] = last
	m = start(t, Config{Dir: t.TempDir()})
	m.apply(t, l, len(l))
	m.Sync()
	m.stop()
	a, err := Open(m.config)
	if err != nil {
		t.Fatal(err)
	}
	if p, err := a.Read("life"); err != nil || !p.Ended || p.Close() != nil {
		t.Errorf("the journal of a job that has ended: %+v, %v", p, err)
	}
}

// TestPartial loses commands in several ways. The journal says so, also after the master has started again, and begins with the job.
func TestPartial(t *testing.T) {
	l := newLog()
	for what, lose := range map[string]func(t *testing.T, m *master){
		"the state of another master": func(t *testing.T, m *master) {
			m.apply(t, l, 2)
			m.Sync()
			m.miss(t, l, 3)
			m.Restored()
		},
		"the same, and nothing else": func(t *testing.T, m *master) {
			m.apply(t, l, 2)
			m.Sync()
			m.miss(t, l, 3)
			m.Restored()
			m.Sync()
			m.restart(t)
		},
		"a master that is new": func(t *testing.T, m *master) {
			m.miss(t, l, 3)
			m.Restored()
		},
		"a disk that refuses the first lines": func(t *testing.T, m *master) {
			away := m.config.Dir + "-away"
			if err := os.Rename(m.config.Dir, away); err != nil {
				t.Fatal(err)
			}
			m.apply(t, l, 3)
			m.Sync()
			if err := os.Rename(away, m.config.Dir); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(what, func(t *testing.T) {
			m := start(t, Config{Dir: filepath.Join(t.TempDir(), "journals")})
			lose(t, m)
			m.apply(t, l, len(l))
			m.Sync()
			m.restart(t)
			defer m.stop()
			p, err := m.Read("life")
			if err != nil {
				t.Fatal(err)
			}
			defer p.Close()
			if _, err := journal.Read(p, 10); err != nil || !p.Partial || !p.Ended {
				t.Errorf("partial: %t, ended: %t, %v", p.Partial, p.Ended, err)
			}
		})
	}
}

// TestContinue reads the rest of a journal. The journal of another master has other places, so all of it is read.
func TestContinue(t *testing.T) {
	l := newLog()
	m, other := start(t, Config{Dir: t.TempDir()}), start(t, Config{Dir: t.TempDir()})
	defer m.stop()
	defer other.stop()
	m.apply(t, l, 2)
	m.Sync()
	other.apply(t, l, len(l))
	other.Sync()
	first, err := m.Read("life")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	m.apply(t, l, len(l))
	m.Sync()
	for _, from := range []*master{m, other} {
		p, err := from.Read("life")
		if err != nil {
			t.Fatal(err)
		}
		whole := p.Size()
		p.Skip(first.ID, first.Size())
		rest, err := io.ReadAll(p)
		if err = errors.Join(err, p.Close()); err != nil {
			t.Fatal(err)
		}
		if begins := strings.HasPrefix(string(rest), `{"event":"job"`); begins != (from == other) || p.From+int64(len(rest)) != whole {
			t.Errorf("after %d bytes, the rest begins at %d: %.50q", first.Size(), p.From, rest)
		}
	}
}

// TestNoRoom lets a job end while nothing may be written.
func TestNoRoom(t *testing.T) {
	dir := t.TempDir()
	m := start(t, Config{Dir: dir, HasRoom: func(int) bool { return false }, Logs: func(_ context.Context, _ string, _ bool, add func(journal.LogLine) error) error {
		return add(journal.LogLine{Text: "a line"})
	}})
	defer m.stop()
	m.apply(t, newLog(), len(newLog()))
	m.Sync()
	for _, err := range []error{m.storeLogs(t.Context(), "life", true), m.Adopt("other", strings.NewReader("a journal\n"))} {
		if !errors.Is(err, errNoRoom) {
			t.Errorf("error %v", err)
		}
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("%v were written (%v)", files, err)
	}
}

// TestShrink frees space before the master knows its jobs.
func TestShrink(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	for i, job := range []string{"new", "old", "oldest", "running"} {
		path, at := filepath.Join(dir, job+journalSuffix), now.Add(-time.Duration(i)*time.Hour)
		line := fmt.Sprintf("%-99s\n", fmt.Sprintf(`{"event":"written","index":1,"ended":%t}`, job != "running"))
		if err := errors.Join(os.WriteFile(path, []byte(line), 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
	}
	a, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		bytes, keep int64
		gone        string
	}{{1, 0, "oldest"}, {1000, 100, "old"}, {1000, 0, "new"}} {
		if freed := a.Shrink(step.bytes, step.keep); freed != 100 || a.entry(step.gone) != nil {
			t.Errorf("%+v: %d bytes were freed", step, freed)
		}
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("%v are left (%v)", files, err)
	}
}
