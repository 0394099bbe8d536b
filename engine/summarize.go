package engine

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/engine/agg"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
)

// Summarize computes several aggregates in one pass, as SQL's GROUP BY does. It returns a record for each key, or
// exactly one record if there are no keys:
//
//	reports := engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Count(&r.Sales), agg.Sum(&r.Revenue, &s.Total)}
//	})
//
// The function only names fields. It is called once, with placeholders, and must name each field of the result. To
// aggregate a computed value, Map the records first. Package agg has the aggregates. Reading or writing a placeholder
// fails the job.
//
// That includes a test or an aggregator that has captured a placeholder, which fails when it first uses it, and is
// never quarantined. On a goroutine that your code has started, the use ends the process with "unexpected fault
// address". gdb stops even where a correct function takes the address of a field, unless you tell it "handle SIGSEGV
// nostop noprint pass".
//
// Without keys, and directly after a Parquet file or a table, agg.Count uses the statistics of row groups where it can,
// and so do agg.Min and agg.Max of integers, decimals, dates and times. To count rows without reading any column, read
// them as struct{}. A large accumulator, such as a histogram, may cost more than GroupByKey if a task sees most keys
// only a few times.
func Summarize[T, R any](in Dataset[T], columns func(in *T, result *R) agg.Columns, opts ...Option) Dataset[R] {
	describe := func(in, result unsafe.Pointer) agg.Columns { return columns((*T)(in), (*R)(result)) }
	return Dataset[R]{d: in.d.summarize(reflect.TypeFor[T](), reflect.TypeFor[R](), columns != nil, describe, opts)}
}

// columnsFunc is the function of a Summarize of any types.
type columnsFunc func(in, result unsafe.Pointer) agg.Columns

const summarizeAdvice = "to test values, use agg.If(in, func(in %v) bool { ... }, columns...); " +
	"to aggregate several fields, use agg.Fold(&result.Field, in, aggregator); " +
	"to compute a value or set a field, use a Map before or after Summarize"

const mergeMust = "Merge must make of two accumulators what Add makes of the values of both " +
	"(a sketch that approximates need not: leave the check off)"

// inJob spells a type as a job's main package does.
func inJob(t reflect.Type) string { return strings.TrimPrefix(t.String(), "main.") }

// summary calls the function with placeholders.
func (f columnsFunc) summary(records, result reflect.Type) (*fold.Summary, error) {
	placeholders := field.Placeholders(records, result)
	from, to := placeholders[0], placeholders[1]
	var columns agg.Columns
	advice := fmt.Sprintf(summarizeAdvice, inJob(records))
	if err := field.Describe(func() { columns = f(from.Address, to.Address) }, advice); err != nil {
		return nil, err
	}
	return fold.NewSummary(from, to, columns)
}

func (in dataset) summarize(records, result reflect.Type, isGiven bool, describe columnsFunc, opts []Option) dataset {
	var s *fold.Summary
	err := given(isGiven)
	if err == nil {
		s, err = describe.summary(records, result)
	}
	if err != nil || in.typ == nil {
		return in.aggregate(aggregation{op: "Summarize", wrong: err, acc: noValue.Type, out: result}, new(aggregate.Keyed), nil)
	}
	first := len(in.job.ops)
	out := in.addSummary(s, result, opts)
	keepTypesOfPartials(in.job.ops[first:], s)
	return out
}

// addSummary adds all operators of a summary.
func (in dataset) addSummary(s *fold.Summary, result reflect.Type, opts []Option) dataset {
	if s.Conditions != nil {
		if in = in.flagged(s.Conditions); in.typ == nil {
			return in
		}
	}
	if s.Sets != nil {
		return in.groupingSets(s, result, opts)
	}
	return in.summary(s, result, opts)
}

// flagged returns the records, each followed by the results of the conditions.
func (in dataset) flagged(conditions []fold.Condition) dataset {
	records := in.typ
	bools := slices.Repeat([]reflect.Type{reflect.TypeFor[bool]()}, len(conditions))
	typ := fold.StructOf(append([]reflect.Type{records.Type}, bools...)...)
	flag := func(out, rec unsafe.Pointer) {
		records.Copy(out, rec)
		flags := unsafe.Slice((*bool)(unsafe.Add(out, records.Size)), len(conditions))
		for i := range conditions {
			c := &conditions[i]
			flags[i] = keyed.Present(out, c.Valid) && c.Test(unsafe.Add(rec, c.Offset))
		}
	}
	return in.project("Summarize.if", typ, exec.MappingRows(records, typ.Size(), flag)).keying()
}

// summary adds the operators of a summary without grouping sets.
func (in dataset) summary(s *fold.Summary, result reflect.Type, opts []Option) dataset {
	a := aggregation{op: "Summarize", exact: s.Exact(), fold: s.Fold(), acc: s.Acc, out: result}
	if a.fold.Custom = s.Custom(); a.fold.Custom != nil {
		a.must = mergeMust
	}
	x := &aggregate.Keyed{Key: s.Key, Value: batch.KeyField{Type: in.typ.Type}, OutKey: s.OutKey, Finish: s.Finish, Total: len(s.Key) == 0}
	if slices.ContainsFunc(s.States, func(p fold.Placed) bool { return p.Add == nil }) {
		p := newPartials(in, s)
		in, x.Key, x.Value = p.all(a), p.key, p.acc
		a.fold, a.must = aggregate.Fold{Add: s.Merge, Merge: s.Merge}, ""
	} else {
		x.KeyCopies = s.KeyCopies()
	}
	return in.aggregate(a, x, opts).withOptions(s.Signature)
}
