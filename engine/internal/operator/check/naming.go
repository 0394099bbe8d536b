package check

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
)

// A function that names fields must not depend on what is in its placeholders. A checked run calls it again with other
// placeholders, and compares the answers: which fields it names, and what its conditions and aggregators make of the
// current record. The other placeholders are invented ones, and copies of the current record. That record is what the
// function's author has expected, so it finds any comparison that matters for the input, such as == "DE".
//
// Conditions and aggregators get only real records, because they may rely on what the job has filtered out.

const (
	// A call takes many microseconds, so after the first namingRecords records of a stage, only one in namingStride is
	// checked.
	namingRecords = 20_000
	namingStride  = 101
	// The first variedRecords records of a stage are checked with invented placeholders too.
	variedRecords = 32
)

// Naming is a function of the job that names fields of two placeholders.
type Naming struct {
	Node  int
	Types [2]reflect.Type
	// Declare calls the function.
	Declare func(placeholders [2]field.Record) (Declared, error)
	// Lock is held while the job's code runs. The function was not written for concurrent calls.
	Lock *sync.Mutex
	// Advice says how to write the function.
	Advice string
}

// Declared is the result of a function that names fields.
type Declared struct {
	// Fields says which fields it has named, and for what.
	Fields string
	// Apply returns what its conditions and aggregators make of records, which they may change. One of the two may be
	// nil.
	Apply func(records [2]unsafe.Pointer) string
}

// Input returns the exec.Operator.Inspect of a node that reads the records that one of the placeholders stands for.
func (n *Naming) Input(side int) func(*exec.Task) func(rec unsafe.Pointer) {
	return func(t *exec.Task) func(unsafe.Pointer) {
		c := n.newChecker(t, side)
		return func(rec unsafe.Pointer) {
			var records [2]unsafe.Pointer
			records[side] = rec
			c.check(records)
		}
	}
}

// Pairs returns the function that checks with a record for each placeholder.
func (n *Naming) Pairs(t *exec.Task) func(left, right unsafe.Pointer) {
	const bothSides = 2
	c := n.newChecker(t, bothSides)
	return func(left, right unsafe.Pointer) { c.check([2]unsafe.Pointer{left, right}) }
}

type namingChecker struct {
	*Naming
	task    *exec.Task
	usual   [2]field.Record                    // as the function got them when the job was declared
	own     [2]func(rec, other unsafe.Pointer) // nil for types without slices
	seen    *atomic.Int64                      // records, in all tasks of the stage
	records [2]unsafe.Pointer                  // the current ones
}

// namingCounts has each namingChecker.seen of a stage, by node and side.
type namingCounts struct{ sync.Map }

func (n *Naming) newChecker(t *exec.Task, side int) *namingChecker {
	seen, _ := exec.StateOf[namingCounts](t.Shared).LoadOrStore([2]int{n.Node, side}, new(atomic.Int64))
	c := &namingChecker{Naming: n, task: t, seen: seen.(*atomic.Int64)}
	for i, typ := range n.Types {
		c.usual[i], c.own[i] = field.New(typ), batch.RowOwner(typ)
	}
	return c
}

// check unwinds the run if the answer for some records depends on the placeholders.
func (c *namingChecker) check(records [2]unsafe.Pointer) {
	seen := c.seen.Add(1)
	if seen > namingRecords && seen%namingStride != 0 {
		return
	}
	c.Lock.Lock()
	defer c.Lock.Unlock()
	c.records = records
	want := c.answer(c.usual)
	if want.invalid { // the function can't be called again, for example because its variables have changed
		return
	}
	actual := c.usual
	for i, rec := range records {
		if rec != nil {
			actual[i].Address = rec
		}
	}
	c.compare(actual, want)
	for i := 0; seen <= variedRecords && i < field.Variations; i++ {
		c.compare(field.Varied(c.Types, i), want)
	}
}

// answer is all that is known of one call of the function.
type answer struct {
	invalid bool
	fields  string
	applied string
	failed  bool // a condition or an aggregator has panicked
}

// answer calls the function with copies of placeholders, and applies the result to copies of the current records.
func (c *namingChecker) answer(placeholders [2]field.Record) (a answer) {
	defer func() { a.failed = recover() != nil }()
	var records [2]unsafe.Pointer
	for i := range records {
		placeholders[i].Address, records[i] = c.clone(i, placeholders[i].Address), c.clone(i, c.records[i])
	}
	declared, err := c.Declare(placeholders)
	if err != nil {
		return answer{invalid: true}
	}
	a.fields = declared.Fields
	a.applied = declared.Apply(records)
	return a
}

func (c *namingChecker) clone(side int, rec unsafe.Pointer) unsafe.Pointer {
	if rec == nil {
		return nil
	}
	clone := reflect.New(c.Types[side])
	clone.Elem().Set(reflect.NewAt(c.Types[side], rec).Elem())
	if own := c.own[side]; own != nil {
		own(clone.UnsafePointer(), rec)
	}
	return clone.UnsafePointer()
}

// compare unwinds the run if some placeholders have another answer than the usual ones. A difference that is due to
// random numbers, a counter or the order of a map comes and goes.
func (c *namingChecker) compare(other [2]field.Record, want answer) {
	for range checkedTries {
		if c.answer(other) == want {
			return
		}
	}
	for range checkedTries {
		if c.answer(c.usual) != want {
			return
		}
	}
	c.task.Fail(c.Node, fmt.Errorf("the function that names fields depends on the value of %s, "+
		"but it gets placeholders, never your records: %s", c.fieldsRead(other, want), c.Advice))
}

// fieldsRead names the fields because of which some placeholders have another answer.
func (c *namingChecker) fieldsRead(other [2]field.Record, want answer) string {
	var names []string
	for side, typ := range c.Types {
		varied, usual := reflect.NewAt(typ, other[side].Address), reflect.NewAt(typ, c.usual[side].Address)
		other[side].Address = c.clone(side, other[side].Address)
		mixed := reflect.NewAt(typ, other[side].Address)
		for i := 0; typ.Kind() == reflect.Struct && i < typ.NumField(); i++ {
			f := mixed.Elem().Field(i)
			if !f.CanSet() {
				continue
			}
			if f.Set(usual.Elem().Field(i)); c.answer(other) == want {
				f.Set(varied.Elem().Field(i))
				names = append(names, fmt.Sprintf("%v.%s", typ, typ.Field(i).Name))
			}
		}
	}
	if names == nil {
		return "an argument"
	}
	return strings.Join(names, " and ")
}
