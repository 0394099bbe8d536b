package join

import (
	"errors"
	"unique"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
)

// Streaming a constant input past a table of the other one is hard to beat while most of its records have a match. So a
// process builds the constant input's table only once that would have saved as much as it costs. The unit of these
// costs is one ordinary join.
const (
	buildCost = 3
	readCost  = 0.25 // of the constant input, from this machine
)

// runInLoop is Run for a join with a constant input. If the process keeps the table of that input's partitions, they
// are not read at all, and the work of a round depends only on the other input and its matches.
func (j *Operator) runInLoop(t *exec.Task, side int, srcs [2]exec.Source, to exec.Stream) error {
	tables := exec.StateOf[keptTables](t.Kept)
	writers := t.Writers(t.Program()[j.Node].Inputs[side])
	id := exec.KeptID{Node: j.Node, Lo: t.Ordinal, Hi: t.OrdinalEnd, Writers: unique.Make(writers)}
	table, memory, builds := tables.visit(id, t.Rounds)
	if table != nil {
		t.CountRows(int(table.rows))
	}
	if builds {
		memory = t.Share.Pool().NewCache()
		beforeBatches := evicting{memory, exec.StateOf[exec.KeptBatches](t.Kept).Close}
		in := &joinInput{task: t, memory: beforeBatches, src: srcs[side], kept: true}
		defer in.release()
		err := in.fillAll()
		if err == nil {
			table, err = j.newLastingTable(t, nil, side, in)
		}
		if errors.Is(err, errNoMemory) {
			srcs[side] = in // it repeats what it has read
		} else if err != nil {
			return err
		}
	}
	if table != nil {
		defer tables.keep(id, table, memory)
		return j.stream(t, table, srcs[1-side], exec.NewOutput(t, j.Node, j.Out, to))
	}
	saving, err := j.runAndJudge(t, side, srcs, to)
	tables.miss(id, saving)
	return err
}

// runAndJudge does an ordinary join, and returns what a kept table of one input would have saved.
func (j *Operator) runAndJudge(t *exec.Task, side int, srcs [2]exec.Source, to exec.Stream) (float64, error) {
	in, results := [2]countedSource{{Source: srcs[leftSide]}, {Source: srcs[rightSide]}}, int64(0)
	out := exec.NewOutput(t, j.Node, j.Out, exec.Stream{Consume: func(v exec.Vector) bool {
		results += int64(len(v.Rows))
		return to.Consume(v)
	}})
	err := j.run(t, &in[leftSide], &in[rightSide], out)
	rows := in[side].rows
	if t.Fetches || rows <= in[1-side].rows/2 { // it has crossed the network, or its table was built anyway
		return buildCost, err
	}
	return max(readCost, 1-float64(results)/float64(rows)), err
}

// countedSource counts the rows that are read.
type countedSource struct {
	exec.Source
	rows int64
}

func (s *countedSource) Next() (arrow.Record, error) {
	rec, err := s.Source.Next()
	if err == nil {
		s.rows += rec.NumRows()
	}
	return rec, err
}
