package repair_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
)

// scenario is a repair of the run "mon" by a job that appends to one directory.
type scenario struct {
	name    string
	entries []ledger.Entry
	listed  []ledger.Input
	change  func(*plan.Graph, *ledger.View) // may be nil
	want    string                          // the files that the repair reads
	stops   string                          // a phrase of the stop
}

// file returns a file with a content of its own.
func file(name string) ledger.Input {
	in := ledger.FileOnDisk("/in/"+name, 1, time.Unix(1, 0))
	in.Head = name
	return in
}

func files(names ...string) (inputs []ledger.Input) {
	for _, name := range names {
		inputs = append(inputs, file(name))
	}
	return inputs
}

// run returns the entry of an incremental run.
func run(name string, read ...string) ledger.Entry {
	return ledger.Entry{
		Job: "job", Name: name, Args: "args", Kind: ledger.Incremental, Tracked: true, Inputs: files(read...), Rows: 1,
	}
}

func load(name string, read ...string) ledger.Entry {
	return with(run(name, read...), func(e *ledger.Entry) { e.Kind = ledger.Full })
}

func with[T ledger.Entry | ledger.Input](value T, change func(*T)) T {
	change(&value)
	return value
}

func entries(all ...ledger.Entry) []ledger.Entry { return all }

func adopt(g *plan.Graph, _ *ledger.View) { g.Adopt = true }
func loads(g *plan.Graph, _ *ledger.View) { g.Nodes[1].Source.OnlyNew = false }
func lost(_ *plan.Graph, v *ledger.View)  { v.Lost = true }

func outputWith(t *testing.T, sink *plan.Node, command ledger.Run, all []ledger.Entry) *repair.Output {
	t.Helper()
	for i := range all {
		all[i].Number = int64(i + 1)
		all[i].Submitted = int64(i + 1)
		all[i].Commit = all[i].Name
	}
	head, err := json.Marshal(map[string]any{"format": 2, "number": len(all), "entries": all})
	if err != nil {
		t.Fatal(err)
	}
	state := manifest.State{Positions: map[string]string{manifest.LedgerKey: string(head)}}
	l, err := ledger.Open("/out", consumed.Output{Manifest: manifest.Manifest{State: state}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	o := &repair.Output{Node: sink}
	if o.View, err = l.View(t.Context(), command, ledger.Scope{}); err != nil {
		t.Fatal(err)
	}
	if o.History, err = l.History(t.Context()); err != nil {
		t.Fatal(err)
	}
	return o
}

func (s scenario) request(t *testing.T, kind plan.Repair) repair.Request {
	t.Helper()
	spec := &plan.RunSpec{ID: "mon", Redo: kind == plan.Redo, Rebuild: kind == plan.Rebuild}
	g := &plan.Graph{Job: "job", Args: "args", Run: spec, Nodes: []plan.Node{
		{ID: 0, Kind: plan.Sink, Sink: &plan.Location{Path: "/out", Mode: plan.Append}},
		{ID: 1, Kind: plan.Source, Source: &plan.Input{OnlyNew: true}},
	}}
	command := ledger.Run{Job: g.Job, Name: spec.ID, Args: g.Args}
	o := outputWith(t, &g.Nodes[0], command, s.entries)
	if s.change != nil {
		s.change(g, o.View)
	}
	return repair.Request{Graph: g, Command: command, Outputs: []*repair.Output{o}}
}

func (s scenario) choose(t *testing.T, kind plan.Repair) (repair.Choice, error) {
	t.Helper()
	target, err := repair.Find(s.request(t, kind))
	if err != nil {
		return repair.Choice{}, err
	}
	return target.Choose(repair.Listing{Tracked: s.listed, Known: map[int][]bool{0: make([]bool, len(s.listed))}})
}

func check(t *testing.T, kind plan.Repair, scenarios []scenario) {
	t.Helper()
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			choice, err := s.choose(t, kind)
			read := strings.Join(slices.Sorted(maps.Keys(choice.Recorded)), " ")
			if s.stops == "" && (err != nil || read != s.want) {
				t.Errorf("it reads %q with the error %v, want %q", read, err, s.want)
			}
			if s.stops != "" && (!fault.IsStop(err) || !strings.Contains(err.Error(), s.stops)) {
				t.Errorf("it reads %q with the error %v, want the stop %q", read, err, s.stops)
			}
		})
	}
}

