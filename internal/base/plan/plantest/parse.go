// Package plantest makes graphs for tests. It is not an API.
package plantest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/plan"
)

// Parse reads the language of the golden scripts. A line is a pipeline; the line's number is the call site:
//
//	words = read logs/* | FlatMap      name a dataset
//	words | shuffle hash combine 4 | write out/counts
//	words | write out/words 20M        files of 20 MiB
//	union words more | Map | write b   several inputs
//	items 1000 8 | ...                 1000 items of 8 bytes
//	join a b | Map | write c           a join of two shuffles
//	lookup a b | Map | write c         a join of two shuffles, unless one of them is small
//	inner a b | write c                the same with estimates and filters; also semi, and left for a left or an anti join
//	words | Filter | ...               an operator that is assumed to keep a quarter, as is a shuffle that combines
//	cogroup a b | write c              the groups of two shuffles, by key
//	words | Map with a b | ...         sides, which are shuffles
//	words | checkpoint x | ...         a checkpoint named x
//	state = words | iterate            the head of a loop, whose ends are the following "next" and "done"
//
// A shuffle takes hash, row, range or one, combine, ordered, sample and a number of partitions; any other first word of a
// operator is a narrow operator of that name. What they do about order is what the engine's operators do that are like them;
// rounds and folds are combiners of floats and of what is not the same in another order. What stands after " : " is the operator's type; otherwise it is that of the first input.
func Parse(text string) (*plan.Graph, error) {
	p := &parser{graph: &plan.Graph{Job: "test"}, names: make(map[string]int)}
	for i, l := range strings.Split(text, "\n") {
		if err := p.line(i+1, l); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return p.graph, nil
}

type parser struct {
	graph *plan.Graph
	names map[string]int
	loop  *plan.Loop // the latest
}

func (p *parser) line(number int, l string) error {
	name, pipeline, named := strings.Cut(l, " = ")
	if !named {
		pipeline = l
	}
	var inputs []int
	for i, operator := range strings.Split(pipeline, "|") {
		n := plan.Node{ID: len(p.graph.Nodes), Site: fmt.Sprintf("jobs/job.go:%d", number), Inputs: inputs}
		operator, typ, typed := strings.Cut(strings.TrimSpace(operator), " : ")
		operator, sides, _ := strings.Cut(operator, " with ")
		for name := range strings.FieldsSeq(sides) {
			n.Sides = append(n.Sides, p.names[name])
		}
		words := strings.Fields(operator)
		if len(words) == 0 {
			return fmt.Errorf("an empty operator")
		}
		if i == 0 {
			if id, known := p.names[words[0]]; known {
				inputs = []int{id}
				continue
			}
			if slices.Contains([]string{"union", "join", "lookup", "inner", "semi", "left", "cogroup"}, words[0]) {
				for _, w := range words[1:] {
					n.Inputs = append(n.Inputs, p.names[w])
				}
				words = words[:1]
			}
		}
		if len(n.Inputs) > 0 {
			n.Type = p.graph.Nodes[n.Inputs[0]].Type
		}
		if typed {
			n.Type = typ
		}
		if err := describe(&n, words); err != nil {
			return err
		}
		p.describeLoop(&n)
		p.graph.Nodes = append(p.graph.Nodes, n)
		inputs = []int{n.ID}
	}
	if named {
		p.names[name] = inputs[0]
	}
	return nil
}

// describeLoop makes a node the head or an end of a loop, if it has the name of one.
func (p *parser) describeLoop(n *plan.Node) {
	by := plan.ByInput
	switch n.Op {
	case "iterate":
		p.loop = &plan.Loop{Rounds: 10}
		n.Loop = p.loop
	case "next":
		p.loop.Next = n.ID
	case "done":
		p.loop.Done, n.Order, by = n.ID, plan.MakesOrder, plan.ByNothing
	default:
		return
	}
	n.Kind, n.Exchange = plan.Exchange, &plan.Shuffle{Partitioning: by}
}

// describe fills in what the words of an operator say.
func describe(n *plan.Node, words []string) (err error) {
	switch words[0] {
	case "read":
		n.Kind, n.Op, n.Type = plan.Source, "textio.Read", "string"
		n.Source = &plan.Input{Patterns: words[1:]}
	case "items":
		n.Kind, n.Op, n.Type = plan.Source, "Range", "int64"
		n.Source = &plan.Input{}
		if n.Source.Items, err = strconv.ParseInt(words[1], 10, 64); err == nil {
			n.Source.ItemBytes, err = strconv.ParseInt(words[2], 10, 64)
		}
	case "write":
		n.Kind, n.Op, n.Type = plan.Sink, "csvio.Write", ""
		n.Sink = &plan.Location{Path: words[1], Suffix: ".csv"}
		if len(words) > 2 {
			n.Sink.FileBytes, err = ParseSize(words[2])
		}
	case "shuffle":
		n.Kind, n.Op, n.Order, n.Exchange = plan.Exchange, "Reduce", plan.UsesOrder, &plan.Shuffle{}
		for _, w := range words[1:] {
			switch w {
			case "hash":
			case "row":
				n.Op, n.Exchange.Partitioning = "Repartition", plan.ByRow
			case "one":
				n.Op, n.Exchange.Partitioning = "TopN", plan.ByNothing
			case "range":
				n.Op, n.Order, n.Exchange.Partitioning = "SortBy", plan.KeepsOrder, plan.ByRange
			case "sample":
				n.Exchange.Thin = true
			case "combine":
				n.Order, n.Exchange.Combine, n.Reduces = plan.MakesOrder, true, 1
			case "folds":
				n.Order, n.Exchange.Combine = plan.UsesOrder, true
			case "rounds":
				n.Order, n.Exchange.Combine = plan.Varies, true
			case "keep":
				n.Order = plan.KeepsOrder
			case "ordered":
				n.Exchange.Ordered = true
			default:
				n.Exchange.Partitions, err = strconv.Atoi(w)
			}
		}
	case "checkpoint":
		n.Kind, n.Op, n.Exchange, n.Checkpoint = plan.Exchange, "Checkpoint", &plan.Shuffle{Partitioning: plan.ByInput}, &plan.Checkpoint{Name: words[1]}
	case "join":
		n.Kind, n.Op, n.Order = plan.Join, "Join", plan.LosesOrder
	case "lookup":
		n.Kind, n.Op, n.Order, n.Lookup = plan.Join, "Join", plan.LosesOrder, []int{0, 1}
	case "inner":
		n.Kind, n.Op, n.Order, n.Lookup, n.Filtered = plan.Join, "Join", plan.LosesOrder, []int{0, 1}, []int{0, 1}
	case "semi":
		n.Kind, n.Op, n.Order, n.Lookup, n.Filtered = plan.Join, "SemiJoin", plan.LosesOrder, []int{1}, []int{0, 1}
	case "left":
		n.Kind, n.Op, n.Order, n.Lookup, n.Filtered = plan.Join, "LeftJoin", plan.LosesOrder, []int{1}, []int{1}
	case "Filter":
		n.Kind, n.Op, n.Reduces = plan.Narrow, "Filter", 1
	case "cogroup":
		n.Kind, n.Op, n.Order = plan.Join, "CoGroup", plan.UsesOrder
	case "Sample":
		n.Kind, n.Op, n.Order, n.Role = plan.Narrow, "Sample", plan.UsesOrder, plan.RoleSample
	default:
		n.Kind, n.Op = plan.Narrow, words[0]
		n.Role = roles[n.Op]
	}
	return err
}

var roles = map[string]plan.Role{"Enumerate": plan.RoleEnumerate, "ProcessBatch": plan.RoleBatches}

// ParseSize reads 12, 12K, 12M or 12G.
func ParseSize(w string) (int64, error) {
	digits := strings.TrimRight(w, "KMG")
	n, err := strconv.ParseInt(digits, 10, 64)
	if unit := w[len(digits):]; unit != "" {
		n <<= 10 * (1 + strings.Index("KMG", unit))
	}
	return n, err
}
