package cookbook

import "fletch/engine"

type order struct {
	ID       int64
	Customer string
	Day      engine.Date
	Total    int64
	Coupon   engine.Optional[string] // nullable
	Items    []string
}

type customer struct{ Name, Country, Born string }

// tables returns the data of all recipes, in a new job. Eve has no orders and Zoe is not a customer, so each kind of join has its own result.
func tables() (engine.Dataset[order], engine.Dataset[customer]) {
	job := engine.NewJob("cookbook")
	var null engine.Optional[string]
	orders := engine.FromSlice(job, []order{
		{1, "ann", engine.NewDate(2026, 1, 5), 40, engine.Some("NEW"), []string{"tea", "cup"}},
		{2, "ann", engine.NewDate(2026, 1, 7), 10, null, []string{"tea"}},
		{3, "bob", engine.NewDate(2026, 1, 20), 100, engine.Some("VIP"), []string{"pot"}},
		{4, "ann", engine.NewDate(2026, 2, 10), 30, engine.Some("NEW"), []string{"cup"}},
		{5, "zoe", engine.NewDate(2026, 2, 11), 20, null, nil},
	})
	customers := engine.FromSlice(job, []customer{
		{"ann", "DE", "1990-04-01"},
		{"bob", "FR", "1985-11-23"},
		{"eve", "DE", "unknown"},
	})
	return orders, customers
}

func Example_data() {
	orders, customers := tables()

	show(orders)
	show(customers)
	// Output:
	// 1  ann  2026-01-05  40   NEW   [tea cup]
	// 2  ann  2026-01-07  10   NULL  [tea]
	// 3  bob  2026-01-20  100  VIP   [pot]
	// 4  ann  2026-02-10  30   NEW   [cup]
	// 5  zoe  2026-02-11  20   NULL  []
	// ann  DE  1990-04-01
	// bob  FR  1985-11-23
	// eve  DE  unknown
}