func TestRedo(t *testing.T) {
	moved := with(file("a"), func(in *ledger.Input) { in.Name = "/in/old/a" })
	otherArguments := with(run("mon", "a"), func(e *ledger.Entry) {
		e.Args, e.Flags = "other", plan.Flags{"region": "north"}
	})
	check(t, plan.Redo, []scenario{{
		name:    "only the run's files",
		entries: entries(run("sun", "a"), run("mon", "b"), run("tue", "c")),
		listed:  files("a", "b", "c", "new"),
		want:    "/in/b",
	}, {
		name:    "a file was corrected",
		entries: entries(run("mon", "a")),
		listed:  []ledger.Input{ledger.FileOnDisk("/in/a", 2, time.Unix(2, 0))},
		want:    "/in/a",
	}, {
		name:    "a file was moved",
		entries: entries(run("mon", "a")),
		listed:  []ledger.Input{moved},
		want:    "/in/old/a",
	}, {
		name:    "a file is gone, and another has its size and time",
		entries: entries(run("mon", "a", "b")),
		listed:  files("b", "new"),
		stops:   "an input is gone, or the job's arguments no longer lead to it (/in/a)",
	}, {
		name:    "a file is gone, adopt",
		entries: entries(run("mon", "a", "b")),
		listed:  files("b"),
		change:  adopt,
		want:    "/in/b",
	}, {
		name:    "other arguments",
		entries: entries(otherArguments),
		listed:  files("a"),
		stops:   "under other arguments (--region)",
	}, {
		name:    "other arguments, adopt",
		entries: entries(otherArguments),
		listed:  files("a"),
		change:  adopt,
		want:    "/in/a",
	}, {
		name:    "compacted",
		entries: entries(run("mon", "a"), ledger.Entry{Job: "compact", Kind: ledger.Copy}),
		listed:  files("a"),
		stops:   "has compacted its files",
	}, {
		name:    "replaced",
		entries: entries(run("mon", "a"), with(load("tue", "a"), func(e *ledger.Entry) { e.Replaces = true })),
		listed:  files("a"),
		stops:   "run tue of job job has replaced all rows of /out",
	}, {
		name:    "lost position",
		entries: entries(run("mon", "a")),
		listed:  files("a"),
		change:  lost,
		stops:   "does not know all inputs of its rows",
	}, {
		name:    "a load reads all that it lists",
		entries: entries(load("mon", "a"), load("tue", "b")),
		listed:  files("a", "late"),
		change:  loads,
		want:    "/in/a /in/late",
	}, {
		name:    "a load lists the file of another run",
		entries: entries(load("mon", "a"), load("tue", "b")),
		listed:  files("a", "b"),
		change:  loads,
		stops:   "run tue has read /in/b too",
	}, {
		name:    "a load lacks its file",
		entries: entries(load("mon", "a")),
		listed:  files("b"),
		change:  loads,
		stops:   "an input is gone",
	}})
}

func TestRebuild(t *testing.T) {
	otherJob := with(run("sun", "b"), func(e *ledger.Entry) { e.Job = "other" })
	check(t, plan.Rebuild, []scenario{{
		name:    "all files",
		entries: entries(run("sat", "a"), run("sun", "b")),
		listed:  files("a", "b", "new"),
		want:    "/in/a /in/b /in/new",
	}, {
		name:    "a file is gone",
		entries: entries(run("sat", "a"), run("sun", "b")),
		listed:  files("b"),
		stops:   "an input is gone",
	}, {
		name:    "rows of another job",
		entries: entries(run("sat", "a"), otherJob),
		listed:  files("a"),
		stops:   "also has rows of job other",
	}, {
		name:    "rows of another job, adopt",
		entries: entries(run("sat", "a"), otherJob),
		listed:  files("a"),
		change:  adopt,
		want:    "/in/a",
	}, {
		name:   "lost position",
		listed: files("a"),
		change: lost,
		stops:  "has rows whose inputs are unknown",
	}, {
		name:    "the name of a run",
		entries: entries(run("mon", "a")),
		listed:  files("a"),
		stops:   "give the rebuild a new name",
	}})
}

func TestRebuildOfEqualFiles(t *testing.T) {
	target, err := repair.Find(scenario{}.request(t, plan.Rebuild))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name               string
		original           string
		use                ledger.Use
		isDeclared, isStop bool
	}{
		{name: "both are read", isStop: true},
		{name: "the job allows it", isDeclared: true},
		{name: "the copy was adopted", use: ledger.Adopted},
		{name: "the original is not read", original: "/in/gone"},
	} {
		copied := newfiles.File{Input: file("copy"), Repeats: cmp.Or(c.original, "/in/a"), MayRepeat: c.isDeclared}
		chosen := repair.Choice{Recorded: map[string]ledger.Input{"/in/a": {}, "/in/copy": {Use: c.use}}}
		if err := target.CheckNew([]newfiles.File{{Input: file("a")}, copied}, nil, chosen); fault.IsStop(err) != c.isStop {
			t.Errorf("%s: the error is %v", c.name, err)
		}
	}
}

// After a restore, a later run has read the file of "mon" as /in/old/a.
func TestRedoOfAnUndoneRun(t *testing.T) {
	moved := ledger.Evidence{Consumed: true, Was: "/in/old/a"}
	for _, c := range []struct {
		name             string
		evidence         ledger.Evidence
		isUndone, isStop bool
	}{
		{name: "it has moved back", evidence: moved, isUndone: true, isStop: true},
		{name: "it was copied back", evidence: ledger.Evidence{Repeats: "/in/old/a"}, isUndone: true, isStop: true},
		{name: "no run has read it", isUndone: true},
		{name: "the output has the run", evidence: moved},
	} {
		target, err := repair.Find(scenario{entries: entries(run("mon", "a"))}.request(t, plan.Redo))
		if err != nil {
			t.Fatal(err)
		}
		if c.isUndone {
			target.Outputs[0].Redone = nil
		}
		listed := []newfiles.File{{Input: file("a"), Evidence: []ledger.Evidence{c.evidence}}}
		chosen := repair.Choice{Recorded: map[string]ledger.Input{"/in/a": {}}}
		if err := target.CheckNew(listed, []*plan.Node{target.Outputs[0].Node}, chosen); fault.IsStop(err) != c.isStop {
			t.Errorf("%s: the error is %v", c.name, err)
		}
	}
}
