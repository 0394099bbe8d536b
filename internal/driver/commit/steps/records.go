package steps

import (
	"context"

	"fletch/internal/base/plan"
)

// hasRecords reports whether a source would read a record from a file with a name and a decompressed text. If it can't
// tell, the answer is yes.
func (j *Job) hasRecords(ctx context.Context, source *plan.Node, name string, text []byte) bool {
	return len(text) > 0
}
