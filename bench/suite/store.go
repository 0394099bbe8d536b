package suite

import (
	"context"
	"errors"
	"slices"
	"time"

	"fletch/bench/distant"
	"fletch/bench/report"
)

// The link to a distant store is like that to S3 within a region.
const (
	linkLatency = 30 * time.Millisecond
	linkRate    = 80e6 // bytes a second, for each connection
)

// tpchFromStore lets DuckDB, Polars and Fletch answer TPC-H from a distant store.
func tpchFromStore(ctx context.Context, c Config) (rows []report.Row, err error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	db.name += " from a store"
	server, err := startS3(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, server.stop()) }()
	if err := server.upload(ctx, c, db.dir, "tpch/"); err != nil {
		return nil, err
	}
	link, err := distant.Start(ctx, server.endpoint, linkLatency, linkRate)
	if err != nil {
		return nil, err
	}
	defer link.Close()
	const tables = "s3://" + bucket + "/tpch"
	entrants := []entrant{
		inPython(c, duckdb, db.queries.Name, tables),
		inPython(c, polars, db.queries.Name, tables),
		{name: fletch, module: c.Module, command: db.job, tags: "s3", args: inputOutput(tables)},
	}
	for i := range entrants {
		entrants[i].env = slices.Concat(server.env, []string{"AWS_ALLOW_HTTP=true", "AWS_ENDPOINT_URL=" + link.URL})
	}
	return db.compete(ctx, c, entrants...)
}
