package postgres_test

import (
	"fmt"

	"fletch/connector/postgres"
	"fletch/engine"
)

func Example() {
	type order struct {
		ID    int64
		Total engine.Decimal[engine.Places2]
		Note  engine.Optional[string] `fletch:"customer_note"`
	}
	const url = "postgres://etl@db.example.com/shop"
	job := engine.NewJob("archive")
	orders := postgres.Read[order](job, url, postgres.Table("orders"), postgres.Where("status = $1", "paid"))
	postgres.Write(orders, url, "archive.orders", postgres.Upsert("id"), postgres.Connections(4))
	fmt.Println(job.Err())
	// Output: <nil>
}
