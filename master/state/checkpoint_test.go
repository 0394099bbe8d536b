package state

import (
	"slices"
	"testing"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
)

// oneCheckpoint is a job of three stages.
const oneCheckpoint = "read 1\ncheckpoint 0\nwrite 1"

// The stages of oneCheckpoint.
const (
	writesPieces = iota
	sealsPieces
	readsPieces
)

// findDamage reports that a piece of oneCheckpoint is damaged.
func (d *driver) findDamage() {
	d.t.Helper()
	id := d.attempt(readsPieces, 0)
	d.apply(Planner.Replan(d.job(), Fail{Attempt: id, Damaged: true}, nil))
}

func TestStartOverForgetsQuarantine(t *testing.T) {
	g, splits := parseGraph(t, oneCheckpoint)
	d := drive(t, g, splits)
	d.commit(writesPieces, 0, "bad")
	d.finish(sealsPieces)
	d.findDamage()
	if records := d.job().QuarantinedRecords(writesPieces, 0); len(records) > 0 {
		t.Errorf("the task leaves out %d records unseen, although its input may differ now", len(records))
	}
	d.commit(writesPieces, 0, "bad")
	if parts := d.job().QuarantineParts()[2]; len(parts) != 1 {
		t.Errorf("one record is listed in %v", parts)
	}
}

// TestDamagedCheckpointStaysUnused also loads the job from a snapshot, as another master does.
func TestDamagedCheckpointStaysUnused(t *testing.T) {
	g, splits := parseGraph(t, oneCheckpoint)
	g.StoredOf(1).Seal = &plan.Seal{Layout: planner.NewReuse(g, drive(t, g, splits).job().Executed(), "", nil).Layout(1), Pieces: []plan.Part{{Name: "stored"}}}
	checkDamage(t, drive(t, g, splits))
}

func checkDamage(t *testing.T, d *driver) {
	t.Helper()
	if !d.job().Stages[writesPieces].Skipped {
		t.Fatal("the intact checkpoint is computed again")
	}
	d.findDamage()
	d.finish(writesPieces, sealsPieces)
	task := d.planned(readsPieces).Task(0).Task
	loaded, err := Load(d.job().Save())
	if err != nil {
		t.Fatal(err)
	}
	for name, j := range map[string]*Job{"the job": d.job(), "the loaded job": loaded} {
		if pieces := j.Order(task).Orders.Pieces; len(pieces) != 1 || pieces[0].Name == "stored" {
			t.Errorf("%s reads %v", name, pieces)
		}
	}
}

// TestDamageNeedsAPlan checks that the state does not plan a job again by itself.
func TestDamageNeedsAPlan(t *testing.T) {
	for name, p := range map[string]*plan.Plan{"none": nil, "other stages": {}, "an invalid one": {Stages: make([]plan.Spec, 3)}} {
		g, splits := parseGraph(t, oneCheckpoint)
		d := drive(t, g, splits)
		d.finish(writesPieces, sealsPieces)
		j := d.apply(Fail{Attempt: d.attempt(readsPieces, 0), Class: fault.FetchFailed, Damaged: true, Replan: Replan{Plan: p}}).Job
		if j.Resets > 0 || j.Stages[readsPieces].Failed != 1 {
			t.Errorf("%s: the job has started over %d times, and %d attempts have failed", name, j.Resets, j.Stages[readsPieces].Failed)
		}
	}
}

// TestOriginChanges checks that a seal gets another origin once a volatile stage has run again. A later run would otherwise combine
// checkpoints from before and after that.
func TestOriginChanges(t *testing.T) {
	for name, runAgain := range map[string]func(*driver){
		"a damaged piece": (*driver).findDamage,
		"a lost plan":     func(d *driver) { d.losePlan("new") },
	} {
		t.Run(name, func(t *testing.T) {
			g, splits := parseGraph(t, oneCheckpoint)
			g.Nodes[0].Source, g.Nodes[0].Connector, splits[0] = &plan.Input{}, &plan.Connector{Name: "in"}, []plan.Split{{Opaque: []string{"old"}}}
			d := drive(t, g, splits)
			d.finish(writesPieces)
			first := d.orders(sealsPieces).Origin
			d.finish(sealsPieces)
			runAgain(d)
			d.finish(writesPieces)
			if second := d.orders(sealsPieces).Origin; second == first {
				t.Errorf("both seals have the origin %q", first)
			}
		})
	}
}

// TestWhatPiecesDependOn has stages 0 and 2 before a checkpoint, and stage 1 beside it. Only the former decide whether another run may take
// single pieces, and which quarantined records the seal lists.
func TestWhatPiecesDependOn(t *testing.T) {
	for name, test := range map[string]struct {
		unversioned []int
		quarantined [2][]string // by stage
		reusable    bool
		listed      int
	}{
		"nothing":                      {reusable: true},
		"a source without versions":    {unversioned: []int{0}},
		"a quarantined record":         {quarantined: [2][]string{0: {"bad"}}, listed: 1},
		"the same in an unrelated one": {unversioned: []int{1}, quarantined: [2][]string{1: {"bad"}}, reusable: true},
	} {
		t.Run(name, func(t *testing.T) {
			g, splits := parseGraph(t, "read 1\nread 1\nwrite 1\nshuffle 1 0\ncheckpoint 3\nwrite 4")
			g.Earlier.Unversioned = test.unversioned
			d := drive(t, g, splits)
			for stage, records := range test.quarantined {
				d.commit(stage, 0, records...)
			}
			if reusable := d.orders(2).Reusable; reusable != test.reusable {
				t.Errorf("the pieces are reusable: %t", reusable)
			}
			d.finish(2)
			if parts := d.orders(3).Quarantine; len(parts) != test.listed {
				t.Errorf("the seal lists the quarantine %v", parts)
			}
		})
	}
}

// TestPiecesOfAUnion has two stages write a checkpoint, and an output beside it.
func TestPiecesOfAUnion(t *testing.T) {
	g, splits := parseGraph(t, "read 2\nread 2\nmap 0 1\ncheckpoint 2\nwrite 3\nwrite 2")
	d := drive(t, g, splits)
	d.finish(0, 1)
	var partitions []int
	for _, p := range d.orders(2).Pieces {
		if partitions = append(partitions, p.Partition); p.Sink != 3 {
			t.Errorf("%v is no piece", p)
		}
	}
	if !slices.Equal(partitions, []int{0, 1, 2, 3}) {
		t.Errorf("the pieces are those of the partitions %v", partitions)
	}
}

// TestNeedsFollowReuse resumes a job whose first stage still runs, but without the operator that asks for a label, until a piece is damaged.
func TestNeedsFollowReuse(t *testing.T) {
	g, splits := parseGraph(t, "read 1\nmap 0\ncheckpoint 1\nwrite 2\nwrite 0")
	g.StoredOf(2).Seal = &plan.Seal{Layout: planner.NewReuse(g, drive(t, g, splits).job().Executed(), "", nil).Layout(2), Pieces: []plan.Part{{Name: "stored"}}}
	g.Nodes[1].Needs.Labels = []string{"gpu"}
	d := drive(t, g, splits)
	if needs := d.job().Stages[writesPieces].Policy.Needs; !needs.IsZero() {
		t.Errorf("the stage needs %v", needs)
	}
	c := d.commitOf(writesPieces, 0)
	c.Result.Parts = slices.DeleteFunc(c.Result.Parts, func(p plan.Part) bool { return p.Sink == 2 })
	d.apply(c)
	d.findDamage()
	if d.job().Stages[writesPieces].Policy.Needs.IsZero() {
		t.Error("the checkpoint is computed again on any worker")
	}
}
