package multijoin

import (
	"reflect"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/internal/base/data/layout"
	_ "fletch/test/seed"
)

// result has inputs with pointers, padding at their ends, odd sizes and no size.
type result struct {
	Byte   struct{ A int8 }
	Padded struct {
		A int64
		B int8
	}
	Empty struct{}
	Text  struct {
		A int16
		B string
	}
	Odd  struct{ A [3]int8 }
	List struct{ A []int32 }
}

func queryOfResult(t *rapid.T) *Query {
	typeOf := func(typ reflect.Type) *exec.Type {
		described, err := exec.TypeOf(typ)
		if err != nil {
			t.Fatal(err)
		}
		return described
	}
	q := &Query{Out: typeOf(reflect.TypeFor[result]())}
	for f := range q.Out.Type.Fields() {
		q.Inputs = append(q.Inputs, Input{Type: typeOf(f.Type), Offset: f.Offset})
	}
	return q
}

// operand is a row with one record.
type operand struct {
	row
	record layout.Values
}

// TestAnyTreeAssemblesTheResult joins the inputs in a random tree. Each join copies its pair either by record or by column.
func TestAnyTreeAssemblesTheResult(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q, want := queryOfResult(t), rapid.Make[result]().Draw(t, "result")
		var operands []operand
		for number, in := range q.Inputs {
			operands = append(operands, operand{q.input(number), in.Type.Values(unsafe.Add(unsafe.Pointer(&want), in.Offset))})
		}
		for len(operands) > 1 {
			operands = rapid.Permutation(operands).Draw(t, "order")
			joined := joinOperands(t, q, operands[0], operands[1], len(operands) == 2)
			operands = append(operands[2:], joined)
		}
		if got := *(*result)(operands[0].record.First); !reflect.DeepEqual(got, want) {
			t.Fatalf("the result is %+v, want %+v", got, want)
		}
	})
}

func joinOperands(t *rapid.T, q *Query, left, right operand, isLast bool) operand {
	out := q.result(slices.Concat(left.inputs, right.inputs))
	if !isLast {
		var err error
		if out, err = concat(left.row, right.row); err != nil {
			t.Fatal(err)
		}
	}
	parts, record := q.parts(left.row, right.row, out), out.Make(1)
	if rapid.Bool().Draw(t, "by record") {
		pairing(parts)(record.First, left.record.First, right.record.First)
	} else {
		both := moves(parts)
		layout.Gather(&both[0], record, left.record, []int32{0})
		layout.Gather(&both[1], record, right.record, []int32{0})
	}
	return operand{out, record}
}
