package parquetio_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/local"
)

type order struct {
	Customer string                   `fletch:"customer"`
	Total    engine.Optional[float64] `fletch:"total"`
}

// write writes three orders to a new directory, which the caller removes.
func write() (dir string) {
	dir, err := os.MkdirTemp("", "example-")
	if err != nil {
		panic(err)
	}
	job := engine.NewJob("orders")
	orders := engine.FromSlice(job, []order{{"Ann", engine.Some(2.5)}, {"Eve", engine.Optional[float64]{}}, {"Bob", engine.Some(7.0)}})
	parquetio.Write(orders, filepath.Join(dir, "orders"))
	if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
		panic(err)
	}
	return dir
}

func show[T any](in engine.Dataset[T]) {
	records, err := local.Collect(context.Background(), in)
	if err != nil {
		fmt.Println(err)
	}
	for _, r := range records {
		fmt.Printf("%+v\n", r)
	}
}

// A job reads one of its files' columns.
func ExampleRead() {
	dir := write()
	defer os.RemoveAll(dir)
	type customer struct {
		Name string `fletch:"customer"`
	}
	show(parquetio.Read[customer](engine.NewJob("customers"), filepath.Join(dir, "orders")))
	// Output:
	// {Name:Ann}
	// {Name:Eve}
	// {Name:Bob}
}

func ExampleWhere() {
	dir := write()
	defer os.RemoveAll(dir)
	show(parquetio.Read[order](engine.NewJob("large"), filepath.Join(dir, "orders"), parquetio.Where("total", ">", 5)))
	// Output: {Customer:Bob Total:{Value:7 Valid:true}}
}

func ExampleWhere_function() {
	dir := write()
	defer os.RemoveAll(dir)
	whole := parquetio.Where("total", "if", func(total float64) bool { return total == float64(int(total)) })
	show(parquetio.Read[order](engine.NewJob("whole"), filepath.Join(dir, "orders"), parquetio.Where("customer", "contains", "n", "o"), whole))
	// Output: {Customer:Bob Total:{Value:7 Valid:true}}
}

// The job chooses the column of a field.
func ExampleRead_column() {
	dir := write()
	defer os.RemoveAll(dir)
	type person struct{ Name string }
	show(engine.Limit(parquetio.Read[person](engine.NewJob("names"), filepath.Join(dir, "orders"), source.Column("Name", "customer")), 1))
	// Output: {Name:Ann}
}

func ExamplePartial() {
	dir := write()
	defer os.RemoveAll(dir)
	type dated struct {
		Customer string                  `fletch:"customer"`
		Channel  engine.Optional[string] `fletch:"channel"` // newer files have it
	}
	show(parquetio.Read[dated](engine.NewJob("channels"), filepath.Join(dir, "orders"), parquetio.Partial()))
	// Output:
	// {Customer:Ann Channel:{Value: Valid:false}}
	// {Customer:Eve Channel:{Value: Valid:false}}
	// {Customer:Bob Channel:{Value: Valid:false}}
}
