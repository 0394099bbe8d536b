package engine

import (
	"cmp"
	"errors"
	"reflect"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/getter"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
)

// Order is one of the criteria by which records are sorted: see Asc and Desc.
//
// A key may have any type that a record can have. Keys of groups and joins are equal by the same rules:
//
//   - Structs, arrays and slices compare element by element, and maps by their entries in the order of the keys. A nil
//     slice or map equals an empty one.
//   - NaN comes last among floats. An empty Optional and a nil pointer come first. Other pointers compare by their
//     targets.
//   - A type that is stored by its structure, such as an integer enum, a uuid.UUID or a json.Number, compares by its
//     underlying value, not by its text.
//   - A type that encodes itself compares by its encoding: numeric text by value, then other text byte by byte, so
//     "v10" comes before "v9". A netip.Addr compares by its method Compare, and a type with a codec by its stored
//     value.
//   - The values of an any are equal if their types are too. Their order is nil, false, true, numbers by value,
//     strings, arrays, objects.
//   - Times compare by instant. If one instant occurs in several zones, the keys of Summarize, Count, Distinct and
//     Reduce, and agg.Min and agg.Max, get the zone whose name sorts first, and UTC only if there is no other. A group
//     gets the zone of its first record.
//
// A key that an operator returns is normalised: nil slices and maps are empty, and a type that encodes itself is
// rebuilt from its text.
type Order[T any] struct {
	_ [0]*T
	c criterion
}

// Asc orders records by key, the smallest first.
func Asc[T, K any](key func(T) K) Order[T] { return Order[T]{c: criterionOf(key, 0)} }

// Desc orders records by key, the greatest first.
func Desc[T, K any](key func(T) K) Order[T] { return Order[T]{c: criterionOf(key, 0xff)} }

// criterion is an Order of any type.
type criterion struct {
	key      reflect.Type // nil for the zero value
	get      func(key, rec unsafe.Pointer)
	function reflect.Value // that get calls
	flip     byte          // changes each byte of the encoded key
}

//go:noinline
func criterionOf[T, K any](key func(T) K, flip byte) criterion {
	get := isolated(key)
	return criterion{reflect.TypeFor[K](), func(k, rec unsafe.Pointer) { *(*K)(k) = get(*(*T)(rec)) }, reflect.ValueOf(key), flip}
}

type criteria []criterion

func criteriaOf[T any](orders []Order[T]) criteria {
	all := make(criteria, len(orders))
	for i := range orders {
		all[i] = orders[i].c
	}
	return all
}

// directions returns a number for plan.Node.Given, by which a checkpoint notices that an order has changed.
func (all criteria) directions() (packed uint64) {
	for _, c := range all {
		packed = 3*packed + 1 + uint64(c.flip&1)
	}
	return packed
}

// check returns what is wrong with an order that is required.
func (all criteria) check() error {
	if len(all) == 0 {
		return errors.New("no order is given; use Asc or Desc")
	}
	return all.checkEach()
}

// checkEach returns what is wrong with an order that may be empty.
func (all criteria) checkEach() error {
	for _, c := range all {
		if c.key == nil {
			return errors.New("an order is the zero value; use Asc or Desc")
		}
		if _, err := batch.RowKeyerOf(c.key); err != nil || c.function.IsNil() {
			return cmp.Or(given(!c.function.IsNil()), err)
		}
	}
	return nil
}

// fields returns exec.Top.Fields.
func (all criteria) fields() (known []exec.OrderField) {
	for _, c := range all {
		field, ok := getter.Field(c.function, c.get)
		if !ok {
			break
		}
		known = append(known, exec.OrderField{KeyField: field, Descending: c.flip != 0, Optional: convert.IsOptional(field.Type)})
	}
	return known
}

// key returns the sort key of one task. Comparing its bytes compares the records.
func (all criteria) key(t *exec.Task, node int) exec.SortKey {
	return held.NewOrder(t, node, all.columns(), 0).Key
}

