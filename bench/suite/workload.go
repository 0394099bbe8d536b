package suite

import (
	"context"
	"maps"
	"math"
	"os/exec"
	"path/filepath"
	"slices"

	"fletch/bench/queries"
	"fletch/bench/report"
)

// workload is a set of SQL queries, with its data and the job that answers it.
type workload struct {
	title   string
	queries queries.Set
	titles  map[int]string // of the queries that have one, by number
	job     string         // its command has the flags --query, --input and --output
	floats  []string       // the columns of the answers that hold means and quotients
	parquet bool           // the answers are Parquet files with rows in any order, instead of sorted CSV
	// generate writes the tables into an empty directory. scale is a decimal number; 1 is the standard size.
	generate func(ctx context.Context, c Config, scale, dir string) error

	opponents   []string
	absent      map[string][]int // by opponent: the queries that it does not answer
	outsideMean []int            // queries that don't count for the geometric mean

	mean  bounds         // for the geometric mean
	worst bounds         // for each query
	each  map[int]bounds // by query: bounds that replace some of worst; 0 removes one
}

// generateWithPython returns a generator that runs a script of the directory python, with the scale and the directory
// as its arguments.
func generateWithPython(script string) func(ctx context.Context, c Config, scale, dir string) error {
	return func(ctx context.Context, c Config, scale, dir string) error {
		interpreter, err := installPython(ctx, c.Module)
		if err != nil {
			return err
		}
		return runCommand(exec.CommandContext(ctx, interpreter, filepath.Join(c.Module, "python", script), scale, dir))
	}
}

// againstPeers lets the opponents and Fletch answer the queries.
func (w workload) againstPeers(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, w, 1)
	if err != nil {
		return nil, err
	}
	return db.compete(ctx, c, append(opponents(c, w.opponents, w.queries.Name, db.dir), db.entrant(c))...)
}

// compete lets the entrants answer the queries, and compares Fletch, which is the last, with the others.
func (db database) compete(ctx context.Context, c Config, entrants ...entrant) ([]report.Row, error) {
	contestants, err := prepareAll(ctx, c, entrants...)
	if err != nil {
		return nil, err
	}
	results, err := db.ask(ctx, c, contestants...)
	if err != nil {
		return results.rows(), err
	}
	for _, r := range results {
		b := bounds{}
		maps.Copy(b, db.worst)
		maps.Copy(b, db.each[r.query])
		compare(r.rows, b)
	}
	means := db.means(results)
	b := bounds{base: 1}
	maps.Copy(b, db.mean)
	compare(means, b)
	own := &means[len(means)-1]
	for _, other := range means {
		if other.Peer && db.mean != nil { // a job without targets for its time has none for its memory
			ratio := results.peakRatio(other.Contestant)
			own.Targets = append(own.Targets, report.AtMost("mean peak of "+other.Contestant, ratio, 1, "times"))
		}
	}
	return append(results.rows(), means...), nil
}

// means returns a row for each contestant, with the geometric mean of its times and the highest of its memory peaks.
// Its speed relative to another contestant is the geometric mean over the queries that both have answered.
func (db database) means(all results) (means []report.Row) {
	counted := slices.DeleteFunc(slices.Clone(all), func(r result) bool { return slices.Contains(db.outsideMean, r.query) })
	fullest := slices.MaxFunc(counted, func(a, b result) int { return len(a.rows) - len(b.rows) })
	for _, contestant := range fullest.rows {
		name := contestant.Contestant
		mean := report.Row{
			Benchmark:  db.name + ", geometric mean",
			Contestant: name,
			Peer:       contestant.Peer,
			Speed:      map[string]float64{},
		}
		var seconds []float64
		speeds := map[string][]float64{}
		for _, r := range counted.rows() {
			if r.Contestant != name {
				continue
			}
			seconds = append(seconds, r.Seconds)
			mean.PeakMB = max(mean.PeakMB, r.PeakMB)
			for other, speed := range r.Speed {
				speeds[other] = append(speeds[other], speed)
			}
		}
		mean.Seconds = geometricMean(seconds)
		for other, each := range speeds {
			mean.Speed[other] = geometricMean(each)
		}
		means = append(means, mean)
	}
	return means
}

// result is the contest of one query. Fletch's row is the last.
type result struct {
	query int
	rows  []report.Row
}

func (r result) own() *report.Row { return &r.rows[len(r.rows)-1] }

type results []result

func (all results) rows() (rows []report.Row) {
	for _, r := range all {
		rows = append(rows, r.rows...)
	}
	return rows
}

// peakRatio returns the geometric mean of Fletch's memory peaks divided by those of another contestant.
func (all results) peakRatio(other string) float64 {
	var ratios []float64
	for _, r := range all {
		for _, row := range r.rows {
			if row.Contestant == other {
				ratios = append(ratios, r.own().PeakMB/row.PeakMB)
			}
		}
	}
	return geometricMean(ratios)
}

func geometricMean(values []float64) float64 {
	var logarithms float64
	for _, v := range values {
		logarithms += math.Log(v)
	}
	return math.Exp(logarithms / float64(len(values)))
}
