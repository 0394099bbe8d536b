package suite

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"fletch/bench/contest"
	joinqueries "fletch/bench/joins"
	"fletch/bench/queries"
	"fletch/bench/report"
	"fletch/bench/tpch"
)

// orderedByHand is the contestant that joins two datasets at a time, in the best known order.
const orderedByHand = fletch + " by hand"

// joinWorkload is a workload with two jobs: the first is ordered by hand, and the second uses JoinAll and has the flag --order.
type joinWorkload struct {
	workload
	cyclic []int // the queries whose time may depend on the order of their inputs
	// byHandFiles and joinAllFiles are patterns for the jobs' sources in the module. They are empty if the lines can't be compared.
	byHandFiles, joinAllFiles string
}

var skewedJoins = joinWorkload{
	title:        "Skewed joins",
	queries:      joinqueries.Set,
	titles:       joinqueries.Titles,
	generate:     generateWithPython("make_joins.py"),
	absentPeer:   datafusion,
	jobs:         []queryJob{{name: orderedByHand, command: "./jobs/joins", flags: []string{"--by-hand"}}, withJoinAll("./jobs/joins")},
	cyclic:       joinqueries.Cyclic,
	byHandFiles:  "jobs/joins/by_hand_*.go",
	joinAllFiles: "jobs/joins/natural_*.go",
}

// tpchJoins has the queries of TPC-H that join four or more tables. The job that is ordered by hand shares its helpers with the
// other queries, so its lines are not counted.
var tpchJoins = joinWorkload{
	title:      "TPC-H joins",
	queries:    queries.Set{Name: tpch.Set.Name, Files: tpch.Set.Files, Only: []int{2, 5, 7, 8, 9, 10, 21}},
	generate:   generateTPCH,
	floats:     tpchWorkload.floats,
	absentPeer: datafusion,
	jobs:       []queryJob{{name: orderedByHand, command: "./jobs/tpch"}, withJoinAll("./jobs/tpchjoins")},
	cyclic:     []int{5, 7}, // in query 7, the condition on both nations closes the cycle
}

func withJoinAll(command string) queryJob {
	return queryJob{name: fletch, command: command, mean: map[string]float64{duckdb: 0.9, polars: 1}, worst: 1.5}
}

func naturalJoins(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, skewedJoins.measure, tpchJoins.measure)
}

// measure compares JoinAll with the peers, with the joins that are ordered by hand, and with itself in other orders.
func (w joinWorkload) measure(ctx context.Context, c Config) ([]report.Row, error) {
	const byHandBound, orderBound = 1.2, 1.5
	rows, err := w.againstPeers(ctx, c)
	if err != nil {
		return rows, err
	}
	var own []*report.Row // JoinAll's row for each query, and then its mean
	for i := range rows {
		if r := &rows[i]; r.Contestant == fletch {
			addTimeRatio(r, orderedByHand, r.Seconds/rows[i-1].Seconds, byHandBound)
			own = append(own, r)
		}
	}
	mean, meanSpread := own[len(own)-1], 1.0
	acyclic := len(w.queries.Numbers()) - len(w.cyclic)
	for i, n := range w.queries.Numbers() {
		addTimeRatio(own[i], polars, 1/own[i].Speed[polars], 0)
		if slices.Contains(w.cyclic, n) {
			continue
		}
		best, worst, err := w.extremeOrders(ctx, c, n)
		if err != nil {
			return rows, err
		}
		spread := worst.Seconds / best.Seconds
		meanSpread *= math.Pow(spread, 1/float64(acyclic))
		own[i].Targets = append(own[i].Targets, report.AtMost("worst order", spread, orderBound, "times the best"))
		own[i].Notes = append(own[i].Notes,
			fmt.Sprintf("%s takes %.2f s, %s %.2f s", best.Contestant, best.Seconds, worst.Contestant, worst.Seconds))
	}
	mean.Targets = append(mean.Targets, report.AtMost("worst order", meanSpread, orderBound, "times the best"))
	return rows, w.compareLines(c, mean)
}

// extremeOrders returns the fastest and the slowest of ten random orders of a query's inputs.
//
// The extremes of ten single runs are partly noise, and more rounds of all orders would take longer than the rest of the benchmark.
// So one round selects the two orders, and the other rounds time only these.
func (w joinWorkload) extremeOrders(ctx context.Context, c Config, query int) (best, worst report.Row, err error) {
	const orders = 10
	db, err := newDatabase(ctx, c, w.workload, 1)
	if err != nil {
		return best, worst, err
	}
	db.queries.Only, db.noWarmUp = []int{query}, true
	job, err := w.jobs[1].entrant(c, db).prepare(ctx, c)
	if err != nil {
		return best, worst, err
	}
	contestants := make([]contest.Contestant, orders)
	for i := range contestants {
		seed := strconv.Itoa(i + 1)
		contestants[i] = contest.Contestant{Name: "order " + seed, Program: job.Program, Args: inputOutput(db.dir, "--order", seed)}
	}
	first, others := c, c
	first.Rounds, others.Rounds = 1, max(1, c.Rounds-1)
	rows, err := db.ask(ctx, first, contestants...)
	if err != nil {
		return best, worst, err
	}
	slices.SortFunc(rows, bySeconds)
	contestants = slices.DeleteFunc(contestants, func(order contest.Contestant) bool {
		return order.Name != rows[0].Contestant && order.Name != rows[orders-1].Contestant
	})
	if rows, err = db.ask(ctx, others, contestants...); err != nil {
		return best, worst, err
	}
	return slices.MinFunc(rows, bySeconds), slices.MaxFunc(rows, bySeconds), nil
}

func bySeconds(a, b report.Row) int { return cmp.Compare(a.Seconds, b.Seconds) }

// compareLines adds the target for the length of the queries with JoinAll.
func (w joinWorkload) compareLines(c Config, r *report.Row) error {
	if w.joinAllFiles == "" {
		return nil
	}
	byHand, err := linesOfCode(filepath.Join(c.Module, w.byHandFiles))
	if err != nil {
		return err
	}
	joinAll, err := linesOfCode(filepath.Join(c.Module, w.joinAllFiles))
	if err != nil {
		return err
	}
	r.Targets = append(r.Targets, report.AtMost("lines of "+orderedByHand, float64(joinAll)/float64(byHand), 0.5, "times"))
	r.Notes = append(r.Notes, fmt.Sprintf("%d lines of Go, against %d", joinAll, byHand))
	return nil
}
