package advice_test

import (
	"os"
	"regexp"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/internal/driver/control/advice"
	"fletch/local"
)

// A party is a customer or a supplier. The job wants the sales between parties of one nation.
type (
	party struct{ ID, Nation, Balance int64 }
	sale  struct{ Customer, Supplier int64 }
	pair  struct{ Customer, Supplier party }
	// boughtBy is a sale with the nation of its customer.
	boughtBy struct{ Supplier, Nation int64 }
)

// tables have 2,000 customers and as many suppliers in two nations, so two million pairs. Each party has a sale, and half of
// the sales remain. The sales are the smallest table, so JoinAll joins them last.
type tables struct {
	customers, suppliers engine.Dataset[party]
	sales                engine.Dataset[sale]
}

func newTables() tables {
	job := engine.NewJob("sales")
	parties, sales := make([]party, 2000), make([]sale, 2000)
	for i := range int64(len(parties)) {
		parties[i] = party{ID: i, Nation: i % 2}
	}
	for i := range int64(len(sales)) {
		sales[i] = sale{i, i ^ (i / 1000)}
	}
	return tables{engine.FromSlice(job, parties), engine.FromSlice(job, parties), engine.FromSlice(job, sales)}
}

func (in tables) withCustomers() engine.Dataset[boughtBy] {
	return engine.JoinOn(in.sales, in.customers,
		func(s *sale, c *party) engine.Match { return engine.Equal(&s.Customer, &c.ID) },
		func(s sale, c party) boughtBy { return boughtBy{s.Supplier, c.Nation} })
}

func suppliedAtHome(s *boughtBy, supplier *party) engine.Match {
	return engine.Equal(&s.Supplier, &supplier.ID).And(engine.Equal(&s.Nation, &supplier.Nation))
}

// wantAdvice runs the job. Its advice about joins must match a pattern, or be absent if that is empty.
func wantAdvice[T any](t *testing.T, sales engine.Dataset[T], pattern string) {
	t.Helper()
	path := t.TempDir() + "/journal"
	count := engine.Summarize(sales, func(_ *T, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} })
	if got, err := local.CollectWith(t.Context(), count, local.Config{Journal: path}); err != nil || got[0] != 1000 {
		t.Fatalf("the job finds %v sales: %v", got, err)
	}
	lines, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var h advice.History
	h.Write(lines)
	text := ""
	for _, a := range h.AdviseOnJoins() {
		text += a.Text
	}
	if (text == "") != (pattern == "") || !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("the advice is %q, want %q", text, pattern)
	}
}

func TestFollowingAdviceOnJoinOns(t *testing.T) {
	in := newTables()
	pairs := engine.JoinOn(in.customers, in.suppliers,
		func(c, s *party) engine.Match { return engine.Equal(&c.Nation, &s.Nation) },
		func(c, s party) pair { return pair{c, s} })
	sold := func(p *pair, s *sale) engine.Match {
		return engine.Equal(&p.Customer.ID, &s.Customer).And(engine.Equal(&p.Supplier.ID, &s.Supplier))
	}
	wantAdvice(t, engine.JoinOn(pairs, in.sales, sold, func(_ pair, s sale) sale { return s }),
		`^JoinOn \(.*_test.go:\d+\) makes 2.0 M rows, but .*: JoinOn \(.*_test.go:\d+\) .* only 1.0 k\. Join its input FromSlice `)

	in = newTables()
	wantAdvice(t, engine.JoinOn(in.withCustomers(), in.suppliers, suppliedAtHome, func(s boughtBy, _ party) boughtBy { return s }), "")
}

func TestFollowingAdviceOnCycle(t *testing.T) {
	type cycle struct {
		Customer, Supplier party
		Sale               sale
	}
	in := newTables()
	wantAdvice(t, engine.JoinAll(func(c *cycle) []engine.Input {
		return []engine.Input{
			engine.In(&c.Sale, in.sales),
			engine.In(&c.Customer, in.customers, engine.Equal(&c.Customer.ID, &c.Sale.Customer)),
			engine.In(&c.Supplier, in.suppliers, engine.Equal(&c.Supplier.ID, &c.Sale.Supplier), engine.Equal(&c.Supplier.Nation, &c.Customer.Nation)),
		}
	}), `makes 2.0 M rows when it joins (Customer|Supplier), but only 1.0 k when it then joins Sale\.`)

	type line struct {
		Sale     boughtBy
		Supplier party
	}
	in = newTables()
	wantAdvice(t, engine.JoinAll(func(l *line) []engine.Input {
		return []engine.Input{engine.In(&l.Sale, in.withCustomers()), engine.In(&l.Supplier, in.suppliers, suppliedAtHome(&l.Sale, &l.Supplier))}
	}), "")
}
