package joingraph

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/parquetio"
)

// Store adds the outputs that a job for the graph reads from a directory. It reports whether there are any.
func (g *Graph) Store(job *engine.Job, dir string) (stores bool) {
	for i, t := range g.Tables {
		if t.Parquet {
			parquetio.Write(engine.FromSlice(job, t.Rows), fmt.Sprint(dir, "/", i))
			stores = true
		}
	}
	return stores
}

// Declare adds the join to a job. dir has what Store has written.
func (g *Graph) Declare(job *engine.Job, dir string) engine.Dataset[Result] {
	tables := make([]engine.Dataset[Row], len(g.Tables))
	for i, t := range g.Tables {
		tables[i] = t.declare(job, fmt.Sprint(dir, "/", i))
	}
	inputs := make([]engine.Dataset[Row], len(g.Inputs))
	for i, in := range g.Inputs {
		if inputs[i] = tables[in.Table]; in.Every > 1 {
			inputs[i] = engine.Filter(inputs[i], func(r Row) bool { return r.ID%in.Every == 0 })
		}
	}
	joins := map[int]func(*Graph, []engine.Dataset[Row]) engine.Dataset[Result]{
		2: join[[2]Row], 3: join[[3]Row], 4: join[[4]Row], 5: join[[5]Row], 6: join[[6]Row],
	}
	results := joins[len(inputs)](g, inputs)
	if !g.Counted {
		return results
	}
	return engine.FlatMap(engine.Count(results), func(c engine.KV[Result, int64]) iter.Seq[Result] {
		return slices.Values(slices.Repeat([]Result{c.Key}, int(c.Value)))
	})
}

func (t Table) declare(job *engine.Job, dir string) (rows engine.Dataset[Row]) {
	if t.Parquet {
		rows = parquetio.Read[Row](job, dir)
	} else {
		rows = engine.FromSlice(job, t.Rows)
		program := job.Program()
		program[len(program)-1].Source.ItemBytes = t.ItemBytes
	}
	if t.Shuffled {
		rows = engine.Distinct(rows)
	}
	if t.Padding == 0 {
		return rows
	}
	padding := strings.Repeat("p", t.Padding)
	return engine.Map(rows, func(r Row) Row {
		r.Padding = padding
		return r
	})
}

// join joins as many inputs as the array type T has rows.
func join[T any](g *Graph, inputs []engine.Dataset[Row]) engine.Dataset[Result] {
	joined := engine.JoinAll(func(result *T) (list []engine.Input) {
		rows := rowsOf(result)
		on := make([][]engine.Match, len(rows))
		for i, c := range g.Conditions {
			beside := i % len(rows) // any input will do
			on[beside] = append(on[beside], c.match(&rows[c.Inputs[0]], &rows[c.Inputs[1]]))
		}
		for i := range rows {
			list = append(list, engine.In(&rows[i], inputs[i], on[i]...))
		}
		return list
	})
	return engine.Map(joined, func(result T) (ids Result) {
		for i, row := range rowsOf(&result) {
			if ids[i] = row.ID; !g.isIntact(i, row) {
				panic(fmt.Sprintf("input %d has the record %.200v", i, row))
			}
		}
		return ids
	})
}

func rowsOf[T any](array *T) []Row {
	v := reflect.ValueOf(array).Elem()
	return v.Slice(0, v.Len()).Interface().([]Row)
}

// isIntact reports whether a record of an input has the fields that belong to its ID.
func (g *Graph) isIntact(input int, got Row) bool {
	t := &g.Tables[g.Inputs[input].Table]
	want := &t.Rows[got.ID]
	sameFloat := Condition{Keys: [2]Key{Float, Float}}.holds(&got, want)
	return got.A == want.A && got.B == want.B && got.Maybe == want.Maybe && got.Text == want.Text && sameFloat && len(got.Padding) == t.Padding
}

func (c Condition) match(a, b *Row) engine.Match {
	switch c.Keys[0] {
	case Maybe:
		return engine.Equal(&a.Maybe, &b.Maybe)
	case Text:
		return engine.Equal(&a.Text, &b.Text)
	case Float:
		return engine.Equal(&a.Float, &b.Float)
	case ID:
		return engine.If(&a.ID, &b.ID, inOrder)
	default:
		return engine.Equal(integer(a, c.Keys[0]), integer(b, c.Keys[1]))
	}
}
