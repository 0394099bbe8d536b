package call

import (
	"encoding/binary"
	"reflect"
	"strings"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/layout"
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
func OutcomeType() *exec.Type {
	typ, _ := exec.TypeOf(reflect.TypeFor[int64]()) //nolint:errcheck // it has a column
	return typ
}

// pass passes on an outcome.
func (x *callTask) pass(o outcome) {
	x.current = o
	x.out(exec.NewVector(unsafe.Pointer(&x.current), 1))
	x.task.Enter(x.Node)
	x.current = outcome{}
}

// numberedValue is the offset of the value in a record of exec.NumberedType.
const numberedValue = 8

// ByNumber is the exec.SortKey of records of exec.NumberedType.
func ByNumber(dst []byte, rec unsafe.Pointer) []byte {
	return binary.BigEndian.AppendUint64(dst, *(*uint64)(rec))
}

// answersPerPart is the number of requests for which the answers get another partition, and so another file.
const answersPerPart = 1024

// WriteAnswers returns the stream that writes the outcomes with results, or those with errors, to partitions that are ranges of the input.
func (c *Operator) WriteAnswers(t *exec.Task, node int, port exec.Port, partitions int, typ *exec.Type, failures bool) exec.Stream {
	total := max(c.numbering(t).total, 1)
	used := int64(partitions)
	if t.FewParts {
		used = min(used, (total+answersPerPart-1)/answersPerPart)
	}
	perPart := (total + used - 1) / used
	e, request, result, errorAt := exec.NewEncoder(t, node, port, typ), layout.Of(c.Request), layout.Of(c.Result), c.Failure.Field(1).Offset
	return exec.Stream{Finish: e.Finish, Consume: func(v exec.Vector) bool {
		o := (*outcome)(v.First)
		if (o.err != nil) != failures {
			return true
		}
		rec := e.Next()
		*(*int64)(rec) = o.number
		if value := unsafe.Add(rec, numberedValue); failures {
			request.Copy(value, o.request)
			*(*string)(unsafe.Add(value, errorAt)) = errorText(o.err)
		} else {
			result.Copy(value, o.result)
		}
		e.Assign(uint32(min(o.number/perPart, used-1)))
		e.Added()
		e.DropViews() // a result may be a small part of a large response
		return true
	}}
}

// errorText returns the text of a call's error for a record, which every format must be able to write.
func errorText(err error) string {
	return strings.ToValidUTF8(exec.ErrorText(err), "\uFFFD")
}

// Check returns the stream that feeds the values of numbered records to another stream. It first fails the job if too many calls have failed.
func (c *Operator) Check(t *exec.Task, node int, from, typ *exec.Type, to exec.Stream) exec.Stream {
	c.checkTally(t)
	out := exec.NewOutput(t, node, typ, to)
	return exec.Stream{Consume: func(v exec.Vector) bool {
		t.Enter(node)
		values := from.Values(v.First).Field(numberedValue)
		for i, row := range v.Rows {
			if !out.Add(values.At(i), row) {
				return false
			}
		}
		return out.Flush()
	}}
}
