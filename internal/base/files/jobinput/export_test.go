package jobinput

import (
	"context"

	"fletch/internal/base/plan"
)

var CheckReplaced = checkReplaced

func CheckOwnOutputs(ctx context.Context, g *plan.Graph, splits map[int][]plan.Split) error {
	return (&Listing{graph: g}).checkOwnOutputs(ctx, splits)
}
