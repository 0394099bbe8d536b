package exec

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"fletch/engine/internal/layout"
	"fletch/internal/mask"
)

// outcome is what has become of one record of the input. The operators downstream of the calls get one at a time.
type outcome struct {
	number          int64 // in the input
	first           bool  // no earlier outcome has an equal request
	earlier         bool  // an earlier run has saved the result; for a failure: an earlier run had the same input
	request, result unsafe.Pointer
	err             error // if it is set, there is no result
}

// OutcomeType returns the type by which the engine knows outcomes: that of their first field.
func OutcomeType() *Type {
	typ, _ := TypeOf(reflect.TypeFor[int64]()) //nolint:errcheck // it has a column
	return typ
}

// pass passes on an outcome.
func (x *callTask) pass(o outcome) {
	x.current = o
	x.out(Vector{unsafe.Pointer(&x.current), noRows[:1]})
	x.task.op, x.current = x.Node, outcome{}
}

// NumberedType returns the type of records that are values with their numbers in the input.
func NumberedType(value reflect.Type) reflect.Type {
	return reflect.StructOf([]reflect.StructField{{Name: "Number", Type: reflect.TypeFor[inputNumber]()}, {Name: "Value", Type: value}})
}

// inputNumber marks a NumberedType, as no job can name it.
type inputNumber int64

// shown returns a record as errors and the quarantine show it to users, who know nothing of its number.
func (t *Type) shown(rec unsafe.Pointer) any {
	v := reflect.NewAt(t.Type, rec).Elem()
	if v.Kind() == reflect.Struct && v.NumField() == 2 && v.Field(0).Type() == reflect.TypeFor[inputNumber]() {
		v = v.Field(1)
	}
	return v.Interface()
}

// numberedValue is the offset of the value in a record of NumberedType.
const numberedValue = 8

// ByNumber is the SortKey of records of NumberedType.
func ByNumber(dst []byte, rec unsafe.Pointer) []byte {
	return binary.BigEndian.AppendUint64(dst, *(*uint64)(rec))
}

// answersPerPart is the number of requests for which the answers get another partition, and so another file.
const answersPerPart = 1024

// WriteAnswers returns the stream that writes the outcomes with results, or those with errors, to partitions that are ranges of the input.
func (c *Call) WriteAnswers(t *Task, node int, port Port, partitions int, typ *Type, failures bool) Stream {
	total := max(c.numbering(t).total, 1)
	used := int64(partitions)
	if t.FewParts {
		used = min(used, (total+answersPerPart-1)/answersPerPart)
	}
	perPart := (total + used - 1) / used
	e, request, result, errorAt := newEncoder(t, node, port, typ), layout.Of(c.Request), layout.Of(c.Result), c.Failure.Field(1).Offset
	return Stream{Finish: e.finish, Consume: func(v Vector) bool {
		o := (*outcome)(v.First)
		if (o.err != nil) != failures {
			return true
		}
		rec := e.recs.At(e.n)
		*(*int64)(rec) = o.number
		if value := unsafe.Add(rec, numberedValue); failures {
			request.Copy(value, o.request)
			*(*string)(unsafe.Add(value, errorAt)) = errorText(o.err)
		} else {
			result.Copy(value, o.result)
		}
		e.parts = append(e.parts, uint32(min(o.number/perPart, used-1)))
		e.added()
		e.dropViews() // a result may be a small part of a large response
		return true
	}}
}

// errorText returns the text of a call's error for a record, which every format must be able to write.
func errorText(err error) string {
	return strings.ToValidUTF8(cut(mask.Own().Text(fmt.Sprint(err)), maxErrorText), "\uFFFD")
}

// Check returns the stream that feeds the values of numbered records to another stream. It first fails the job if too many calls have failed.
func (c *Call) Check(t *Task, node int, from, typ *Type, to Stream) Stream {
	c.checkTally(t)
	out := newOutput(t, node, typ, to)
	return Stream{Consume: func(v Vector) bool {
		t.op = node
		values := from.values(v.First).Field(numberedValue)
		for i, row := range v.Rows {
			if !out.add(values.At(i), row) {
				return false
			}
		}
		return out.flush()
	}}
}
