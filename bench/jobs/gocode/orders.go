package main

import (
	"io"

	"fletch/bench/gocode"
	"fletch/bench/gocode/orderpb"
	"fletch/engine"
	_ "fletch/engine/protobuf" // lets messages be records
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
)

func nestedJSON(job *engine.Job, dir string) engine.Dataset[gocode.Account] {
	return accounts(jsonio.Read[gocode.Order](job, dir+"/orders.jsonl"))
}

func nestedParquet(job *engine.Job, dir string) engine.Dataset[gocode.Account] {
	return accounts(parquetio.Read[gocode.Order](job, dir+"/orders.parquet"))
}

func accounts(orders engine.Dataset[gocode.Order]) engine.Dataset[gocode.Account] {
	byCustomer := engine.KeyBy(orders, func(o gocode.Order) int64 { return o.Customer.ID })
	return engine.GroupByKey(byCustomer, one(gocode.SumOrders))
}

func messages(job *engine.Job, dir string) engine.Dataset[gocode.Account] {
	read := func(_ *engine.Task, _ fileio.File, r io.Reader, emit func(*orderpb.Order)) error {
		return gocode.ReadMessages(r, emit)
	}
	orders := fileio.Process(job, dir+"/messages", read)
	byCustomer := engine.KeyBy(orders, func(o *orderpb.Order) int64 { return o.GetCustomer().GetId() })
	return engine.GroupByKey(byCustomer, one(gocode.SumMessages))
}
