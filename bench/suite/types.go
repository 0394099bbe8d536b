package suite

import (
	"context"
	"fmt"
	"os"

	"fletch/bench/contest"
	"fletch/bench/report"
)

const byHand = "by hand"

// goTypes sorts structs with pointers, a map and types that encode themselves. Both results must have the same bytes.
func goTypes(ctx context.Context, c Config) ([]report.Row, error) {
	file, err := input(ctx, c, "orders", "--rows", number(c.scaled(1e6)))
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	rows, err := compete(ctx, c, fmt.Sprintf("sort %s orders", count(c.scaled(1e6))), info.Size(), &contest.Same{},
		entrant{name: byHand, module: c.Module, command: "./cmd/sortorders", args: inputOutput(file)},
		entrant{name: fletch, module: c.Module, command: "./jobs/orders", args: inputOutput(file)})
	if err == nil {
		rows[1].Targets = peerTargets(rows)
	}
	return rows, err
}
