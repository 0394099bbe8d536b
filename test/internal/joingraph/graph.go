// Package joingraph makes random joins of several inputs, as jobs with engine.JoinAll and as nested loops. A graph follows from its seed, so
// a test and the job that it submits have the same one.
package joingraph

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"fletch/engine"
)

// MaxInputs is the most inputs of a graph.
const MaxInputs = 6

// Row is a record of any input. The fields from A to Float are keys, with few different values.
type Row struct {
	ID      int32 // unique in its table
	A, B    int64
	Maybe   engine.Optional[int64]
	Text    string
	Float   float64
	Padding string
}

// Result has the ID of a record of each input.
type Result = [MaxInputs]int32

// Graph is a join with its data.
type Graph struct {
	Tables     []Table
	Inputs     []Input
	Conditions []Condition
	// Counted makes the job count its results by ID, so that no output shows their order. The planner then has more freedom.
	Counted bool
}

// Table is a dataset, which several inputs may share.
type Table struct {
	Rows      []Row
	Parquet   bool  // it is read from files; otherwise from a slice
	ItemBytes int64 // the size of a row as the planner is told it, which decides the order of the joins
	Padding   int   // the length to which a function pads its rows
	Shuffled  bool  // its rows pass an aggregation
}

// Input is the rows of a table whose IDs are multiples of Every.
type Input struct {
	Table int
	Every int32
}

// Key names the field of a condition.
type Key int

// The keys. The first three have one type, so they may be compared with each other.
const (
	A Key = iota
	B
	MaybeValue // matches nothing if it is absent
	Maybe      // equals another absent one
	Text
	Float
	ID // the condition is a test: the first ID modulo 3 is at most the second one's
)

// Condition compares a field of each of two inputs.
type Condition struct {
	Inputs [2]int
	Keys   [2]Key
}

// New returns the graph of a seed, with its results in increasing order. A padded graph has inputs that are too large for lookups.
func New(seed uint64, padded bool) (*Graph, []Result) {
	r := rand.New(rand.NewPCG(seed, 0))
	for {
		g, most := draw(r, padded), 50_000
		if padded {
			most = 10_000
		}
		if results, ok := g.nestedLoop(most); ok && (len(results) > 0 || r.IntN(10) == 0) && g.isAffordable(most) {
			return g, results
		}
	}
}

func draw(r *rand.Rand, padded bool) *Graph {
	g := &Graph{Counted: r.IntN(2) == 0}
	for i := range 2 + r.IntN(MaxInputs-1) {
		table := len(g.Tables)
		if table > 0 && r.IntN(4) == 0 {
			table = r.IntN(table)
		} else {
			g.Tables = append(g.Tables, drawTable(r, padded))
		}
		g.Inputs = append(g.Inputs, Input{table, pick[int32](r, 1, 1, 2, 5)})
		if i > 0 {
			g.Conditions = append(g.Conditions, drawCondition(r, r.IntN(i), i, Float))
		}
	}
	for range r.IntN(4) { // cycles, keys of several fields, and tests
		pair := r.Perm(len(g.Inputs))
		g.Conditions = append(g.Conditions, drawCondition(r, pair[0], pair[1], ID))
	}
	return g
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func drawCondition(r *rand.Rand, a, b int, last Key) Condition {
	key := Key(r.IntN(int(last) + 1))
	if key <= MaybeValue {
		return Condition{[2]int{a, b}, [2]Key{key, pick(r, A, B, MaybeValue)}}
	}
	return Condition{[2]int{a, b}, [2]Key{key, key}}
}

func drawTable(r *rand.Rand, padded bool) Table {
	t := Table{Parquet: r.IntN(3) == 0, Shuffled: r.IntN(8) == 0}
	t.Rows = make([]Row, pick(r, 0, 1, 10, 10, 100, 100, 100, 1000, 1000, 10_000))
	if padded && r.IntN(3) > 0 {
		t.Rows = make([]Row, pick(r, 1000, 3000))
	}
	t.ItemBytes = max(pick[int64](r, 1<<10, 1<<20, 20<<20, 100<<20)/int64(max(len(t.Rows), 1)), 1)
	if padded && len(t.Rows) >= 1000 {
		t.Padding = 24 << 20 / len(t.Rows)
	}
	values := pick(r, 3, len(t.Rows)/2+1, len(t.Rows)+1, 1000)
	value := func() int64 {
		if r.IntN(20) == 0 { // a hot key
			return 0
		}
		return int64(r.IntN(values))
	}
	for i := range t.Rows {
		row := Row{ID: int32(i), A: value(), B: value(), Text: textOf(value()), Float: floatOf(r, value())}
		if r.IntN(10) > 0 {
			row.Maybe = engine.Some(value())
		}
		t.Rows[i] = row
	}
	return t
}

func textOf(n int64) string {
	return strings.Repeat("k", int(n%40)) + strings.Repeat(string(rune('a'+n/40)), int(min(n/40, 1)))
}

// floatOf returns both zeros, and NaN, which equals itself as a key.
func floatOf(r *rand.Rand, n int64) float64 {
	switch n {
	case 0:
		return math.Copysign(0, pick[float64](r, -1, 1))
	case 1:
		return math.NaN()
	default:
		return float64(n)
	}
}

// isAffordable reports whether no join of two inputs by one condition has far more than so many results. An order that begins with such a
// join is right, but slow.
func (g *Graph) isAffordable(most int) bool {
	return !slices.ContainsFunc(g.Conditions, func(c Condition) bool {
		pair := Graph{Tables: g.Tables, Inputs: []Input{g.Inputs[c.Inputs[0]], g.Inputs[c.Inputs[1]]}}
		pair.Conditions = []Condition{{[2]int{0, 1}, c.Keys}}
		if c.Keys[0] == ID {
			return false
		}
		_, ok := pair.nestedLoop(2 * most)
		return !ok
	})
}
