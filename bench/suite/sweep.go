package suite

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/internal/base/sys/machine"
)

// sweepOperators are the operators of jobs/sweep: all that hold data and can spill it.
var sweepOperators = []string{
	"Distinct", "Unordered", "Sum", "Reduce", "Fold", "GroupByKey", "CoGroup", "SortBy", "TopN",
	"JoinOn", "SemiJoinOn", "lookup", "sink.By",
}

// sweepMemories begin with the ample one.
var sweepMemories = []int64{largeMemory, 256 << 20, 128 << 20, machine.LeastMemory}

// sweepShape is an input of the sweep.
type sweepShape struct {
	name       string
	rows, keys int64
	flags      []string
}

// sweepShapes differ from the first one in one respect each. Those with large records have fewer rows.
func sweepShapes(n int64) []sweepShape {
	return []sweepShape{
		{"distinct keys", n, n, nil},
		{"10 rows per key", n, max(n/10, 1), nil},
		{"1000 keys", n, min(n, 1000), nil},
		{"Zipf's law", n, n, []string{"--skew", "zipf"}},
		{"a hot key", n, n, []string{"--skew", "hot"}},
		{"increasing keys", n, n, []string{"--order", "increasing"}},
		{"decreasing keys", n, n, []string{"--order", "decreasing"}},
		{"keys of 200 bytes", max(n/5, 1), max(n/5, 1), []string{"--width", "200"}},
		{"keys of 100 kB", max(n/2000, 1), max(n/2000, 1), []string{"--width", "100000"}},
		{"keys in records of 1 MB", max(n/3000, 1), max(n/3000, 1), []string{"--record", "1000000"}},
		{"1 of 1000 records kept", max(n/3, 1), max(n/3, 1), []string{"--record", "600", "--keep", "1000"}},
	}
}

// sweep looks for cliffs. It returns the slowest memory of each operator and shape, and then how each operator scales, the worst first.
func sweep(ctx context.Context, c Config) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Module, "./jobs/sweep"); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(c.data(), 0o755); err != nil {
		return nil, err
	}
	n := c.scaled(3e6)
	var scaling []report.Row
	for _, operator := range sweepOperators {
		for _, shape := range sweepShapes(n) {
			cells, err := sweepCells(ctx, c, operator, shape, sweepMemories)
			if err != nil {
				return rows, err
			}
			row := slowestMemory(cells)
			row.Targets = append(row.Targets, fullestMemory(cells))
			rows = append(rows, row)
		}
		more, err := sweepSizes(ctx, c, operator, 2*n/3)
		if scaling = append(scaling, more...); err != nil {
			return rows, err
		}
	}
	worstFirst := func(a, b report.Row) int { return cmp.Compare(b.Targets[0].Value, a.Targets[0].Value) }
	slices.SortStableFunc(rows, worstFirst)
	slices.SortStableFunc(scaling, worstFirst)
	return append(rows, scaling...), nil
}

// slowestMemory returns the slowest of the cells after the first one, which has ample memory.
func slowestMemory(cells []report.Row) report.Row {
	ample := cells[0]
	var ratios []string
	for _, cell := range cells[1:] {
		ratios = append(ratios, fmt.Sprintf("%s %.1f", cell.Contestant, cell.Seconds/ample.Seconds))
	}
	slowest := slices.MaxFunc(cells[1:], func(a, b report.Row) int { return cmp.Compare(a.Seconds, b.Seconds) })
	slowest.Targets = []report.Target{report.AtMost("time in "+ample.Contestant, slowest.Seconds/ample.Seconds, 3, "times")}
	slowest.Notes = []string{strings.Join(ratios, ", ")}
	return slowest
}

// fullestMemory returns the target for the peak of the cell that has used the most of its memory. The cells are those of sweepMemories.
func fullestMemory(cells []report.Row) report.Target {
	fullest := 0
	for i, cell := range cells {
		if cell.PeakMB/float64(sweepMemories[i]) > cells[fullest].PeakMB/float64(sweepMemories[fullest]) {
			fullest = i
		}
	}
	return resident(cells[fullest], sweepMemories[fullest])
}

// sweepSizes compares n rows with ten times as many, in ample memory and in the least.
func sweepSizes(ctx context.Context, c Config, operator string, n int64) ([]report.Row, error) {
	memories := []int64{largeMemory, machine.LeastMemory}
	few, err := sweepCells(ctx, c, operator, sweepShape{count(n) + " rows", n, n, nil}, memories)
	if err != nil {
		return nil, err
	}
	many, err := sweepCells(ctx, c, operator, sweepShape{count(10*n) + " rows", 10 * n, 10 * n, nil}, memories)
	if err != nil {
		return nil, err
	}
	for i := range many {
		many[i].Targets = []report.Target{report.AtMost("time of a tenth of the rows", many[i].Seconds/few[i].Seconds, 12, "times")}
	}
	many[1].Targets = append(many[1].Targets, slowestMemory(many).Targets...)
	return many, nil
}

// sweepCells runs an operator on one input, and returns a row for each memory.
func sweepCells(ctx context.Context, c Config, operator string, shape sweepShape, memories []int64) ([]report.Row, error) {
	var contestants []contest.Contestant
	for _, bytes := range memories {
		contestants = append(contestants, contest.Contestant{
			Name: memorySize(bytes), Program: c.bin("sweep"), Env: withMemory(bytes), Args: func(output string) []string {
				return append([]string{"--output", output, "--operator", operator, "--rows", number(shape.rows), "--keys", number(shape.keys)}, shape.flags...)
			},
		})
	}
	name := operator + ", " + shape.name
	return runContest(ctx, c, 0, contest.Contest{
		Name: name, Rounds: c.Rounds, NoWarmUp: true, Judge: &contest.Checksums{}, Contestants: contestants,
	})
}