func (all criteria) columns() []held.Criterion {
	columns := make([]held.Criterion, len(all))
	for i, c := range all {
		columns[i] = held.Criterion{Type: c.key, Get: c.get, Descending: c.flip != 0}
	}
	return columns
}

// columnsWithFields also finds out which functions only return a field.
func (all criteria) columnsWithFields() []held.Criterion {
	columns := all.columns()
	for i, c := range all {
		columns[i].Field, _ = getter.Field(c.function, c.get)
	}
	return columns
}

// TopN returns the first n records in the given order, in that order: TopN(counts, 10, Desc(count), Asc(word)). Equal
// records are taken in the order of the input.
//
// If the first order just returns a field, and there are only filters between a Parquet file or a table and TopN, the
// reader skips the rows that can't be among the first n. The filters and the orders' functions may then not see them.
// The field must be a number, string, decimal, date or time, which may be Optional. A job that may quarantine records
// skips no rows, and neither may a build with -race, with -cover or without optimizations.
func TopN[T any](in Dataset[T], n int, orders ...Order[T]) Dataset[T] {
	return Dataset[T]{d: in.d.topN(reflect.TypeFor[T](), n, criteriaOf(orders))}
}

func (in dataset) topN(typ reflect.Type, n int, by criteria) dataset {
	out := in.exchange("TopN", typ, plan.UsesOrder, plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1, Combine: true, Ordered: true}, nil, by.check())
	op := out.op()
	op.Moved, op.Given = out.typ.Schema(), []uint64{uint64(n), by.directions()} // the number that was submitted takes its place
	out.require(n >= 0, "the number of records, %d, is negative", n)
	op.Holds = n > aggregate.MaxTop
	fields := sync.OnceValue(by.fields)
	order := func(t *exec.Task) *exec.Top {
		top := &exec.Top{N: int(op.Given[0]), Fields: fields()}
		for i := range by {
			top.Keys = append(top.Keys, by[i:i+1].key(t, out.node))
		}
		return top
	}
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return sorting.WriteTop(t, out.node, port, out.typ, order(t))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return sorting.PullTop(t, out.node, src, out.typ, order(t), to)
	}
	return out
}

// Limit returns the first n records, in the order of the input. Each task stops reading once it has n records, but the functions before Limit
// may be called for a few hundred more. A dataset that other operators use as well is computed as far as they need it.
// A compressed file that records are taken from is still read up to their checksum.
func Limit[T any](in Dataset[T], n int) Dataset[T] {
	return Dataset[T]{d: in.d.limit(reflect.TypeFor[T](), n)}
}

func (in dataset) limit(typ reflect.Type, n int) dataset {
	out := in.gather("Limit", typ, plan.UsesOrder)
	op := out.op()
	write := op.Write
	op.Given, op.Exchange.Combine = []uint64{uint64(n)}, true
	out.require(n >= 0, "the number of records, %d, is negative", n)
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return exec.Limit(t, int64(op.Given[0]), write(t, port, partitions))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Pull(t, src, out.typ, exec.Limit(t, int64(op.Given[0]), to))
	}
	return out
}

// Skip returns all records but the first n, in the order of the input. With TopN or Limit it is SQL's OFFSET: Skip(TopN(in, 30, order), 20) and
// Skip(Limit(in, 30), 20) are the third page of ten records. Use it after these, because one task reads all of its input.
func Skip[T any](in Dataset[T], n int) Dataset[T] {
	return Dataset[T]{d: in.d.skip(reflect.TypeFor[T](), n)}
}

func (in dataset) skip(typ reflect.Type, n int) dataset {
	out := in.gather("Skip", typ, plan.UsesOrder)
	op := out.op()
	op.Given = []uint64{uint64(n)}
	out.require(n >= 0, "the number of records, %d, is negative", n)
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Pull(t, src, out.typ, exec.Skip(out.typ, int64(op.Given[0]), to))
	}
	return out
}
