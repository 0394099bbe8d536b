package suite

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"

	"fletch/bench/contest"
	"fletch/bench/queries"
	"fletch/bench/report"
)

// workload is a set of SQL queries, with its data and the jobs that answer it.
type workload struct {
	title   string
	queries queries.Set
	floats  []string   // the columns of the answers that hold means and quotients
	jobs    []queryJob // benchmarks that need only one take the first
	// generate writes the tables into an empty directory. scale is a decimal number; 1 is the standard size.
	generate func(ctx context.Context, c Config, scale, dir string) error

	titles         map[int]string // of the queries that have one, by number
	parquet        bool           // the answers are Parquet files with rows in any order, instead of sorted CSV
	absentPeer     string         // a peer that does not take part
	otherAlgorithm []int          // the queries that the peers answer in another way; queryJob.worst does not apply
}

// peers returns the peers that answer the queries from the tables in dir.
func (w workload) peers(c Config, dir string) []entrant {
	return slices.DeleteFunc(peers(c, w.queries.Name, dir), func(e entrant) bool { return e.name == w.absentPeer })
}

// generateWithPython returns a generator that runs a script of the directory python, with the scale and the directory as its arguments.
func generateWithPython(script string) func(ctx context.Context, c Config, scale, dir string) error {
	return func(ctx context.Context, c Config, scale, dir string) error {
		interpreter, err := installPython(ctx, c.Module)
		if err != nil {
			return err
		}
		cmd := exec.CommandContext(ctx, interpreter, filepath.Join(c.Module, "python", script), scale, dir)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
		return nil
	}
}

// queryJob is a job that answers the queries of a workload. It has the flags --query, --input and --output.
type queryJob struct {
	name, command string
	flags         []string
	mean          map[string]float64 // by peer: target for the geometric mean of the job's time divided by the peer's
	worst         float64            // target for each query's time divided by DuckDB's; 0 for none
}

func (j queryJob) entrant(c Config, db database) entrant {
	return entrant{name: j.name, module: c.Module, command: j.command, args: inputOutput(db.dir, j.flags...)}
}

// againstPeers lets the peers and Fletch's jobs answer the queries.
func (w workload) againstPeers(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, w, 1)
	if err != nil {
		return nil, err
	}
	entrants := w.peers(c, db.dir)
	peers := len(entrants)
	for _, job := range w.jobs {
		entrants = append(entrants, job.entrant(c, db))
	}
	var contestants []contest.Contestant
	for _, e := range entrants {
		contestant, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		contestants = append(contestants, contestant)
	}
	rows, err := db.ask(ctx, c, contestants...)
	if err != nil {
		return rows, err
	}
	means := db.means(rows)
	peaks := meanPeaks(rows, len(contestants))
	for i, job := range w.jobs {
		own := &means[peers+i]
		for j, peer := range means[:peers] {
			addTimeRatio(own, peer.Contestant, own.Seconds/peer.Seconds, job.mean[peer.Contestant])
			if job.mean != nil { // a job without targets for its time has none for its memory
				own.Targets = append(own.Targets, report.AtMost("mean peak of "+peer.Contestant, peaks[peers+i]/peaks[j], 1, "times"))
			}
		}
		for j, n := range w.queries.Numbers() {
			r, bound := &rows[j*len(contestants)+peers+i], job.worst
			if slices.Contains(w.otherAlgorithm, n) {
				r.Notes, bound = append(r.Notes, "the peers use another algorithm"), 0
			}
			addTimeRatio(r, duckdb, 1/r.Speed[duckdb], bound)
		}
	}
	return append(rows, means...), nil
}

// meanPeaks returns the geometric mean of each contestant's memory peaks, given the rows of database.ask.
func meanPeaks(rows []report.Row, contestants int) []float64 {
	peaks := make([]float64, contestants)
	for i := range peaks {
		peaks[i] = 1
		for j := i; j < len(rows); j += contestants {
			peaks[i] *= math.Pow(rows[j].PeakMB, float64(contestants)/float64(len(rows)))
		}
	}
	return peaks
}

// addTimeRatio adds a row's time divided by a peer's as a target, or as a note if the bound is 0.
func addTimeRatio(r *report.Row, peer string, ratio, bound float64) {
	if bound > 0 {
		r.Targets = append(r.Targets, report.AtMost("time of "+peer, ratio, bound, "times"))
	} else {
		r.Notes = append(r.Notes, fmt.Sprintf("%.2f times the time of %s", ratio, peer))
	}
}

// queriesInLittleMemory checks the answers and memory peaks of all workloads under small budgets.
func queriesInLittleMemory(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c,
		clickBenchWorkload.inLittleMemory,
		tpchWorkload.inLittleMemory,
		tpcdsWorkload.inLittleMemory,
	)
}

// inLittleMemory runs the first job in 128 and 256 MiB. The whole process has to fit, without an allowance for the runtime.
func (w workload) inLittleMemory(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, w, 1)
	if err != nil {
		return nil, err
	}
	job, budgets := w.jobs[0], []int64{128 << 20, 256 << 20}
	contestants := make([]contest.Contestant, len(budgets))
	for i, budget := range budgets {
		e := entrant{name: job.name + " in " + memorySize(budget), module: c.Module, command: job.command, args: inputOutput(db.dir), env: withMemory(budget)}
		if contestants[i], err = e.prepare(ctx, c); err != nil {
			return nil, err
		}
	}
	rows, err := db.ask(ctx, c, contestants...)
	if err != nil {
		return rows, err
	}
	rows = append(rows, db.means(rows)...)
	for i, r := range rows {
		rows[i].Targets = []report.Target{atMostResident(r, budgets[i%len(budgets)])}
	}
	return rows, nil
}
