package main

import (
	"fletch/bench/gocode"
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/textio"
)

func largeRecords(job *engine.Job, dir string) engine.Dataset[gocode.Blob] {
	blobs := parquetio.Read[gocode.Blob](job, dir+"/blobs.parquet")
	return engine.GroupByKey(engine.KeyBy(blobs, func(b gocode.Blob) string { return b.Name }), one(gocode.Latest))
}

func standardLibrary(job *engine.Job, dir string) engine.Dataset[gocode.Traffic] {
	requests := engine.Map(textio.Read(job, dir+"/requests.jsonl"), gocode.ParseRequest)
	return engine.Summarize(requests, func(r, t *gocode.Traffic) agg.Columns {
		return agg.Columns{
			agg.Key(&t.Host, &r.Host), agg.Key(&t.Campaign, &r.Campaign), agg.Key(&t.Browser, &r.Browser),
			agg.Sum(&t.Bytes, &r.Bytes),
		}
	})
}

func smallFiles(job *engine.Job, dir string) engine.Dataset[gocode.DeviceTotal] {
	return deviceTotals(jsonio.Read[gocode.Reading](job, dir+"/readings/*.jsonl"))
}

func gzipFile(job *engine.Job, dir string) engine.Dataset[gocode.DeviceTotal] {
	return deviceTotals(csvio.Read[gocode.Reading](job, dir+"/readings.csv.gz"))
}

func deviceTotals(readings engine.Dataset[gocode.Reading]) engine.Dataset[gocode.DeviceTotal] {
	valid := engine.Filter(readings, gocode.IsValid)
	return engine.Summarize(valid, func(r *gocode.Reading, t *gocode.DeviceTotal) agg.Columns {
		return agg.Columns{agg.Key(&t.Device, &r.Device), agg.Sum(&t.Total, &r.Value)}
	})
}
