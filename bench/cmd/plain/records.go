package main

import (
	"os"

	"fletch/bench/gocode"
	"fletch/bench/gocode/orderpb"
)

func nestedJSON(input, output string) {
	orders := readJSON[gocode.Order](input + "/orders.jsonl")
	writeGroups(output, groupBy(orders, func(o gocode.Order) int64 { return o.Customer.ID }), gocode.SumOrders)
}

func messages(input, output string) {
	orders := distribute(filesOf(input+"/messages"), func(path string, emit func(*orderpb.Order)) {
		file := must(os.Open(path))
		defer file.Close()
		check(gocode.ReadMessages(file, emit))
	})
	byCustomer := groupBy(orders, func(o *orderpb.Order) int64 { return o.GetCustomer().GetId() })
	writeGroups(output, byCustomer, gocode.SumMessages)
}

func sets(input, output string) {
	visits := readCSV(input+"/visits.csv", func(fields []string) gocode.Visit {
		return gocode.Visit{Page: integer(fields[0]), Visitor: integer(fields[1]), Country: fields[2]}
	})
	pages := accumulate(visits, func(v gocode.Visit) (int64, gocode.Visit) { return v.Page, v }, gocode.Audiences{})
	write(output, pages, func(page int64, a *gocode.Audience, emit func(gocode.PageReach)) {
		emit(gocode.Audiences{}.Finish(*a).Of(page))
	})
}

func largeRecords(input, output string) {
	blobs := readParquet[gocode.Blob](input + "/blobs.parquet")
	writeGroups(output, groupBy(blobs, func(b gocode.Blob) string { return b.Name }), gocode.Latest)
}

func standardLibrary(input, output string) {
	add := func(sizes table[gocode.Traffic, int64], line string) {
		request := gocode.ParseRequest(line)
		key := gocode.Traffic{Host: request.Host, Campaign: request.Campaign, Browser: request.Browser}
		sizes.shard(key)[key] += request.Bytes
	}
	sizes := fold(readLines(input+"/requests.jsonl"), add, sum)
	write(output, sizes, func(t gocode.Traffic, bytes int64, emit func(gocode.Traffic)) {
		t.Bytes = bytes
		emit(t)
	})
}

func smallFiles(input, output string) {
	readings := distribute(filesOf(input+"/readings"), func(path string, emit func(gocode.Reading)) {
		decodeJSON(must(os.ReadFile(path)), emit)
	})
	deviceTotals(readings, output)
}

func gzipFile(input, output string) {
	readings := readCSV(input+"/readings.csv.gz", func(fields []string) gocode.Reading {
		return gocode.Reading{Device: fields[0], Status: fields[1], Time: integer(fields[2]), Value: integer(fields[3])}
	})
	deviceTotals(readings, output)
}

func deviceTotals(readings source[gocode.Reading], output string) {
	add := func(totals table[string, int64], r gocode.Reading) {
		if gocode.IsValid(r) {
			totals.shard(r.Device)[r.Device] += r.Value
		}
	}
	write(output, fold(readings, add, sum), func(device string, total int64, emit func(gocode.DeviceTotal)) {
		emit(gocode.DeviceTotal{Device: device, Total: total})
	})
}
