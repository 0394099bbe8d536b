package connectortest

import (
	"context"
	"fmt"
	"slices"

	"fletch/connector"
	"fletch/fault"
)

func redoRules[T, R any]() []rule[*sinkJob[T, R]] {
	type job = sinkJob[T, R]
	return []rule[*job]{
		{"redo", "CommitWith replaces the records of Redo.Run, and keeps those of other runs. Store Change.Run " +
			"with each record, also in a redo. CheckRedo changes nothing, nor does a call in conflict.", (*job).redo},
		{"catching up", "If Redo.Records is zero, the destination lacks the run. Commit its records.", (*job).catchUp},
		{"rebuild", "With Redo.All, CommitWith removes all earlier records, with any Effect.", (*job).rebuild},
		{"others' records", "If a rebuild would remove records that no run has written, CheckRedo and CommitWith " +
			"return a Permanent error, unless Redo.ErasesOthers is set. Redo.Records counts those of all runs.",
			(*job).othersRecords},
	}
}

// One name begins with the other, so that a sink which compares prefixes confuses them.
const (
	firstRun  = "connectortest/it's night 1"
	secondRun = firstRun + "0"
)

// commitRun runs a whole job for a run, and returns the sink's effect. redo is nil for an ordinary run.
func (j *sinkJob[T, R]) commitRun(run string, records []T, redo *connector.Redo) (effect connector.Effect) {
	old := string(j.load(stateKey))
	c := change(old, old+"x")
	c.Run, c.Redo = run, redo
	try := &sinkJob[T, R]{check: j.check, subject: j.subject, id: fmt.Sprint(j.id, len(old)), tasks: [][]T{records}}
	if redo != nil {
		try.checkRedo("", *redo)
	}
	try.stage()
	if redo != nil {
		try.checkRedo(try.id, *redo)
		stale := c
		stale.Old = []byte("stale")
		try.conflicts("CommitWith in conflict", try.commitWith(stale))
	}
	try.do("CommitWith", func(ctx context.Context, s connector.Sink[T, R]) error {
		effect = s.Effect
		return try.commitWith(c)(ctx, s)
	})
	try.holds("after CommitWith", stateKey, string(c.New))
	try.clean()
	return effect
}

func (j *sinkJob[T, R]) checkRedo(id string, redo connector.Redo) {
	j.unchanged("CheckRedo", func() {
		j.do("CheckRedo", func(ctx context.Context, s connector.Sink[T, R]) error {
			return s.CheckRedo(ctx, id, j.receipts, redo)
		})
	})
}

func (j *sinkJob[T, R]) redo() {
	redo := &connector.Redo{Run: firstRun, Records: int64(len(j.tasks[0]))}
	var others []T
	if j.commitRun(firstRun, j.tasks[0], nil) != connector.Replaces { // the engine skips a run that is replaced
		others, redo.Later = j.spare, []string{secondRun}
		j.commitRun(secondRun, others, nil)
	}
	corrected := slices.Concat(j.tasks[0][1:], j.tasks[1])
	j.commitRun(firstRun, corrected, redo)
	j.expect("after a redo", bagOf(corrected, others))

	redo.Records = int64(len(corrected))
	j.commitRun(firstRun, nil, redo)
	j.expect("after a second redo, without records", bagOf(others))
}

func (j *sinkJob[T, R]) catchUp() {
	others := j.spare
	if j.commitRun(firstRun, others, nil) == connector.Replaces {
		others = nil
	}
	j.commitRun(secondRun, j.tasks[0], &connector.Redo{Run: secondRun})
	j.expect("after catching up", bagOf(j.tasks[0], others))
}

func (j *sinkJob[T, R]) rebuild() {
	j.commitRun(firstRun, j.tasks[0], nil)
	j.commitRun(secondRun, j.tasks[1], &connector.Redo{All: true, Run: secondRun, Records: int64(len(j.tasks[0]))})
	j.expect("after a rebuild", bagOf(j.tasks[1]))
}

func (j *sinkJob[T, R]) othersRecords() {
	j.other().complete()
	redo := connector.Redo{All: true, Run: secondRun, Records: int64(len(j.tasks[0]))}
	if j.commitRun(firstRun, j.tasks[0], nil) != connector.Replaces {
		j.refusesRedo(redo)
	}
	redo.ErasesOthers = true
	j.commitRun(secondRun, j.tasks[1], &redo)
	j.expect("after a rebuild with ErasesOthers", bagOf(j.tasks[1]))
}

func (j *sinkJob[T, R]) refusesRedo(redo connector.Redo) {
	old := string(j.load(stateKey))
	c := change(old, old+"x")
	c.Run = redo.Run
	c.Redo = &redo
	j.stage()
	refuses := func(what string, s step[T, R]) {
		j.unchanged(what, func() {
			if err := j.call(j.t.Context(), what, s)[0]; err == nil || fault.ClassOf(err) != fault.Permanent {
				j.failf("%s has returned %v, not a Permanent error", what, err)
			}
		})
	}
	refuses("CheckRedo", func(ctx context.Context, s connector.Sink[T, R]) error {
		return s.CheckRedo(ctx, j.id, j.receipts, redo)
	})
	refuses("CommitWith", j.commitWith(c))
	j.clean()
}
