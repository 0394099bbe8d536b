package suite

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/contest"
	"fletch/bench/distant"
	"fletch/bench/report"
	"fletch/bench/tpch"
)

// The link to a distant store is like that to S3 within a region.
const (
	linkLatency = 30 * time.Millisecond
	linkRate    = 80e6 // bytes a second, for each connection
	farAway     = ", 30 ms away"
)

// links is an S3 server behind two proxies, which cost the same CPU time. Only the far one delays.
type links struct {
	*s3Server
	near, far *distant.Proxy
}

// storeReads measures what the latency of a store costs jobs that read from it.
func storeReads(ctx context.Context, c Config) ([]report.Row, error) {
	return withLinks(ctx, c, (*links).tpch, (*links).parquetFiles, (*links).jsonFiles)
}

func storeTPCH(ctx context.Context, c Config) ([]report.Row, error) {
	return withLinks(ctx, c, (*links).tpch)
}

func storeFiles(ctx context.Context, c Config) ([]report.Row, error) {
	return withLinks(ctx, c, (*links).parquetFiles, (*links).jsonFiles)
}

func withLinks(ctx context.Context, c Config, all ...func(*links, context.Context, Config) ([]report.Row, error)) (rows []report.Row, err error) {
	l := new(links)
	if l.s3Server, err = startS3(ctx, c); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	if l.near, err = distant.Start(ctx, l.endpoint, 0); err != nil {
		return nil, err
	}
	defer l.near.Close()
	if l.far, err = distant.StartLimited(ctx, l.endpoint, linkLatency, linkRate); err != nil {
		return nil, err
	}
	defer l.far.Close()
	for _, measure := range all {
		more, err := measure(l, ctx, c)
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// both returns a contestant twice: with the near store, and with the far one.
func (l *links) both(near contest.Contestant) []contest.Contestant {
	far := near
	far.Name += farAway
	near.Env = slices.Concat(l.env, []string{"AWS_ALLOW_HTTP=true", "AWS_ENDPOINT_URL=" + l.near.URL})
	far.Env = slices.Concat(l.env, []string{"AWS_ALLOW_HTTP=true", "AWS_ENDPOINT_URL=" + l.far.URL})
	return []contest.Contestant{near, far}
}

// tpchFromStore returns Fletch's job for the tables in a directory of the bucket.
func tpchFromStore(ctx context.Context, c Config, dir string, flags ...string) (contest.Contestant, error) {
	program, err := filepath.Abs(c.bin("tpch-s3"))
	if err == nil {
		_, err = goRun(ctx, c.Module, "build", "-tags", "s3", "-o", program, tpchWorkload.jobs[0].command)
	}
	return contest.Contestant{Name: fletch, Program: program, Args: inputOutput("s3://"+bucket+"/"+dir, flags...)}, err
}

// tpch compares how much time the latency adds to the queries, for Fletch and for its peers.
func (l *links) tpch(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	db.name += " from a store"
	if err := l.upload(ctx, c, db.dir, "tpch/"); err != nil {
		return nil, err
	}
	var contestants []contest.Contestant
	for _, engine := range []string{duckdb, polars} {
		args := inputOutput("s3://"+bucket+"/tpch", "--work", "tpch", "--engine", engine)
		peer, err := entrant{name: engine, module: c.Module, command: "./python/run.py", args: args}.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		peer.ReportsTime = true
		contestants = append(contestants, l.both(peer)...)
	}
	own, err := tpchFromStore(ctx, c, "tpch")
	if err != nil {
		return nil, err
	}
	contestants = append(contestants, l.both(own)...)
	rows, err := db.ask(ctx, c, contestants...)
	if err != nil {
		return rows, err
	}
	added := make([]report.Row, len(contestants)/2)
	for i := 0; i < len(rows); i += 2 {
		near, far, mean := &rows[i], &rows[i+1], &added[i/2%len(added)]
		seconds := far.Seconds - near.Seconds
		far.Peer = near.Peer
		*mean = report.Row{Benchmark: db.name + ", mean time that 30 ms add", Contestant: near.Contestant, Peer: near.Peer, Seconds: mean.Seconds + seconds/tpch.Queries}
		if near.Peer {
			far.Notes = []string{fmt.Sprintf("the latency adds %.2f s", seconds)}
		} else {
			far.Targets = []report.Target{report.AtMost("added by the latency", seconds, 0.7, "s")}
		}
	}
	last := len(added) - 1
	best := fastestOf(added[:last])
	added[last].Targets = []report.Target{report.AtMost("that of "+best.Contestant, added[last].Seconds/best.Seconds, 1, "times")}
	return slices.Concat(rows, db.means(rows), added), nil
}

// parquetFiles answers query 6 from a table that is in many small files.
func (l *links) parquetFiles(ctx context.Context, c Config) (rows []report.Row, err error) {
	const files = 200
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(c.Work, "parts-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(interpreter), "tpchgen-cli"), "parquet", "--tables", "lineitem",
		"--scale-factor", fmt.Sprint(max(0.01, 0.8*float64(c.Bytes)/1e9)), "--parts", number(files), "--output-dir", dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	if err := l.upload(ctx, c, filepath.Join(dir, "lineitem"), "parts/lineitem.parquet/"); err != nil {
		return nil, err
	}
	own, err := tpchFromStore(ctx, c, "parts", "--query", "6")
	if err != nil {
		return nil, err
	}
	rows, trips, err := l.compare(ctx, c, fmt.Sprintf("TPC-H Q6 from %d Parquet files in a store", files), &contest.Rows{Header: []string{"value"}}, own)
	if err == nil {
		rows[1].Targets = []report.Target{report.AtMost("round trips in a row", trips, 30, "")}
	}
	return rows, err
}

// jsonFiles counts the records of very many small files by one of their fields.
func (l *links) jsonFiles(ctx context.Context, c Config) ([]report.Row, error) {
	const orders = 56 // in 20 kB
	files := c.scaled(10_000)
	file, err := input(ctx, c, "orders", "--rows", number(files*orders))
	if err != nil {
		return nil, err
	}
	if err := l.upload(ctx, c, file, "orders/", number(files)); err != nil {
		return nil, err
	}
	own, err := entrant{name: fletch, module: c.Module, command: "./jobs/statuses", args: inputOutput("s3://" + bucket + "/orders/")}.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	rows, _, err := l.compare(ctx, c, fmt.Sprintf("count in %d JSON files in a store", files), keysAndValues(), own)
	if err == nil {
		rows[1].Targets = []report.Target{report.AtMost("time", rows[1].Seconds, 5, "s")}
	}
	return rows, err
}

// compare runs a contestant with the near store and with the far one. It returns the round trips in a row of one run with the far one.
func (l *links) compare(ctx context.Context, c Config, name string, judge contest.Judge, own contest.Contestant) (_ []report.Row, trips float64, _ error) {
	requests, bytes, before := l.far.Requests(), l.far.Bytes(), l.far.RoundTrips()
	rows, err := run(ctx, c, name, 0, judge, l.both(own)...)
	if err != nil {
		return nil, 0, err
	}
	each := func(all int64) float64 { return math.Round(float64(all) / float64(c.Rounds+1)) }
	rows[1].Notes = []string{fmt.Sprintf("%.0f requests, %.1f MB", each(l.far.Requests()-requests), each(l.far.Bytes()-bytes)/1e6)}
	return rows, each(l.far.RoundTrips() - before), nil
}
