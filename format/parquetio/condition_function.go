package parquetio

import (
	"fmt"
	"reflect"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/engine/exec"
	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/purego"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/plan/where"
)

// function matches the rows for whose value in a column a function of the job returns true.
type function struct {
	table      *table
	column     int
	name       string
	conversion cast.Conversion // to the function's parameter
	call       func(values *flat.Values, i int) bool
}

// newFunction returns an error if the column's values can't be passed to the condition's function.
func newFunction(t *table, n *parquet.Node, c where.Tree) (filter, error) {
	parameter := c.Func.Type().In(0)
	codec, err := batch.RowCodecOf(parameter)
	if err == nil && codec.Scalar() && !codec.Converts() {
		as := codec.Schema().Field(0)
		conversion, ok := conversionOf(n, as.Type, t.arrow)
		if call := callerOf(c.Func, as.Type); ok && call != nil && !as.Nullable {
			return &function{table: t, column: t.columnOf(n), name: c.Column, conversion: conversion, call: call}, nil
		}
	}
	return nil, fmt.Errorf("the condition on column %q has a function of %v, but the column is %v: use the type that a field would have, without Optional",
		c.Column, parameter, n)
}

// callerOf returns nil unless the parameter is a single value.
func callerOf(f reflect.Value, as arrow.DataType) func(*flat.Values, int) bool {
	switch as.ID() {
	case arrow.STRING:
		call := asPredicate[string](f)
		return func(v *flat.Values, i int) bool { return call(textAt(v, i)) }
	case arrow.STRUCT:
		call := asPredicate[time.Time](f)
		return func(v *flat.Values, i int) bool { return call(zerocopy.Slice[cast.Instant](v.Fixed)[i].Time()) }
	case arrow.BOOL, arrow.INT8, arrow.UINT8:
		return fixedCaller[uint8](f)
	case arrow.INT16, arrow.UINT16:
		return fixedCaller[uint16](f)
	case arrow.INT32, arrow.UINT32, arrow.DATE32:
		return fixedCaller[uint32](f)
	case arrow.INT64, arrow.UINT64, arrow.DURATION:
		return fixedCaller[uint64](f)
	case arrow.FLOAT32:
		return fixedCaller[float32](f)
	case arrow.FLOAT64:
		return fixedCaller[float64](f)
	case arrow.DECIMAL128:
		return fixedCaller[decimal128.Num](f)
	default:
		return nil
	}
}

func fixedCaller[E any](f reflect.Value) func(*flat.Values, int) bool {
	call := asPredicate[E](f)
	return func(v *flat.Values, i int) bool { return call(zerocopy.Slice[E](v.Fixed)[i]) }
}

// asPredicate returns f as a function of E, which must have the memory layout of f's parameter. It relies on Go's
// calling convention to pass both types alike. See docs/internals/tricks.md.
func asPredicate[E any](f reflect.Value) func(E) bool {
	if purego.Enabled {
		parameter := f.Type().In(0)
		return func(value E) bool {
			argument := reflect.NewAt(parameter, unsafe.Pointer(&value)).Elem()
			return f.Call([]reflect.Value{argument})[0].Bool()
		}
	}
	variable := reflect.New(f.Type())
	variable.Elem().Set(f)
	return *(*func(E) bool)(variable.UnsafePointer())
}

func (f *function) reads() []int { return []int{f.column} }

func (f *function) prune(*file, *parquet.Group) (spans[int64], filter, error) {
	return everything, f, nil
}

func (f *function) match(batches []*columnBatch, rows []uint32) ([]uint32, error) {
	p := batches[f.column]
	if rows = p.having(rows, true); len(rows) == 0 {
		return rows, nil
	}
	p.dict.keep() // the function may keep its strings
	c := calls{function: f, rows: rows, memo: p.dict.memoOf(f)}
	c.values, c.entries = p.stored(rows)
	defer bufpool.PutSlice(c.entries)
	if c.at = c.entries; f.conversion.Convert != nil {
		stored := picked(c.values, c.entries)
		c.values = convertValues(f.conversion, stored, func(i int, why string) { c.unfit = append(c.unfit, badValue{i, why}) })
		c.at = ascending(bufpool.GetSlice[uint32](len(rows)))
		recycleValues(stored)
		defer recycleValues(c.values)
		defer bufpool.PutSlice(c.at)
	}
	for ; c.next < len(rows); c.next++ {
		if why := c.run(); why != "" {
			f.table.failed = append(f.table.failed, badRow{int(rows[c.next]), f.name, fmt.Sprintf("column %q %s", f.name, why)})
		}
	}
	return rows[:c.kept], nil
}

// calls is the progress of a function through the rows of a batch.
type calls struct {
	*function
	rows       []uint32
	values     *flat.Values
	at         []uint32 // by row: its number in values
	entries    []uint32 // by row: its number in memo
	memo       []uint8  // may be nil
	unfit      []badValue
	next, kept int
}

// run tests rows up to one that fails, and returns the reason. That is empty at the end.
func (c *calls) run() (why string) {
	defer func() {
		v := recover()
		if exec.IsMemoryFault(v) {
			panic(v)
		}
		if v != nil {
			why = fmt.Sprintf("has a value on which the function of Where has panicked: %v", v)
		}
	}()
	for ; c.next < len(c.rows); c.next++ {
		for len(c.unfit) > 0 && c.unfit[0].value <= c.next {
			why, c.unfit = c.unfit[0].why, c.unfit[1:]
		}
		if why != "" {
			return why
		}
		verdict := new(uint8(untested))
		if c.memo != nil {
			verdict = &c.memo[c.entries[c.next]]
		}
		if *verdict == untested {
			*verdict = uint8(one(c.call(c.values, int(c.at[c.next]))))
		}
		c.rows[c.kept] = c.rows[c.next]
		c.kept += int(*verdict)
	}
	return ""
}
