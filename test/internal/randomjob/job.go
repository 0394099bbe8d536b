// Package randomjob makes random jobs from functions with the habits of ordinary Go code, and checks that their outputs
// are those of a sequential execution. Its own tests run the jobs in one process, and test/cluster runs them on a
// cluster that loses workers.
//
// A job is a chain of steps (the files steps*.go). Each is written once, for the interface dataset, which has two
// implementations: declared builds the engine's job, and sequential is the model. No step's result depends on an order
// that the engine leaves open, so outputs are compared as sorted lines.
//
// The model can't predict random numbers or the order of a map. So a step with such a function does one of two things.
// Either it writes its draws to an extra output, the witness, which the model checks and then replays. Or its result is
// the same for all draws, provided that its operators all see the same ones. That leaves the plan as a user's would be.
package randomjob

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"fletch/engine"
)

// Job describes a job. It is plain data, so that a plugin can get it as JSON.
type Job struct {
	Habits    Habits
	Rows      int      // of the source; each step returns about as many records as it gets
	TextBytes int      // of each record, at least 8
	FromSlice bool     // whether the source is a slice, instead of a function of a Range
	Steps     []string // their names
	Branch    int      // after so many steps, the records also go to a second output; zero means never
	Gate      Gate
}

// New returns a job that has the given step, with up to two random ones before it and after it. Jobs with odd seeds
// have no second output, and no witness unless that step has one. Gate.Step is the index of the step.
func New(seed uint64, name string, habits Habits) Job {
	r := rand.New(rand.NewPCG(seed, 0))
	oneOutput := seed%2 == 1
	choices := names(func(s step) bool { return !s.oneProcess && (!s.witness || !oneOutput) })
	some := func() (drawn []string) {
		for range r.IntN(3) {
			drawn = append(drawn, choices[r.IntN(len(choices))])
		}
		return drawn
	}
	before := some()
	job := Job{
		Habits:    habits,
		Rows:      1000,
		TextBytes: 16,
		FromSlice: r.IntN(3) == 0,
		Steps:     slices.Concat(before, []string{name}, some()),
		Gate:      Gate{Step: len(before)},
	}
	if !oneOutput {
		job.Branch = r.IntN(len(job.Steps) + 1)
	}
	return job
}

// Declare returns the engine's job, whose outputs are directories in dir.
func (j Job) Declare(dir string) *engine.Job {
	job := engine.NewJob("random")
	f := j.functions()
	source := declared{dir: dir}
	if j.FromSlice {
		records := f.records()
		source.records = engine.FromSlice(job, records)
		if j.Habits.Reuse {
			for i := range records {
				records[i].spoil()
				records[i] = record{}
			}
		}
	} else {
		ids := engine.Repartition(engine.Range(job, 0, int64(j.Rows)), partitions)
		source.records = engine.Process(ids, func(_ *engine.Task, id int64, emit func(record)) error {
			f.emitter(emit)(f.record(id))
			return nil
		})
	}
	j.apply(source)
	return job
}

// Check returns an error unless the outputs in dir are those of a sequential execution of the job.
func (j Job) Check(dir string) error {
	f := j.functions()
	written := &outputs{dir: dir}
	j.apply(sequential{f.records(), written})
	return errors.Join(written.errs...)
}

func (j Job) functions() functions {
	return functions{Habits: j.Habits, rows: j.Rows, textBytes: j.TextBytes}
}

// apply adds the steps and the outputs to the source.
func (j Job) apply(d dataset) {
	for i, name := range j.Steps {
		f := j.functions()
		f.step = i
		if i == j.Gate.Step {
			f.gate = j.Gate
		}
		d = steps[name].apply(f, d)
		if i+1 == j.Branch {
			d.Write("branch", f.line)
		}
	}
	d.Write("result", j.functions().line)
}

// String describes the job for the message of a test.
func (j Job) String() string {
	return fmt.Sprintf("%q over %d rows, FromSlice: %t, branch: %d", j.Steps, j.Rows, j.FromSlice, j.Branch)
}
