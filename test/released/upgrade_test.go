package released

import (
	"strings"
	"testing"
)

// deletedNames are those in the release's text that the changelog lists as deleted.
var deletedNames = []string{
	"LeftJoin", "RightJoin", "FullJoin", "SemiJoin", "AntiJoin", "Aggregate", "csvio.Also", "dashboard.Report",
}

// The changelog's upgrade steps replace the older joins and aggregates. Only this file of the release calls them.
const olderForms = "engine/example_test.go"

var replacements = []struct{ old, new string }{
	{"engine.Sum(" + sales + ")", summarize(sales, sale, "agg.Sum(&r.Value, &kv.Value)")},
	{"engine.Min(" + sales + ")", summarize(sales, sale, "agg.Min(&r.Value, &kv.Value)")},
	{"engine.Max(" + sales + ")", summarize(sales, sale, "agg.Max(&r.Value, &kv.Value)")},
	{"engine.Mean(" + sales + ")", summarize(sales, sale, "agg.Mean(&r.Value, &kv.Value)")},
	{
		"engine.Aggregate(byDigit, spread{})",
		summarize("byDigit", "engine.KV[int64, int64]", "agg.Fold(&r.Value, &kv.Value, spread{})"),
	},
	{"engine.Join(orders(job), cities(job))", "engine.JoinOn(orders(job), cities(job), " + on + ", engine.Pair)"},
	{"engine.FullJoin(orders(job), cities(job))", "engine.FullJoinOn(orders(job), cities(job), " + on + ", engine.Pair)"},
	{"engine.RightJoin(orders(job), cities(job))", "engine.LeftJoinOn(cities(job), orders(job), " + on + ", engine.Pair)"},
	{"engine.SemiJoin(orders(job), cities(job))", "engine.SemiJoinOn(orders(job), cities(job), " + on + ")"},
	{"engine.AntiJoin(orders(job), cities(job))", "engine.AntiJoinOn(orders(job), cities(job), " + on + ")"},
	{
		"engine.LeftJoin(orders(job), cities(job))",
		"engine.LeftJoinOn(orders(job), cities(job), " + on + ", " +
			"func(l " + order + ", r engine.Optional[" + order + "]) engine.KV[string, delivery] { " +
			"return engine.Pair(l.Key, delivery{l.Value, engine.Optional[string]{Value: r.Value.Value, Valid: r.Valid}}) })",
	},
	{"engine.Joined[string, engine.Optional[string]]", "delivery"},
	{"func ExampleLeftJoin", "type delivery struct { Left string; Right engine.Optional[string] }; func ExampleLeftJoin"},
}

const (
	sales = `sales(engine.NewJob("example"))`
	sale  = "engine.KV[string, float64]"
	order = "engine.KV[string, string]"
	on    = "func(l, r *" + order + ") engine.Match { return engine.Equal(&l.Key, &r.Key) }"
)

func summarize(in, typ, column string) string {
	return "engine.Summarize(" + in + ", func(kv, r *" + typ + ") agg.Columns { " +
		"return agg.Columns{agg.Key(&r.Key, &kv.Key), " + column + "} })"
}

// upgrade changes the files as the changelog tells users to.
func (m manual) upgrade(t *testing.T) {
	t.Helper()
	for _, r := range replacements {
		if !strings.Contains(m[olderForms], r.old) {
			t.Fatalf("%s lacks %s: remove this upgrade step", olderForms, r.old)
		}
		m[olderForms] = strings.ReplaceAll(m[olderForms], r.old, r.new)
	}
}
