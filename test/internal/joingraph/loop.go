package joingraph

import (
	"math"
	"slices"
)

// maxSteps limits the work of a nested loop.
const maxSteps = 20_000_000

// nestedLoop returns the results in increasing order. It returns false if there are more than so many, or finding them takes too long.
func (g *Graph) nestedLoop(most int) (results []Result, ok bool) {
	var chosen [MaxInputs]*Row
	var ids Result
	steps := 0
	var visit func(input int)
	visit = func(input int) {
		if input == len(g.Inputs) {
			results = append(results, ids)
			return
		}
		rows := g.Tables[g.Inputs[input].Table].Rows
		for i := 0; i < len(rows) && steps < maxSteps && len(results) <= most; i += int(g.Inputs[input].Every) {
			chosen[input], ids[input] = &rows[i], rows[i].ID
			steps++
			fails := func(c Condition) bool {
				return max(c.Inputs[0], c.Inputs[1]) == input && !c.holds(chosen[c.Inputs[0]], chosen[c.Inputs[1]])
			}
			if !slices.ContainsFunc(g.Conditions, fails) {
				visit(input + 1)
			}
		}
	}
	visit(0)
	return results, steps < maxSteps && len(results) <= most
}

func (c Condition) holds(a, b *Row) bool {
	switch c.Keys[0] {
	case Maybe:
		return a.Maybe == b.Maybe
	case Text:
		return a.Text == b.Text
	case Float:
		return a.Float == b.Float || math.IsNaN(a.Float) && math.IsNaN(b.Float)
	case ID:
		return inOrder(a.ID, b.ID)
	default:
		isAbsent := c.Keys[0] == MaybeValue && !a.Maybe.Valid || c.Keys[1] == MaybeValue && !b.Maybe.Valid
		return !isAbsent && *integer(a, c.Keys[0]) == *integer(b, c.Keys[1])
	}
}

func inOrder(a, b int32) bool { return a%3 <= b%3 }

func integer(r *Row, key Key) *int64 {
	switch key {
	case A:
		return &r.A
	case B:
		return &r.B
	default:
		return &r.Maybe.Value
	}
}
