package engine

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/check"
	"fletch/engine/internal/operator/join"
)

// Joins and Summarize describe their functions that name fields to package check. Only a checked run calls them again.

const (
	joinAdvice = "only take addresses there, and read values in the parameters of a test: " +
		"engine.If(l, r, func(l %v, r %v) bool { ... }); to choose or compute a key, use a Map first"
	summarizeAdvice = "only take addresses there, and read values in the parameter of a test or an aggregator: " +
		"agg.If(in, func(in %v) bool { ... }, columns...) or agg.Fold(&result.Field, in, aggregator); " +
		"to choose or compute a value, use a Map before or after Summarize"
)

// inJob spells a type as a job's main package does.
func inJob(t reflect.Type) string { return strings.TrimPrefix(t.String(), "main.") }

// naming describes the condition of the join out.
func (in inputs) naming(out dataset) *check.Naming {
	left, right := in.sides[0].records, in.sides[1].records
	declare := func(placeholders [2]field.Record) (check.Declared, error) {
		again := inputs{on: in.on}
		again.findKeys(placeholders)
		apply := func(pair [2]unsafe.Pointer) string {
			if again.tests == nil || pair[0] == nil || pair[1] == nil {
				return ""
			}
			return strconv.FormatBool(join.ResidualOf(again.tests)(pair[0], pair[1]))
		}
		return check.Declared{Fields: again.fields(), Apply: apply}, again.wrong
	}
	return &check.Naming{
		Node:    out.node,
		Types:   [2]reflect.Type{left, right},
		Declare: declare,
		Lock:    &out.job.naming,
		Advice:  fmt.Sprintf(joinAdvice, inJob(left), inJob(right)),
	}
}

// naming describes the columns of the Summarize that makes out of in.
func (f columnsFunc) naming(in, out dataset) *check.Naming {
	keyer := sync.OnceValue(func() *batch.RowKeyer {
		keyer, _ := batch.RowKeyerOf(out.typ.Type) //nolint:errcheck // jobs with types that have no columns do not run
		return &keyer
	})
	declare := func(placeholders [2]field.Record) (check.Declared, error) {
		s, err := f.summary(placeholders[0], placeholders[1])
		if err != nil {
			return check.Declared{}, err
		}
		apply := func(records [2]unsafe.Pointer) string {
			result := out.typ.Make(1).First
			flags := summarizeOne(s, in.typ, result, records[0])
			return string(keyer().Append(flags, result))
		}
		return check.Declared{Fields: fmt.Sprint(s.Signature, s.Sets), Apply: apply}, nil
	}
	return &check.Naming{
		Node:    out.node,
		Types:   [2]reflect.Type{in.typ.Type, out.typ.Type},
		Declare: declare,
		Lock:    &out.job.naming,
		Advice:  fmt.Sprintf(summarizeAdvice, inJob(in.typ.Type)),
	}
}

// summarizeOne runs the job's own code in a summary on one record. It stores the results of the aggregators, and
// returns a byte for each condition.
func summarizeOne(s *fold.Summary, in *exec.Type, result, rec unsafe.Pointer) (flags []byte) {
	if s.Conditions != nil {
		typ, flag := flagging(in, s.Conditions)
		flagged := reflect.New(typ).UnsafePointer()
		flag(flagged, rec)
		rec, flags = flagged, unsafe.Slice((*byte)(unsafe.Add(flagged, in.Size)), len(s.Conditions))
	}
	if s.Custom() != nil {
		part, acc := reflect.New(s.Acc).UnsafePointer(), reflect.New(s.Acc).UnsafePointer()
		all := s.Fold() // a result in an Optional also needs its count
		all.Add.One(part, rec, true)
		all.Merge.One(acc, part, true)
		s.Finish(result, acc)
	}
	return flags
}
