package engine

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/callsite"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/multijoin"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
)

// JoinAll is the inner join of several datasets, in an order that Fletch chooses. A result has a field for each input,
// with one of its records:
//
//	type sale struct {
//		Order    order
//		Customer customer
//		Nation   nation
//	}
//
//	sales := engine.JoinAll(func(s *sale) []engine.Input {
//		return []engine.Input{
//			engine.In(&s.Order, orders),
//			engine.In(&s.Customer, customers, engine.Equal(&s.Customer.ID, &s.Order.Customer)),
//			engine.In(&s.Nation, nations, engine.Equal(&s.Nation.ID, &s.Customer.Nation)),
//		}
//	})
//
// The function only names fields. It is called once, with a placeholder. The conditions are those of [JoinOn]: each
// [Equal] and [If] takes fields of two different inputs, and the Equals must connect all inputs. They may form cycles,
// and a dataset may be several of the inputs. The order of the list has no effect, nor does it matter beside which
// input a condition stands.
//
// Smaller inputs are read first, and their keys filter the larger ones, if possible before those are decoded. So a
// Filter on an input may not see the records that can't match. The tests of If are called in any order, also with pairs
// that other conditions rule out. What remains is joined as by JoinOn. Whole records are joined, so give each input a
// type with only the fields that the job needs.
//
// There may be 2 to 64 inputs. Test one input with a Filter before the join, and three with a Filter after it. A
// mistake with a placeholder makes JoinAll panic, because it has no job yet that could report it.
//
// # The order
//
// --explain begins with the order, in which parentheses group the inputs that are joined first. For each input, the
// job's summary shows the rows that were decoded (ROWS), the results once it has been joined (JOINED), and the rows
// that each filter has dropped. The plan can be slower than the best order of JoinOns:
//
//   - If the conditions form a cycle, two inputs may be paired many-to-many before a third rules out most pairs. The
//     summary names them. Join the third with the input that it refers to in a JoinOn first.
//   - A large input with a condition that drops little is read early, and stored. Apply that Filter to the result.
//   - Inputs that share a Map or a Filter can't filter each other, and are all stored. Give each its own Read and
//     function.
//   - In the body of Iterate, the inputs don't filter each other. Join the constant ones before the loop.
//
// --explain shows only the stages that run if each input can be broadcast, which it is up to 16 MiB, or up to 64 MiB if
// the other side is estimated at twice that. fletch job explain shows the stages that did run.
func JoinAll[T any](inputs func(result *T) []Input) Dataset[T] {
	placeholder := field.Placeholders(reflect.TypeFor[T]())[0]
	var list []Input
	err := given(inputs != nil)
	if err == nil {
		err = field.Describe(func() { list = inputs((*T)(placeholder.Address)) }, joinAllAdvice)
	}
	return Dataset[T]{d: joinAll(placeholder, list, err)}
}

const joinAllAdvice = "to test values, use engine.If(&r.A, &r.B, func(a A, b B) bool { ... }); " +
	"for a condition on one input or on more than two, use a Filter"

// Input is one input of a [JoinAll], with some of its conditions. [In] makes it.
type Input struct {
	field   field.Pointer
	records dataset
	on      []Match
}

// In says that a field of the result of a [JoinAll] has the records of a dataset, and adds conditions that all results meet.
func In[T any](result *T, records Dataset[T], on ...Match) Input {
	return Input{field.To(result), records.d, on}
}

// joinAll adds the chain of joins. wrong is the error of the function that has named the inputs.
func joinAll(placeholder field.Record, list []Input, wrong error) dataset {
	if len(list) == 0 { // so there is no job to report it
		wrong = cmp.Or(wrong, errors.New("it has no inputs: return an engine.In for each field of the result"))
		if hasPointerField(placeholder.Type) {
			wrong = fmt.Errorf("%w; the fields of %v should be records, not pointers", wrong, placeholder.Type)
		}
		panic(fmt.Sprintf("engine: JoinAll (%s): %v", callsite.Caller(), wrong))
	}
	job := list[0].records.job
	if slices.ContainsFunc(list, func(in Input) bool { return in.records.job == nil }) {
		job = nil // add panics
	}
	var inputs []joinedInput
	var query *multijoin.Query
	if wrong == nil && job != nil {
		inputs, query, wrong = parseJoinAll(placeholder, list)
	}
	if query == nil {
		op := &exec.Operator{Kind: plan.Narrow, Op: "JoinAll"}
		for _, in := range list {
			if in.records.job == job {
				op.Inputs = append(op.Inputs, in.records.node)
			}
		}
		return job.add(op, placeholder.Type, wrong)
	}
	return addChain(inputs, query)
}

func hasPointerField(t reflect.Type) bool {
	isPointer := func(f reflect.StructField) bool { return f.Type.Kind() == reflect.Pointer }
	return t.Kind() == reflect.Struct && slices.ContainsFunc(slices.Collect(t.Fields()), isPointer)
}

// addChain adds the nodes of plan.Chain, with the code for the order in which they are declared.
func addChain(inputs []joinedInput, query *multijoin.Query) dataset {
	job, typ := inputs[0].records.job, query.Out.Type
	left, last := inputs[0].exchange(), len(inputs)-1
	for _, in := range inputs[1:last] {
		joined := in.join(left, typ)
		left = joined.exchange("JoinAll"+plan.JoinedSuffix, typ, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByHash}, nil)
		joined.op().Type, left.op().Type = "", "" // it depends on the order
	}
	out := inputs[last].join(left, typ).withOptions(query.Signature())
	out.op().MultiJoin = query.Describe()
	out.op().Reorder = func(p exec.Program, chain plan.Chain, tree plan.JoinTree) {
		if err := query.Attach(p, chain, tree); err != nil {
			panic(err) // it has accepted the same types in another order
		}
	}
	if err := query.Attach(job.ops, plan.NewChain(out.node, len(inputs)), plan.DeclaredTree(len(inputs))); err != nil {
		job.mistype(out.op(), err)
	}
	return out
}

// exchange adds the exchange that the input feeds, unless the planner chooses another order.
func (in joinedInput) exchange() dataset {
	const mostName = 100
	name := "JoinAll." + truncate.Prefix(in.Name, mostName)
	return in.records.exchange(name, in.Type, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByHash}, nil)
}

// join adds the input's exchange, and its join with an earlier one.
func (in joinedInput) join(left dataset, typ reflect.Type) dataset {
	node := plan.Node{Kind: plan.Join, Op: "JoinAll", Order: plan.LosesOrder, Inputs: []int{left.node, in.exchange().node}}
	return left.job.add(&exec.Operator{Node: node}, typ)
}
