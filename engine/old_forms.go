package engine

import (
	"reflect"
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/fold"
)

// keepTypesOfPartials describes the operators of a summary as version 1.10 did, which accumulated float32s in their own
// type. Accumulators are a part of the records of partials, and the descriptions of all records are a part of the
// fingerprints of later checkpoints and outputs.
//
// A resumed job can't mix pieces of a checkpoint with sums of both kinds, because sums of floats have the order
// plan.Varies.
func keepTypesOfPartials(ops exec.Program, s *fold.Summary) {
	var states []reflect.Type
	for _, state := range s.States {
		if state.Name == fold.SumName {
			states = append(states, state.Of[0].Type)
		} else {
			states = append(states, state.Type)
		}
	}
	acc := fold.StructOf(states...)
	if acc == s.Acc {
		return
	}
	for _, op := range ops {
		if op.Out == nil || op.Out.Type.Kind() != reflect.Struct {
			continue
		}
		var fields []reflect.Type
		for f := range op.Out.Type.Fields() {
			fields = append(fields, f.Type)
		}
		at := slices.Index(fields, s.Acc)
		if at < 0 {
			continue
		}
		fields[at] = acc
		if was, err := exec.TypeOf(fold.StructOf(fields...)); err == nil {
			op.Type = describe(was.Schema())
		}
	}
}
